package account

import (
	"math"
	"slices"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// span returns the start and end of the period in which a step may have made
// requests fail, on the run's clock.
func (f *filler) span(s *watch.Period) (from, to int64) {
	from, to = s.FailsFrom, f.Measurement.Tally.End
	switch {
	case s.ShutAt != 0:
		to = s.ShutAt
	case f.Measurement.Tally.DrainEnd > to:
		to = f.Measurement.Tally.DrainEnd
	}
	return from, to
}

// partOf returns the index in f.clients of the part whose node a step takes
// away, or slot.NoOwner if there is none.
func (f *filler) partOf(s *watch.Period) int {
	if len(s.Telling) == 0 || s.Parts == nil {
		return slot.NoOwner
	}
	return s.Parts.PartOf(s.Telling[0])
}

// partsOfOthers returns the parts that other steps take away at the same time
// as s. Their failures belong to these steps.
func (f *filler) partsOfOthers(s *watch.Period) (parts []int) {
	from, to := f.span(s)
	for _, other := range f.absences() {
		if other == s || other.OnReplica || !other.HaveClock {
			continue
		}
		if begun, ended := f.span(other); begun <= to && from <= ended {
			parts = append(parts, f.partOf(other))
		}
	}
	return parts
}

// fillClients records how an outage affected requests. It covers requests to
// the node's own slots, and requests to other slots that failed at the same
// time.
func (f *filler) fillClients(s *watch.Period, event *results.Event) {
	out := event.Outage
	own := f.partOf(s)
	from, to := f.span(s)
	others := f.partsOfOthers(s)
	first := int64(math.MaxInt64)
	last := int64(math.MinInt64)
	longest := int64(0)
	began := event.AtSeconds
	var all []outage.Disruption // one disruption for each part that received requests
	everywhere := true          // false if at least one node answered all of its requests
	for i, slots := range s.Parts.Slots() {
		if len(slots) == 0 {
			continue
		}
		part := f.Clients[i]
		seen, found := part.Within(from, to)
		spacing := float64(part.Spacing) / 1e9
		if i == own && !f.Blocks {
			seen = seen.Chained()
		}
		if i == own && f.isOwnWait(s, seen) {
			seen, found = outage.Disruption{}, false
		}
		if h := f.longestHold(s); i == own && h != nil {
			if both, isLonger := h.extend(seen, f.hasFailed(s)); isLonger {
				seen, found = both, true
				began = min(began, *f.seconds(both.From))
				out.WritesHeld = !f.hasFailed(s) && !h.failed
				if !f.hasFailed(s) {
					spacing = h.resolutionSeconds / 2 // it counts once at each end
				}
			}
		}
		moved := i >= len(f.Target.Topology.Nodes) && i != own // such a part may get too few requests to show anything
		if !found || seen.Failed == 0 && i != own {
			everywhere = everywhere && (part.Spacing == 0 || moved)
			continue
		}
		if i != own {
			seen = seen.WhileFailing()
		}
		if seen.ReadsServed { // only the writes show when the outage began and ended
			everywhere = false
			out.Resolution = max(out.Resolution, float64(seen.Nanos()/seen.Failed)/1e9)
		}
		if !moved {
			all = append(all, seen)
		}
		if i != own && slices.Contains(others, i) {
			continue
		}
		one := results.OutageRange{
			Node: f.Target.Topology.Nodes[part.Node].Addr(), Unavailable: float64(seen.Nanos()) / 1e9, Failed: seen.Failed,
		}
		for _, r := range slots {
			one.Slots = append(one.Slots, results.SlotRange{int(r.First), int(r.Last)})
		}
		if seen.Failed > 0 {
			one.FirstFailed = f.seconds(seen.First)
			one.LastFailed = f.seconds(seen.Last)
			first = min(first, seen.First)
			last = max(last, seen.Last)
		}
		longest = max(longest, seen.Nanos())
		out.Requests += seen.Failed
		out.Unanswered += seen.Unanswered
		for kind, n := range seen.Kinds {
			out.ErrorKinds[kind] += n
		}
		if !moved {
			out.Resolution = max(out.Resolution, spacing)
		}
		if i == own {
			out.Unfinished = seen.Unfinished
			if !seen.Unfinished && seen.Until != 0 {
				out.Served = f.seconds(seen.Until)
			}
		}
		out.Ranges = append(out.Ranges, one)
	}
	if len(out.Ranges) == 0 {
		return
	}
	if everywhere && len(all) > 0 {
		out.ClusterUnavailable = float64(outage.Common(all)) / 1e9
	}
	event.Unavailable = new(float64(longest) / 1e9)
	if out.Requests > 0 {
		event.FirstFailed = f.seconds(first)
		event.LastFailed = f.seconds(last)
	}
	if s.Unplanned {
		setOutageTimes(event, began)
	}
}

// setOutageTimes corrects the start and end of an unplanned outage. The run
// notices an outage a little late, so the clients' timestamps are more
// accurate.
func setOutageTimes(event *results.Event, beganSeconds float64) {
	end := event.AtSeconds + event.Seconds
	if served := event.Outage.Served; served != nil {
		end = *served
	}
	event.AtSeconds = max(0, min(beganSeconds, lists.ValueOr(event.FirstFailed, beganSeconds)))
	event.Seconds = max(0, end-event.AtSeconds)
}

// clientsLate returns how long requests still failed or waited after the
// servers had resumed serving the slots. It returns nil if that is unknown.
func clientsLate(event *results.Event) *float64 {
	out := event.Outage
	served := out.Promoted
	if served == nil && out.ReturnedAs == results.ReturnedPrimary {
		served = out.Returned
	}
	if served == nil || out.Served == nil {
		return nil
	}
	last := *out.Served
	if event.LastFailed != nil {
		last = max(last, *event.LastFailed)
	}
	return new(max(0, last-*served))
}
