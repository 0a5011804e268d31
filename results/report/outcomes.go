package report

import (
	"slices"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
)

// outcomesSection returns the replies of each system by the names that the workload gives them.
func (h *headline) outcomesSection() human.Section { return bycommand.Outcomes(h.systemsOfRows()) }

// abortRow returns a share of aborted transactions, for the systems whose load has WATCH. CSV has
// these shares in its table of outcomes.
func (h *headline) abortRow(metric string) row {
	return h.figuresIf(metric, func(c *column) bool { return !h.inSheet && slices.Contains(assess.AbortMetrics(c.first()), metric) })
}

// abortRemark counts the aborts behind such a share.
func abortRemark(rec *results.Record, metric string) string {
	counted := func(outcomes []results.OutcomeCount) string {
		aborts := assess.ShareOf(metric, outcomes)
		return human.Count(aborts.Count) + " of " + human.Counted(aborts.Among, "transaction")
	}
	if metric == assess.AbortShare {
		return counted(rec.Totals.Outcomes)
	}
	text := counted(assess.OutcomesInMigration(rec))
	if before := assess.ShareOf(metric, assess.OutcomesBeforeMigration(rec)); before.Among > 0 {
		return clauses(text, "before: "+human.Percent(before.Share()))
	}
	return text
}
