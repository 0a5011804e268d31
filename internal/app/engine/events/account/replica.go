package account

import (
	"cmp"

	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/results/assess"
)

// A missing replica stops only the reads that it serves, or the writes that wait for it. The other
// requests to its slots succeed, so the witness of outages sees no gap.

// noReplicas is the error of a write while a primary has fewer than min-replicas-to-write.
const noReplicas = "NOREPLICAS"

// fillReplicaDowntime raises the downtime of an event that has taken a replica away to the time for
// which those requests were not served. If a primary was away meanwhile, they may be its victims,
// and only make the downtime a lower bound.
func (f *filler) fillReplicaDowntime(s *StepFacts, event *results.Event) {
	if !s.OnReplica || event.Outage == nil || event.During == nil {
		return
	}
	// Clients that have missed a failover still send to the former primary. Only a frozen one holds their requests.
	holdsStrays := s.Replica == 0 && s.Kind == timeline.Stop && hasNewSlowest(event)
	if !f.NeedsReplicas && !holdsStrays && event.Outage.ErrorKinds[noReplicas] == 0 {
		return
	}
	loadEndSeconds := *f.seconds(f.Measurement.Tally.End)
	if len(f.partsOfOthers(&s.Period)) == 0 {
		addPartialOutage(event, loadEndSeconds)
	} else {
		allowPartialOutage(event, loadEndSeconds)
	}
}

// allowPartialOutage makes the downtime a lower bound if addPartialOutage would find a longer one.
func allowPartialOutage(e *results.Event, loadEndSeconds float64) {
	alone := *e
	alone.Outage = new(*e.Outage)
	addPartialOutage(&alone, loadEndSeconds)
	allowLongerOutage(e, *cmp.Or(alone.Outage.UnavailableAtMost, alone.Unavailable, new(0.0)))
}

// addPartialOutage counts the time from the first failure to the last, and the wait of the requests
// that were sent after that. A wait that may have another cause only makes the result a lower bound.
func addPartialOutage(e *results.Event, loadEndSeconds float64) {
	from, until := failingSpan(e)
	returned := min(lists.ValueOr(e.Outage.Returned, loadEndSeconds), loadEndSeconds)
	certain, most := replicaWait(e, until, returned)
	possible := until + most
	until += certain
	unreplicated := e.Outage.ErrorKinds[request.ClassUnreplicated]
	if unreplicated > 0 { // unlike min-replicas-to-write, WAIT notices the absence at once
		from = e.AtSeconds
	}
	if writes := unreplicated + e.Outage.ErrorKinds[noReplicas]; writes > 0 { // however few, none can succeed before the return
		until = max(until, returned)
		e.Outage.Resolution = max(e.Outage.Resolution, (until-from)/float64(writes))
	}
	if until-from > max(lists.ValueOr(e.Unavailable, 0), assess.ShortestOutage.Seconds()) {
		e.Unavailable = new(until - from)
		e.Outage.Served = &until
		if returned == loadEndSeconds && until+outage.Patience.Seconds() >= loadEndSeconds {
			e.Outage.Unfinished = true
			e.Outage.Served = nil
		}
	}
	allowLongerOutage(e, possible-from)
}
