package combine

import (
	"errors"
	"slices"
	"sort"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/hdr"
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Quantile returns a function that computes a quantile of all requests in a
// bootstrap sample. share is the quantile, such as 0.99.
func Quantile(runs []*results.Record, share float64, text func(*results.Record) string) (Pool, error) {
	bars := make([][]hdrhistogram.Bar, len(runs))
	var nanos []int64 // every latency that occurs in any run, in ascending order
	for i, r := range runs {
		h, err := results.Histogram(text(r))
		if err != nil {
			return nil, err
		}
		if h == nil {
			return nil, errors.New("a run has no times")
		}
		bars[i] = hdr.Bars(h)
		for _, bar := range bars[i] {
			nanos = append(nanos, bar.To)
		}
	}
	slices.Sort(nanos)
	nanos = slices.Compact(nanos)
	atLeast := lists.Map(bars, func(run []hdrhistogram.Bar) []int64 { return countAtLeast(run, nanos) })
	return func(times []int) float64 {
		requests := func(from int) (sum float64) { // counts the sample's requests that took at least nanos[from]
			for i, n := range times {
				sum += float64(int64(n) * atLeast[i][from])
			}
			return sum
		}
		tail := requests(0) * (1 - share)
		beyond := sort.Search(len(nanos), func(from int) bool { return requests(from) <= tail })
		return float64(nanos[max(0, beyond-1)]) / 1e3
	}, nil
}

// countAtLeast returns, for each latency in nanos, how many requests took at
// least that long. Both bars and nanos must be in ascending order.
func countAtLeast(bars []hdrhistogram.Bar, nanos []int64) []int64 {
	counts, sum := make([]int64, len(nanos)), int64(0)
	for i, least := range slices.Backward(nanos) {
		for len(bars) > 0 && bars[len(bars)-1].To >= least {
			sum += bars[len(bars)-1].Count
			bars = bars[:len(bars)-1]
		}
		counts[i] = sum
	}
	return counts
}
