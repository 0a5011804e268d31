package verdict

import (
	"fmt"

	"slotbench/internal/load/timeline"
	"slotbench/results"
)

// errorsOf returns how many requests failed during an event. If the client has
// a backlog, an outage also hits requests that were due before its window.
func errorsOf(e results.Event) (failed int64) {
	if e.During != nil {
		failed = e.During.Errors
	}
	if e.Outage != nil {
		failed = max(failed, e.Outage.Requests)
	}
	return failed
}

// failedText says how many requests failed during an event, and of how many if
// that is known.
func failedText(e results.Event) string {
	if failed := errorsOf(e); e.During == nil || failed > e.During.Errors {
		return fmt.Sprintf("%d requests failed", failed)
	}
	return fmt.Sprintf("%d of %d requests failed", e.During.Errors, e.During.Requests)
}

// expectedErrors returns how many requests failed during events that are
// expected to cause failures.
func expectedErrors(rec *results.Record) int64 {
	var expected int64
	for _, e := range rec.Events {
		if e.ToBeExpected {
			expected += errorsOf(e)
		}
	}
	return min(expected, rec.Totals.Errors)
}

// explainedErrors returns the number of errors that judgeEvents explains. It
// adds up expectedErrors and the errors of outages without an event.
func explainedErrors(rec *results.Record) int64 {
	explained := expectedErrors(rec)
	for _, e := range rec.Events {
		if e.Kind == string(timeline.Outage) {
			explained += errorsOf(e)
		}
	}
	return min(explained, rec.Totals.Errors)
}

// judgeEvents reports events that failed. It also reports errors that events or
// outages explain.
func judgeEvents(rec *results.Record) []reason {
	var reasons []reason
	for _, e := range rec.Events {
		isMigration := timeline.Kind(e.Kind).Has(timeline.MovesSlots)
		switch {
		case e.Outcome == results.EventFailed && !isMigration: // failed migrations are reported elsewhere
			reasons = append(reasons, reason{results.Errors, fmt.Sprintf("%s %s failed: %s", e.Name, e.Target, e.Error)})
		case e.Kind == string(timeline.Outage) && errorsOf(e) > 0:
			reasons = append(reasons, reason{results.Errors, fmt.Sprintf("%s while %s was down, from %.3g s on, although no event stopped it",
				failedText(e), e.Target, e.AtSeconds)})
		case e.ToBeExpected && errorsOf(e) > 0:
			reasons = append(reasons, reason{results.Valid, fmt.Sprintf("%s during an event: %s, %s, from %.3g s on",
				failedText(e), e.Name, e.Target, e.AtSeconds)})
		}
	}
	return reasons
}

// noClaim returns the reason why the throughput must not be quoted. It returns
// "" if the throughput may be quoted.
func noClaim(rec *results.Record) string {
	t := rec.Totals
	failed := t.Errors - max(backlog(t), expectedErrors(rec))
	switch {
	case t.Requests == 0:
		return "nothing was measured"
	case rec.Preload != nil && rec.Preload.Errors > 0:
		return "the preload failed"
	case rec.Counters.Dispute(results.FigureRequests) != "":
		return rec.Counters.Dispute(results.FigureRequests)
	case tooFew(t):
		return fmt.Sprintf("%d requests in %.3g s are too few to state a rate", t.Requests, t.Seconds)
	case float64(failed) > claimErrorShare*float64(t.Requests):
		return fmt.Sprintf("%.1f %% of the requests failed (%s)", 100*float64(t.Errors)/float64(t.Requests), ErrorKinds(t.ErrorKinds))
	}
	return ""
}
