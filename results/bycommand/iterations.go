package bycommand

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
	"slotbench/results/tables"
)

// IterationsName is the name of the table of iterations, and the ID of its section.
const IterationsName = "iterations"

// Iterations returns a row for each system and each name of an iteration. The only system of a report
// needs no name.
func Iterations(systems []System) human.Section {
	t := human.NewTable("", "iteration", "completed", "failed", "rate", "p50", "p95", "p99", "max").Texts(1)
	for _, s := range systems {
		system := human.Shown("")
		if s.Name != "" {
			system = human.Text("system", s.Name)
		}
		all := slices.Concat(lists.Map(s.Runs, iterationsOf)...)
		for _, runs := range lists.GroupBy(all, func(it results.Iteration) string { return it.Name }) {
			t.Put(append([]human.Cell{system}, s.iterationCells(s.combineIterations(runs))...)...)
		}
	}
	if len(t.Rows) == 0 {
		return human.Section{}
	}
	section := human.Section{ID: IterationsName, Gap: true, Table: t.Named(IterationsName).WithoutEmpty()}
	if len(systems) > 1 {
		section.Title = "Iterations by name"
		section.Role = human.Answer
	}
	return section
}

func iterationsOf(rec *results.Record) []results.Iteration {
	if rec.Totals.Iterations == nil {
		return nil
	}
	return rec.Totals.Iterations.ByName
}

// combineIterations returns the iterations of one name in all runs. Its counts are sums.
func (s *System) combineIterations(runs []results.Iteration) results.Iteration {
	sum := results.Iteration{Name: runs[0].Name}
	var durations []combine.Times
	for _, it := range runs {
		sum.Completed += it.Completed
		sum.Failed += it.Failed
		durations = append(durations, combine.Times{Latency: it.Duration, Histogram: it.DurationHDR})
	}
	sum.Duration = combine.Latency(durations)
	sum.PerSec = s.rate(func(rec *results.Record) float64 {
		own := lists.Where(iterationsOf(rec), func(it results.Iteration) bool { return it.Name == sum.Name })
		return lists.SumOf(own, func(it results.Iteration) float64 { return it.PerSec })
	})
	return sum
}

func (s *System) iterationCells(it results.Iteration) []human.Cell {
	cells := []human.Cell{
		human.Text("iteration", it.Name),
		human.Value("completed", it.Completed, human.Count),
		human.Value("failed", it.Failed, human.Count),
		human.Value("iterations_per_s", it.PerSec, human.Rate),
	}
	timed := it.Duration.Count > 0
	assessed := assess.All(s.Runs)
	var durations []human.Field
	for _, quantile := range []string{"p50", "p95", "p99", "max"} {
		m := assess.Named("iteration." + quantile)
		micros := m.Of(it.Duration)
		cell := human.Value(quantile+"_us", micros, human.Micros)
		// A stall or a backlog reaches the iterations of every name.
		figures := lists.Map(assessed, func(a *assess.Assessment) assess.Figure { return a.Figure(m.Name) })
		isBound := func(figures []assess.Figure) bool {
			heldBack := slices.ContainsFunc(figures, func(f assess.Figure) bool { return f.Kind == assess.AtLeast })
			return timed && (heldBack || it.Duration.LowerBounds.Include(micros))
		}
		if isBound(figures) {
			cell.Fields[0].Bound = assess.AtLeast
		}
		if isBound(lists.Map(figures, assess.Figure.AsShown)) {
			cell.Text = "≥" + cell.Text
		}
		durations = append(durations, cell.Fields...)
		cells = append(cells, tables.CellsIf(timed, cell)...)
	}
	// Only CSV has the mean, since 80 columns have no room for it.
	last := &cells[len(cells)-1]
	*last = last.With("mean_us", tables.If(timed, it.Duration.Mean)).With("bounds", tables.BoundsOf(durations))
	return cells
}
