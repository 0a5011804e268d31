// Package hdr reads the cells of an HDR histogram. The library's iterators compute the bounds of
// every cell, although nearly all of the 33,000 in a record's histogram are empty.
package hdr

import (
	"math"
	"math/bits"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Bars returns the cells that are not empty, in ascending order.
func Bars(h *hdrhistogram.Histogram) (bars []hdrhistogram.Bar) {
	// After the first two, each group of this many cells is twice as wide as the one before.
	group := 1 << bits.Len64(uint64(math.Pow10(int(h.SignificantFigures())))-1)
	unit := bits.Len64(uint64(max(1, h.LowestTrackableValue()))) - 1
	for i, count := range h.Export().Counts {
		if count != 0 {
			doublings := max(0, i/group-1)
			from := int64(i-doublings*group) << (doublings + unit)
			bars = append(bars, hdrhistogram.Bar{From: from, To: from + 1<<(doublings+unit) - 1, Count: count})
		}
	}
	return bars
}

// Rank returns which of some samples is a percentile, counted from 1 in ascending order.
// Like the library, it rounds to the nearest.
func Rank(percent float64, samples int64) int64 {
	return min(max(int64(percent/100*float64(samples)+0.5), 1), samples)
}
