package report

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/bycommand"
	"slotbench/results/heads"
)

// iterationRows returns the rows on all iterations together. A single run has the failures and
// the median in its remarks.
func (h *headline) iterationRows() []row {
	ownRows := !h.isOneRun() || h.inSheet
	anyFailed := slices.ContainsFunc(h.records(), func(rec *results.Record) bool { return orZero(rec.Totals.Iterations).All.Failed > 0 })
	return []row{
		h.figures("iteration.rate"),
		h.figuresIf("iteration.failed", func(*column) bool { return ownRows && anyFailed }),
		h.figuresIf("iteration.p50", func(*column) bool { return ownRows }),
		h.figures("iteration.p99"),
		h.figures("iteration.cpu"),
	}
}

// iterationRemark is remark for the metrics of iterations, and returns "" for others.
func (c *column) iterationRemark(metric string) string {
	rec := c.first()
	switch it := rec.Totals.Iterations; {
	case it == nil:
	case metric == "iteration.rate":
		return iterationCounts(&it.All, rec.Config.IterationsPerSec)
	case metric == "iteration.p99" && migrates(rec):
		return "of the whole run; p50 " + c.figure("iteration.p50").String()
	case metric == "iteration.p99":
		return "p50 " + c.figure("iteration.p50").String() + ", max " + c.figure("iteration.max").String()
	case metric == "iteration.cpu" && it.All.Steps < rec.Totals.Requests && it.All.CutOff == 0:
		return "of the servers, with the commands beside the iterations"
	case metric == "iteration.cpu":
		return "of the servers"
	case metric == "during.iteration.p99" && len(rec.Events) == 1:
		return "of " + human.Counted(orZero(orZero(rec.Events[0].During).Iterations).Count, "iteration")
	}
	return ""
}

// iterationCounts says how the iterations have ended. targetPerSec is 0 unless the rate was given in iterations.
func iterationCounts(all *results.Iteration, targetPerSec float64) string {
	text := human.Count(all.Completed) + " completed, " + human.Count(all.Failed) + " failed"
	if all.CutOff > 0 {
		text += ", " + human.Count(all.CutOff) + " cut off"
	}
	if targetPerSec > 0 {
		return clauses("of a target rate of "+human.Number(targetPerSec)+"/s", text)
	}
	return text
}

// iterationsSection returns the iterations of each system by their names.
func (h *headline) iterationsSection() human.Section { return bycommand.Iterations(h.systemsOfRows()) }

// systemsOfRows returns the systems for a table that has them as rows. A single run needs no name.
func (h *headline) systemsOfRows() []bycommand.System {
	systems := h.systems(heads.Head.String)
	if h.isOneRun() {
		systems[0].Name = ""
	}
	return systems
}

func iterationsFigure(rec *results.Record) *figure {
	all := lists.Map(orZero(rec.Totals.Iterations).ByName, func(it results.Iteration) namedHistogram {
		return named(it.Name, it.DurationHDR)
	})
	return percentileFigure("iterations", "Duration of iterations", "Duration by percentile, a line for each name of an iteration.", all)
}
