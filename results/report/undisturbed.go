package report

import "slotbench/results"

// disturbedRatio is the factor by which a run's p99 must exceed its undisturbed
// p99 for reports to show both.
const disturbedRatio = 1.25

// disturbed reports whether the undisturbed p99 should be shown. It should if
// disturbances raised the p99 by a factor of at least disturbedRatio, and the
// undisturbed periods are long enough to have a p99.
func disturbed(rec *results.Record) bool {
	u := rec.Undisturbed
	return u.Suffices() && rec.Totals.Response.P99 >= disturbedRatio*u.Response.P99
}
