// Package lists adds functions to those of package slices: conversions, sums, a
// search and the median.
package lists

import (
	"math"
	"slices"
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

// Median returns the middle value, or the mean of the two middle values. It
// returns 0 for an empty slice.
func Median[N number](numbers []N) N {
	if len(numbers) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(numbers))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
