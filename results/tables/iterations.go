package tables

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// IterationsName is the name of the table of iterations, and the ID of its section.
const IterationsName = "iterations"

// Measured is a system with its runs. The only system of a report needs no name.
type Measured struct {
	System string
	Runs   []*results.Record
}

// Iterations returns a row for each system and each name of an iteration. Of several runs, it
// adds up the counts, and takes the median of the other values.
func Iterations(systems ...Measured) human.Section {
	t := human.NewTable("", "iteration", "completed", "failed", "rate", "p50", "p95", "p99", "max").Texts(1)
	for _, s := range systems {
		var all []results.Iteration
		for _, rec := range s.Runs {
			if it := rec.Totals.Iterations; it != nil {
				all = append(all, it.ByName...)
			}
		}
		if len(all) == 0 {
			continue
		}
		system := human.Shown("")
		if s.System != "" {
			system = human.Text("system", s.System)
		}
		assessed := assess.All(s.Runs)
		for _, runs := range lists.GroupBy(all, func(it results.Iteration) string { return it.Name }) {
			t.Put(append([]human.Cell{system}, iterationCells(runs, assessed)...)...)
		}
	}
	if len(t.Rows) == 0 {
		return human.Section{}
	}
	return human.Section{ID: IterationsName, Gap: true, Table: t.Named(IterationsName).WithoutEmpty()}
}

// iterationCells returns the cells for the iterations of one name in some runs.
func iterationCells(runs []results.Iteration, assessed []*assess.Assessment) []human.Cell {
	cells := []human.Cell{
		human.Text("iteration", runs[0].Name),
		human.Value("completed", lists.SumOf(runs, func(it results.Iteration) int64 { return it.Completed }), human.Count),
		human.Value("failed", lists.SumOf(runs, func(it results.Iteration) int64 { return it.Failed }), human.Count),
		human.Value("iterations_per_s", lists.Median(lists.Map(runs, func(it results.Iteration) float64 { return it.PerSec })), human.Rate),
	}
	timed := lists.Where(runs, func(it results.Iteration) bool { return it.Duration.Count > 0 })
	for _, quantile := range []string{"p50", "p95", "p99", "max"} {
		m := assess.Named("iteration." + quantile)
		micros := lists.Median(lists.Map(timed, func(it results.Iteration) float64 { return m.Of(it.Duration) }))
		cell := human.Value(quantile+"_us", micros, human.Micros)
		unanswered := slices.ContainsFunc(timed, func(it results.Iteration) bool { return it.Duration.LowerBounds.Include(micros) })
		// A stall or a backlog reaches the iterations of every name.
		heldBack := slices.ContainsFunc(assessed, func(a *assess.Assessment) bool { return a.Figure(m.Name).Kind == assess.AtLeast })
		if unanswered || heldBack {
			cell.Text = "≥" + cell.Text
			cell.Fields[0].Bound = assess.AtLeast
		}
		cells = append(cells, CellsIf(len(timed) > 0, cell)...)
	}
	mean := lists.Median(lists.Map(timed, func(it results.Iteration) float64 { return it.Duration.Mean }))
	last := &cells[len(cells)-1]
	*last = last.With("mean_us", If(len(timed) > 0, mean)) // 80 columns have no room for it
	return cells
}
