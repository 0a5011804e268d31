package assess

import (
	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file reads how long the servers needed to agree that a primary had failed.

var detectionResolution = notice.Define("detection_resolution", unlisted)

func detectionMetrics() []*Metric {
	return []*Metric{{
		Name: "detection", Title: "failure detection", Unit: gate.Seconds, Help: "longest time until a primary was declared failed",
		Place: MainRow, row: "detection", Hidden: true, Unlisted: true, Longest: true,
		value: detection, whyNone: because("no primary was declared failed under load"),
	}}
}

func detection(r *results.Record) (seconds float64, ok bool) { return largestOf(r.Events, detectionOf) }

// detectionOf returns nil unless both the start of a fault and the servers' agreement were seen.
func detectionOf(e results.Event) *float64 {
	if e.Outage == nil || e.Outage.Agreed == nil || (isUnplanned(e) && e.Unavailable == nil) {
		return nil
	}
	began := e.AtSeconds
	if isUnplanned(e) && e.Outage.Served != nil { // requests may have waited long before the run noticed
		began = min(began, *e.Outage.Served-*e.Unavailable)
	}
	return new(max(0, *e.Outage.Agreed-began))
}

// isUnplanned reports whether the run did not cause an outage, so that only its requests show the start.
func isUnplanned(e results.Event) bool { return e.Kind == string(timeline.Outage) }

// detectionRange returns the range of the longest detection, and the reason for it.
func detectionRange(rec *results.Record) (Range, notice.Notice) {
	longest, _ := detection(rec)
	r := exactly(0)
	for _, e := range rec.Events {
		seconds := detectionOf(e)
		if seconds == nil {
			continue
		}
		margin := e.Outage.StagesBy
		if isUnplanned(e) {
			margin += 2 * e.Outage.Resolution
		}
		r.High = max(r.High, *seconds+margin)
		switch {
		case !e.Outage.AgreedEarlier:
			r.Low = max(r.Low, *seconds-margin)
		case *seconds == longest:
			r.Kind = AtMost
		}
	}
	if r.Kind == AtMost {
		return r, detectionResolution.New("the node had been declared failed before the run noticed its outage: lower --timeout")
	}
	return r, detectionResolution.Newf("the readings show only that it lies between %s and %s", human.Seconds(r.Low), human.Seconds(r.High))
}

// whyLongerDetection says why the servers may have needed longer for another fault, or returns "".
func whyLongerDetection(r *results.Record) string {
	longest, _ := detection(r)
	for _, e := range r.Events {
		if e.Outage == nil || e.Outage.Replica || timeline.Kind(e.Kind).Has(timeline.AsksReplica) || detectionOf(e) != nil {
			continue
		}
		if away := downtimeOf(e); away == nil || *away > longest || e.Outage.Unfinished {
			return "the run did not see " + e.Target + " being declared failed"
		}
	}
	return whyEventMissing(r)
}
