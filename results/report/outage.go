package report

import (
	"cmp"
	"fmt"
	"strings"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// worstOutage returns the event during which slots were unavailable the longest.
// If clients noticed no outage, it returns the first event that took a node
// down, or nil if there was none.
func worstOutage(rec *results.Record) *results.Event {
	var worst *results.Event
	for i := range rec.Events {
		e := &rec.Events[i]
		if e.Outage == nil || e.Outcome != results.EventDone {
			continue
		}
		if worst == nil || isWorseOutage(e, worst) {
			worst = e
		}
	}
	return worst
}

// isWorseOutage compares two outages. A replica that was away while its primary failed has the
// same downtime, but did not cause it.
func isWorseOutage(e, than *results.Event) bool {
	if a, b := orZero(e.Unavailable), orZero(than.Unavailable); a != b {
		return a > b
	}
	return than.Outage.Replica && !e.Outage.Replica
}

// outageAct names the event that took a node away.
func outageAct(rec *results.Record, e *results.Event) string {
	if program := programOf(rec, e); program != "" {
		verb := "losing "
		switch orderly := e.Outage.WritesHeld || (e.Outage.Suspected == nil && e.Outage.Requests == 0); {
		case orderly && e.Successor != "": // as after CLUSTER FAILOVER
			verb = "failing over "
		case e.Outage.WritesHeld:
			verb = "pausing "
		}
		return verb + cmp.Or(e.Target, "a node") + " through " + program
	}
	if asked, err := timeline.Parse(e.Text); err == nil && asked.Term {
		return "shutting down " + cmp.Or(e.Target, "a node")
	}
	return strings.ToLower(cmp.Or(timeline.Kind(e.Kind).Description().Verb, "losing")) + " " + cmp.Or(e.Target, "a node")
}

// unavailableText returns the length of an outage. It is only a lower bound if
// the run ended first, or slow requests may have been its victims.
func unavailableText(e *results.Event) string {
	if e.Outage.Unfinished || e.Outage.UnavailableAtMost != nil {
		return "at least " + human.Seconds(*e.Unavailable)
	}
	return human.Seconds(*e.Unavailable)
}

// lostWrites returns the number of lostText, or nil if it is unknown.
func lostWrites(e *results.Event) *int64 {
	o := orZero(e.Outage)
	if orZero(o.SplitWrites) > 0 && e.Successor != "" {
		return o.SplitWrites
	}
	if o.LostWrites == nil {
		return nil
	}
	return new(*o.LostWrites + o.FurtherLost)
}

// lostText describes the acknowledged writes that were lost. It returns "" if no
// loss is known.
func lostText(e *results.Event) string {
	if split := e.Outage.SplitWrites; split != nil && *split > 0 && e.Successor != "" {
		return human.Counted(*split, "acknowledged write") + " lost"
	}
	if text := lostIncrementsText(e.Outage); text != "" {
		return text
	}
	if orZero(e.Outage.LostWrites) > 0 {
		return "the last acknowledged write of " + lostKeysText(e.Outage) + " lost"
	}
	return ""
}

// lostIncrementsText describes the lost writes if counters show more than the number of keys, or returns "".
func lostIncrementsText(o *results.Outage) string {
	if o.FurtherLost+o.UnsureIncrements == 0 {
		return ""
	}
	const noun = "acknowledged write"
	least := orZero(o.LostWrites) + o.FurtherLost
	switch {
	case o.LostWritesAtLeast:
		return "at least " + human.Counted(least, noun) + " lost"
	case o.UnsureIncrements > 0:
		return human.Count(least) + " to " + human.Counted(least+o.UnsureIncrements, noun) + " lost"
	}
	return human.Counted(least, noun) + " of " + human.Counted(orZero(o.LostWrites), "key") + " lost"
}

// lostKeysText returns the known number of keys that lost a write.
func lostKeysText(o *results.Outage) string {
	if o.LostWritesAtLeast {
		return "at least " + human.Counted(*o.LostWrites, "key")
	}
	return human.Counted(*o.LostWrites, "key")
}

// takeoverText says which node took over in an outage, and what delayed that.
func takeoverText(rec *results.Record, e *results.Event) string {
	var parts []string
	if e.Outage.WritesHeld {
		parts = append(parts, "it held writes")
	}
	timeout := nodeTimeoutText(rec, e)
	switch {
	case e.Outage.Replica:
		parts = append(parts, "it was a replica, so no failover was needed")
	case e.Outage.NameChanged != nil:
		parts = append(parts, fmt.Sprintf("%s took over; the name changed at %s", e.Successor, human.Seconds(*e.Outage.NameChanged)))
	case e.Successor != "" && timeout != "":
		parts = append(parts, fmt.Sprintf("%s took over after %s and an election", e.Successor, timeout))
	case e.Successor != "":
		parts = append(parts, e.Successor+" took over")
	case timeout != "" && len(rec.Nodes) == 1:
		parts = append(parts, "no failover was seen; no other primary could elect a replica")
	case timeout != "" && e.Target != timeline.EveryNode:
		parts = append(parts, "no failover was seen; a replica takes over only after "+timeout)
	}
	return clauses(append(parts, lateText(e))...)
}

// lateText says how much longer an outage was for the load than for the servers, or returns "".
func lateText(e *results.Event) string {
	o := e.Outage
	if o.Late == nil || *o.Late <= o.StagesBy {
		return ""
	}
	if o.TimeoutSeconds > 0 && o.Promoted != nil && o.Served != nil && *o.Served-*o.Promoted > assess.NotableWait.Seconds() {
		takeover := max(0, orZero(e.Unavailable)-(*o.Served-*o.Promoted))
		return fmt.Sprintf("it served after %s, but the client waits for a silent node until --timeout (%s) and --connect-timeout",
			human.Seconds(takeover), human.Seconds(o.TimeoutSeconds))
	}
	return fmt.Sprintf("the client needed another %s to switch", human.Seconds(*o.Late))
}

// nodeTimeoutText returns the setting that a cluster waits for before it replaces a
// node. It returns "" if the setting is unknown or had no part in the outage, as in a
// manual failover, or in one that was over sooner.
func nodeTimeoutText(rec *results.Record, e *results.Event) string {
	timeout := product.ParseNodeTimeout(rec.Target.Settings[product.NodeTimeoutSetting])
	if timeout == 0 || rec.Target.Mode != "cluster" || e.Unavailable == nil || timeline.Kind(e.Kind).Has(timeline.AsksReplica) {
		return ""
	}
	orderly := e.Observed && e.Outage.Suspected == nil && e.Outage.Requests == 0
	if e.Outage.Replica || orderly || (e.Successor != "" && *e.Unavailable < timeout.Seconds()) {
		return ""
	}
	return fmt.Sprintf("%s (%s)", product.NodeTimeoutSetting, human.Millis(float64(timeout.Milliseconds())))
}

// writesText says whether an outage has lost acknowledged writes.
func writesText(e *results.Event) string {
	if e.Outage.LostWrites == nil {
		return cmp.Or(lostText(e), "not all acknowledged writes could be checked")
	}
	return cmp.Or(lostText(e), "no key lost its last acknowledged write")
}
