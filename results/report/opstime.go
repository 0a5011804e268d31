package report

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/human"
	"slotbench/results"
	"slotbench/results/report/chart"
)

// minIntervalSamples is the smallest number of requests for which an interval's
// p99 is drawn. With fewer, the p99 would be the slowest request.
const minIntervalSamples = 100

// operationsTimeFigure returns the p99 of each operation over time.
func operationsTimeFigure(rec *results.Record) *figure {
	all := intervals(rec)
	if len(all) < 2 || len(rec.Operations) < 2 {
		return nil
	}
	f := overTime(rec, chart.Lines{ID: "operations-time", Title: "Response p99 by operation over time",
		Description: fmt.Sprintf("The p99 of the response time of each operation in intervals with at least %d of its requests.", minIntervalSamples),
		X:           timeAxis(all), Y: chart.Axis{Label: "response p99", Log: true, Format: tickMicros}}, human.Micros, human.NewTable("from", "for").Numbers(0))
	for _, op := range rec.Operations[:min(len(rec.Operations), maxLines)] {
		if op.Intervals == nil || len(op.Intervals.ResponseHDR) != len(rec.Intervals) {
			continue
		}
		line := chart.Line{Name: human.Clean(op.Name)}
		for i, at := range all {
			line.X, line.Y = append(line.X, at.AtSeconds+at.Seconds/2), append(line.Y, intervalP99(op.Intervals.ResponseHDR[i]))
		}
		if !slices.ContainsFunc(line.Y, func(us float64) bool { return !math.IsNaN(us) }) {
			continue
		}
		f.Lines.Lines = append(f.Lines.Lines, line)
		f.table.Columns = append(f.table.Columns, human.Column{Head: line.Name})
	}
	if len(f.Lines.Lines) == 0 {
		return nil
	}
	for i, at := range all {
		row := []string{human.Seconds(at.AtSeconds), human.Seconds(at.Seconds)}
		for _, line := range f.Lines.Lines {
			row = append(row, human.Micros(line.Y[i]))
		}
		f.table.Add(row...)
	}
	return f
}

// intervalP99 returns the p99 of an interval's histogram in microseconds, or NaN
// if the interval has too few requests.
func intervalP99(hdr string) float64 {
	if h := histogram(hdr); h != nil && h.TotalCount() >= minIntervalSamples {
		return float64(h.ValueAtPercentile(99)) / 1e3
	}
	return math.NaN()
}
