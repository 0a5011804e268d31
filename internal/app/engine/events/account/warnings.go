package account

import (
	"fmt"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/base/notice"
)

// OutageWarnings warns of every outage. That includes outages before and after the
// measurement, which are not among the Outcomes. measured is the start of the
// measurement, or zero if there was none.
func (h *History) OutageWarnings(measured, end time.Time) (warnings notice.List) {
	for _, outage := range h.Outages {
		if outage.Cause > 0 { // the user has asked for it
			continue
		}
		phase := "before"
		switch {
		case outage.HaveClock:
			phase = "during"
		case !measured.IsZero() && outage.Begun.After(measured):
			phase = "after"
		}
		when := phase + " the measurement"
		if outage.EveryNode {
			warnings.Add(nodeOutage.Newf("all nodes fell silent together %s, which may be the network", when).About(phase))
			continue
		}
		addr := h.Slots.KnownNodes()[outage.NodeIndex].Addr()
		what := "the process of node " + addr + " ended " + when
		if !outage.ProcessEnded && outage.Survey.Successor != "" {
			what = "node " + addr + " failed over " + when
		} else if !outage.ProcessEnded {
			what = "requests to the slots of node " + addr + " failed " + when
		}
		if !outage.Survey.NameChanged.IsZero() { // this outage may have been noticed only at its end
			warnings.Addf(unplannedFailover, "the system failed over %s: its name now leads to the promoted replica %s", when, outage.Survey.Successor)
			continue
		}
		warnings.Add(nodeOutage.Newf("%s, and %s", what, describeEnd(outage, end)).About(phase))
	}
	return warnings
}

// describeEnd describes how a node's outage ended. Only the read-back tells whether keys were lost:
// behind a proxy, the process that answers again may be a replica that has them all.
func describeEnd(s *watch.Outage, end time.Time) string {
	v, after := &s.Survey, func(at time.Time) float64 { return at.Sub(s.Begun).Seconds() }
	back := fmt.Sprintf("the node was not back %.3g s later", after(end))
	if !v.Returned.IsZero() {
		back = fmt.Sprintf("the node answered again within %.3g s", after(v.Returned))
		if v.ReturnedAs != "" {
			back += ", as a " + v.ReturnedAs
		}
	}
	if v.Successor != "" {
		return fmt.Sprintf("%s took its slots over within %.3g s; %s", v.Successor, after(v.Promoted), back)
	}
	return back
}
