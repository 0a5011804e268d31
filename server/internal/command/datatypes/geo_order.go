package datatypes

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/geo"
)

// comparison returns a negative number if a comes before b, 0 if they are
// equal, and a positive number otherwise.
type comparison func(a, b *geoResult) int

// sortByDistance sorts the results by distance, or at least the first n of
// them. Places at the same distance come in the same order as in Redis. Redis
// uses a stable sort if it needs all results, and a quicksort if it needs only
// some, so this function does the same.
func sortByDistance(search *geo.Search, all []geoResult, n int, farther bool) {
	compare := func(a, b *geoResult) int { return search.Compare(&a.Hit, &b.Hit) }
	if farther {
		compare = func(a, b *geoResult) int { return search.Compare(&b.Hit, &a.Hit) }
	}
	if n < len(all) {
		sortFirst(all, n, compare)
		return
	}
	order := make([]int, len(all)) // sort indexes, since they are smaller than results
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int { return cmp.Or(compare(&all[i], &all[j]), i-j) })
	unsorted := slices.Clone(all)
	for to, i := range order {
		all[to] = unsorted[i]
	}
}

// sortFirst uses simpler methods for short slices. These constants give the
// maximum length for each method.
const (
	maxInsertionSort = 6
	maxMiddlePivot   = 7  // the pivot is the middle element
	maxMedianPivot   = 40 // the pivot is the median of three elements; longer slices use the median of nine
)

// sortFirst sorts the first n elements. The others may be in any order
// afterwards. It is the quicksort by Bentley and McIlroy from "Engineering a
// Sort Function". All implementations of it exchange the same elements, so
// equal elements come in the same order as in Redis.
func sortFirst(all []geoResult, n int, compare comparison) {
	for len(all) > maxInsertionSort {
		p := pivot(all, compare)
		all[0], all[p] = all[p], all[0]
		less, greater := partition(all, compare)
		if less > 1 {
			sortFirst(all[:less], n, compare)
		}
		from := len(all) - greater
		if greater <= 1 || n <= from {
			return
		}
		all, n = all[from:], n-from
	}
	for i := range all {
		for ; i > 0 && compare(&all[i-1], &all[i]) > 0; i-- {
			all[i-1], all[i] = all[i], all[i-1]
		}
	}
}

// pivot returns the index of the element to partition around.
func pivot(all []geoResult, compare comparison) int {
	middle, last := len(all)/2, len(all)-1
	if len(all) <= maxMiddlePivot {
		return middle
	}
	median := func(i, j, k int) int {
		a, b, c := &all[i], &all[j], &all[k]
		switch rises := compare(a, b) < 0; {
		case rises && compare(b, c) < 0, !rises && compare(b, c) > 0:
			return j
		case (compare(a, c) < 0) == rises:
			return k
		}
		return i
	}
	if len(all) <= maxMedianPivot {
		return median(0, middle, last)
	}
	d := len(all) / 8
	return median(median(0, d, 2*d), median(middle-d, middle, middle+d), median(last-2*d, last-d, last))
}

// partition moves the elements that are less than all[0] to the beginning, and
// those that are greater to the end. It returns how many are less and how many
// are greater.
func partition(all []geoResult, compare comparison) (less, greater int) {
	// The loop maintains these regions until the unknown one is empty:
	// equal [:a], less [a:b], unknown [b:c+1], greater [c+1:d+1], equal [d+1:]
	a, b, c, d := 1, 1, len(all)-1, len(all)-1
	for {
		for ; b <= c; b++ {
			order := compare(&all[b], &all[0])
			if order > 0 {
				break
			}
			if order == 0 {
				all[a], all[b] = all[b], all[a]
				a++
			}
		}
		for ; b <= c; c-- {
			order := compare(&all[c], &all[0])
			if order < 0 {
				break
			}
			if order == 0 {
				all[c], all[d] = all[d], all[c]
				d--
			}
		}
		if b > c {
			break
		}
		all[b], all[c] = all[c], all[b]
		b++
		c--
	}
	exchange := func(i, j, n int) {
		for ; n > 0; i, j, n = i+1, j+1, n-1 {
			all[i], all[j] = all[j], all[i]
		}
	}
	less, greater = b-a, d-c
	low, high := min(a, less), min(greater, len(all)-1-d)
	exchange(0, b-low, low)
	exchange(b, len(all)-high, high)
	return less, greater
}
