// Package lists adds functions to those of package slices: conversions, groups, sums,
// a search, common ends and the median.
package lists

import (
	"math"
	"slices"
	"strings"
)

type number interface {
	~int | ~int32 | ~int64 | ~uint32 | ~uint64 | ~float64
}

// Map returns the result of convert for each element.
func Map[T, R any](list []T, convert func(T) R) []R {
	results := make([]R, len(list))
	for i, element := range list {
		results[i] = convert(element)
	}
	return results
}

// GroupBy returns the elements in groups with equal keys, in the order in which the keys first occur.
func GroupBy[List ~[]T, T any, K comparable](list List, key func(T) K) (groups []List) {
	index := map[K]int{}
	for _, element := range list {
		k := key(element)
		if _, known := index[k]; !known {
			index[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], element)
	}
	return groups
}

// Sum returns the sum of the numbers.
func Sum[N number](list []N) (sum N) {
	for _, n := range list {
		sum += n
	}
	return sum
}

// AddUp returns the sum of two numbers, or math.MaxUint64 if the sum would
// overflow.
func AddUp(a, b uint64) uint64 {
	if a+b < a {
		return math.MaxUint64
	}
	return a + b
}

// SumOf returns the sum of the values of all elements.
func SumOf[T any, N number](list []T, value func(T) N) (sum N) {
	for _, element := range list {
		sum += value(element)
	}
	return sum
}

// Find returns a pointer to the first element for which matches returns true, or
// nil.
func Find[T any](list []T, matches func(*T) bool) *T {
	for i := range list {
		if matches(&list[i]) {
			return &list[i]
		}
	}
	return nil
}

// ValueOr returns *p, or the default if p is nil, as it is for an option that was not given.
func ValueOr[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

// CommonEnds returns the longest prefix and the longest suffix of one or more texts. The two may overlap.
func CommonEnds(texts []string) (prefix, suffix string) {
	prefix, suffix = texts[0], texts[0]
	for _, text := range texts {
		for !strings.HasPrefix(text, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
		for !strings.HasSuffix(text, suffix) {
			suffix = suffix[1:]
		}
	}
	return prefix, suffix
}

// Median returns the middle value, or the mean of the two middle values. It
// returns 0 for an empty slice.
func Median[N number](numbers []N) N {
	if len(numbers) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(numbers))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// MedianOf returns the median of the values that the elements have, or nil if none has one.
func MedianOf[T any](list []T, value func(T) *float64) *float64 {
	known := Where(Map(list, value), func(v *float64) bool { return v != nil })
	if len(known) == 0 {
		return nil
	}
	return new(Median(Map(known, func(v *float64) float64 { return *v })))
}

// Where returns a new list of the elements that match.
func Where[T any](list []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return !matches(element) })
}
