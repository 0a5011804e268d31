package capacity

import (
	"slices"
	"strings"

	"slotbench/internal/app/experiment/capacity/search"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// outcomeMetrics returns the shares of the outcomes that the report shows: those that the SLO limits, and
// that of aborts. A rate is worth little if most of its transactions are aborted.
func (s *Record) outcomeMetrics() []string {
	_, limits, _ := search.ParseObjectives(s.Objective)
	metrics := lists.Map(limits, search.OutcomeLimit.Metric)
	canAbort := func(t results.CapacityTrial) bool { return assess.ShareOf(assess.AbortShare, t.Outcomes).Among > 0 }
	if slices.ContainsFunc(s.Trials, canAbort) {
		metrics = append(metrics, assess.AbortShare)
	}
	return distinct(metrics)
}

// outcomeMetrics returns those of all systems.
func (r *Report) outcomeMetrics() []string {
	return distinct(slices.Concat(lists.Map(r.Systems, func(s Record) []string { return s.outcomeMetrics() })...))
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// outcomeName returns the outcome that a metric is about.
func outcomeName(metric string) string {
	_, name, _ := strings.Cut(assess.OutcomeRate(metric), ".")
	return name
}

// outcomeCell returns the share of an outcome in a trial.
func outcomeCell(t results.CapacityTrial, metric string) human.Cell {
	replies := assess.ShareOf(metric, t.Outcomes)
	if replies.Among == 0 {
		return human.Shown("")
	}
	return human.Value(strings.NewReplacer(".", "_", "-", "_").Replace(metric), replies.Share(), human.Percent)
}
