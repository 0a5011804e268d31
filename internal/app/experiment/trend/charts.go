package trend

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results/tables"
)

// chart draws a metric's runs, its baseline with the normal range, and its changes.
// The batches are at equal distances, however much time lies between them.
func (s *Series) chart(mh MetricHistory, dates calendar, terminal bool) plot.Curves {
	const (
		terminalRows = 7
		logFrom      = 5 // the ratio of the largest to the smallest value
	)
	m := metricNamed(mh.Metric)
	low, high := s.extent(mh)
	c := plot.Curves{
		Title:       m.Title,
		Description: fmt.Sprintf("The %s of each run, with its baseline and the normal range around it.", m.Title),
		X:           plot.Axis{Ticks: dates.ticks(s.Batches)},
		Y:           plot.Axis{Label: m.Help, Format: tables.Ticks(mh.Unit), Log: low > 0 && high > logFrom*low, Tight: true},
		Band:        "normal range",
		Doubt:       "left out (at the edge if beyond it)",
		Rows:        terminalRows,
	}
	runs := plot.Line{Name: "run", Shape: plot.Dots}
	baseline := plot.Line{Name: "baseline", Shape: plot.Bare}
	for i, run := range s.Runs {
		if value := mh.Values[i]; value != nil {
			point := plot.Point{X: float64(s.batchOf(i)), Y: *value, Doubtful: !mh.usable(i)}
			point.Note = fmt.Sprintf("%s: %s, %s, %s %s", dates.name(i), mh.text(*value), cmp.Or(mh.LeftOut[i], run.Verdict), run.Path, tables.Labels(run.Labels))
			if low <= high {
				point.Y = min(max(point.Y, low), high) // one broken run must not flatten all others
			}
			runs.Points = append(runs.Points, point)
		}
	}
	for i, b := range s.Batches {
		if at := mh.baseline(b); at != nil && mh.Spread > 0 {
			baseline.Points = append(baseline.Points, plot.Point{X: float64(i), Y: *at, Low: *at / mh.Spread, High: *at * mh.Spread})
		}
	}
	c.Lines = []plot.Line{runs}
	if !terminal && len(baseline.Points) > 0 {
		c.Lines = []plot.Line{baseline, runs}
	}
	for _, change := range s.Changes {
		switch size := human.Change(change.Size); {
		case change.Metric != mh.Metric:
		case change.Drift:
			c.Marks = append(c.Marks, plot.Rule{At: float64(s.batchOf(change.From)), Name: "drift of " + size})
		default:
			c.Marks = append(c.Marks, plot.Rule{At: float64(s.batchOf(change.To)) - 0.5, Name: size + " on " + dates.tick(change.To)})
		}
	}
	return c
}

// extent returns the range of the values that count, and of their normal ranges. Low is above
// high if no value counts.
func (s *Series) extent(mh MetricHistory) (low, high float64) {
	low, high = math.Inf(1), math.Inf(-1)
	for i, value := range mh.Values {
		if mh.usable(i) {
			low, high = min(low, *value), max(high, *value)
		}
		if baseline := mh.Baselines[i]; baseline != nil && mh.Spread > 0 {
			low, high = min(low, *baseline/mh.Spread), max(high, *baseline*mh.Spread)
		}
	}
	return low, high
}

// ticks returns dates at equal distances, counted back from the newest batch.
func (c calendar) ticks(batches []Batch) (ticks []plot.Tick) {
	const most = 7
	for i := len(batches) - 1; i >= 0; i -= (len(batches) + most - 1) / most {
		ticks = append(ticks, plot.Tick{At: float64(i), Label: c.tick(batches[i].First)})
	}
	slices.Reverse(ticks)
	return ticks
}

// sparkline draws a metric in one row. If there are more batches than characters, each
// character shows the median of several. A cross marks values that are left out.
func (s *Series) sparkline(mh MetricHistory) string {
	const (
		width     = 25
		leastSpan = 0.1 // of the baseline, so that a steady figure looks steady
	)
	n := len(s.Batches)
	cells := min(n, width)
	medians := slices.Repeat([]float64{math.NaN()}, cells) // NaN: no run counts
	low, high := math.Inf(1), 0.0
	for cell := range cells {
		var values []float64
		for i := cell * n / cells; i < (cell+1)*n/cells; i++ {
			if value := mh.median(s.Batches[i]); !math.IsNaN(value) {
				values = append(values, value)
			}
		}
		if len(values) > 0 {
			medians[cell] = lists.Median(values)
			low, high = min(low, medians[cell]), max(high, medians[cell])
		}
	}
	blocks := []rune("▁▂▃▄▅▆▇█")
	span := max(high-low, leastSpan*high, 2*(mh.Spread-1)*low)
	return string(lists.Map(medians, func(median float64) rune {
		switch {
		case math.IsNaN(median):
			return '×'
		case median == 0:
			return blocks[0]
		}
		share := 0.5 + (median-(low+high)/2)/span
		return blocks[min(max(int(share*float64(len(blocks))), 0), len(blocks)-1)]
	}))
}
