package failover

import (
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// failoverCompare prints two columns of times, in seconds since the kill: the
// times that loadgen reports, and the times in the servers' logs. It returns an
// error if they differ by more than tolerance.
func failoverCompare(rec *results.Record, victim string, killed time.Time, logged map[string]time.Time, tolerance time.Duration) error {
	event := lists.Find(rec.Events, func(e *results.Event) bool { return e.Target == victim && e.Outage != nil })
	if event == nil {
		return fmt.Errorf("loadgen reports no outage of %s: %+v", victim, rec.Events)
	}
	sinceKill := func(seconds *float64) float64 { return rec.Measured.Sub(killed).Seconds() + *seconds }
	logged["killed"] = killed
	// A promoted server accepts requests only once its cluster is up again.
	served := logged["promoted"]
	for _, name := range []string{"serves", "switched"} {
		if logged[name].After(served) {
			served = logged[name]
		}
	}
	logged["served"] = served
	out := event.Outage
	table := trial.NewTable("seconds after the kill\tloadgen\tservers' log\tdifference")
	var faults []error
	row := func(step string, reported *float64, log string, judged bool) {
		at, known := logged[log]
		switch {
		case reported == nil:
			table.Row("%s\t–", step)
			if judged && known {
				faults = append(faults, fmt.Errorf("%s: loadgen reports no time", step))
			}
		case !known:
			table.Row("%s\t%.3f\t–", step, sinceKill(reported))
		default:
			apart := sinceKill(reported) - at.Sub(killed).Seconds()
			table.Row("%s\t%.3f\t%.3f\t%+.0f ms", step, sinceKill(reported), at.Sub(killed).Seconds(), 1e3*apart)
			if judged && max(apart, -apart) > tolerance.Seconds() {
				faults = append(faults, fmt.Errorf("%s: %+.0f ms apart, more than %s", step, 1e3*apart, tolerance))
			}
		}
	}
	row("first failed request", event.FirstFailed, "killed", true)
	row("suspected (PFAIL, sdown)", out.Suspected, "suspect", false) // not compared: servers suspect the primary at different times, and loadgen queries only a few servers
	row("agreed (FAIL, odown)", out.Agreed, "agreed", true)
	row("election", out.Election, "election", true)
	row("new primary", out.Promoted, "promoted", true)
	row("last failed request", event.LastFailed, "served", false)
	row("first success", out.Served, "served", true)
	row("old node back", out.Returned, "", false)
	table.Print()
	if event.Unavailable != nil {
		fmt.Printf("unavailable %.3f s by loadgen, %.3f s by the log; successor %s; back as %q\n",
			*event.Unavailable, served.Sub(killed).Seconds(), event.Successor, out.ReturnedAs)
	}
	return errors.Join(faults...)
}
