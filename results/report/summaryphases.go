package report

import (
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// briefPhasesSection returns the summary's row for each phase. With iterations, their rate and p99
// take the place of the median, so that the table fits 80 columns.
func briefPhasesSection(rec *results.Record) human.Section {
	if len(rec.Phases) == 0 || rec.Replay != nil {
		return human.Section{}
	}
	t := human.NewTable("phase", "target", "ops/s", "p50", "p99", "errors", "iterations", "iteration p99", "hits")
	showsHits := assess.Named("hits").MattersFor([]*results.Record{rec})
	for _, p := range rec.Phases {
		response := p.Totals.Response
		iterationRate, iterationP99 := phaseIterationCells(p)
		median := ""
		if p.Totals.Iterations == nil {
			median = latencyText(response, response.P50)
		}
		hits := ""
		if showsHits {
			hits = phaseHitsCell(rec, p).Text
		}
		t.Add(p.Name, human.Number(p.TargetPerSec), human.Number(p.Totals.CountedPerSec()), median, latencyText(response, response.P99),
			human.Count(p.Totals.Errors), iterationRate.Text, iterationP99.Text, hits)
	}
	return human.Section{Gap: true, Table: t.WithoutEmpty(), Notes: conditionalNotes(rec)}
}

// conditionalNotes says in which unit a table of phases has its rates, if the throughput has another.
func conditionalNotes(rec *results.Record) []human.Line {
	if rec.Totals.ConditionalPerSec() == 0 {
		return nil
	}
	return human.Say("These rates leave out the conditional steps, as --phase does.")
}
