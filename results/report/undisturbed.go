package report

import (
	"fmt"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// disturbedRatio is the smallest ratio of a run's p99 to the p99 of its
// undisturbed time at which reports show both.
const disturbedRatio = 1.25

// disturbed reports whether reports should show the p99 without disturbances.
// That is so if disturbances raised the p99 by at least disturbedRatio, and if
// the undisturbed time is long enough to have a p99.
func disturbed(rec *results.Record) bool {
	u := rec.Undisturbed
	return u.Suffices() && rec.Totals.Response.P99 >= disturbedRatio*u.Response.P99
}

// undisturbedSentence returns a sentence with the p99 of the undisturbed time.
func undisturbedSentence(rec *results.Record) string {
	text := fmt.Sprintf("%s in the %s of the time ", human.Micros(rec.Undisturbed.Response.P99), human.Percent(rec.Undisturbed.Share))
	if by := rec.Disturber(); by != "" {
		return text + "in which " + by + " left this machine alone"
	}
	return text + "in which nothing disturbed this machine"
}
