package combine

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/hdr"
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Times holds the latencies of some requests in one run, as its record has them.
type Times struct {
	results.Latency
	Histogram string
}

// Histograms holds the latencies of several runs, ready to be added up.
type Histograms struct {
	nanos         []int64   // every latency that occurs in any run, in ascending order
	atLeast       [][]int64 // for each run and each of nanos, the requests that took at least that long
	longestMicros float64   // 0 if the runs do not tell
}

// NewHistograms decodes the histograms of some runs. Each must have one.
func NewHistograms(runs []Times) (*Histograms, error) {
	all := &Histograms{}
	bars := make([][]hdrhistogram.Bar, len(runs))
	for i, run := range runs {
		h, err := results.Histogram(run.Histogram)
		if err != nil {
			return nil, err
		}
		if h == nil {
			return nil, errors.New("a run has no times")
		}
		bars[i] = hdr.Bars(h)
		for _, bar := range bars[i] {
			all.nanos = append(all.nanos, bar.To)
		}
		all.longestMicros = max(all.longestMicros, run.Max)
	}
	if len(all.nanos) == 0 {
		return nil, errors.New("the runs have no times")
	}
	slices.Sort(all.nanos)
	all.nanos = slices.Compact(all.nanos)
	all.atLeast = lists.Map(bars, func(run []hdrhistogram.Bar) []int64 { return countAtLeast(run, all.nanos) })
	return all, nil
}

// Quantile pools a quantile, such as 0.99, in microseconds. For one run, it is the value in its record.
func (h *Histograms) Quantile(share float64) Pool {
	percent := math.Round(1e6*share) / 1e4 // exactly the number that a run asks for, since its last bit may decide the rank
	return func(times []int) float64 {
		requests := func(from int) (sum int64) { // counts the sample's requests that took at least nanos[from]
			for i, n := range times {
				sum += int64(n) * h.atLeast[i][from]
			}
			return sum
		}
		tail := requests(0) - hdr.Rank(percent, requests(0))
		beyond := sort.Search(len(h.nanos), func(from int) bool { return requests(from) <= tail })
		micros := float64(h.nanos[max(0, beyond-1)]) / 1e3
		return min(micros, cmp.Or(h.longestMicros, micros)) // the last bar ends above the longest time
	}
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
