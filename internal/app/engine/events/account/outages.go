package account

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// fillOutages adds the outages during the measurement to the record's events.
// If the driver itself failed, it drops outages that only clients noticed.
func (f *filler) fillOutages() {
	if f.DriverFailed {
		f.Outages = slices.DeleteFunc(f.Outages, func(o *watch.Outage) bool { return !o.ProcessEnded && o.Survey.Suspected.IsZero() })
	}
	for _, o := range f.Outages {
		if !o.HaveClock {
			continue
		}
		program := f.causeOf(o.Begun, o.Noticed)
		if program == nil {
			f.addEvent(&o.Period, f.outageEvent(o))
			continue
		}
		o.Cause = program.Number
		f.effects[program] = append(f.effects[program], effect{event: f.outageEvent(o), outage: o})
	}
}

// outageEvent returns the record's description of an outage.
func (f *filler) outageEvent(o *watch.Outage) results.Event {
	event := results.Event{
		Name: timeline.Outage.Description().Title, Kind: string(timeline.Outage), Detail: outageDetail(o), Outcome: results.EventDone,
	}
	if o.NodeIndex >= 0 && o.NodeIndex < len(f.Addrs) {
		event.Target = f.Addrs[o.NodeIndex]
	}
	f.fillPeriod(&o.Period, &event)
	f.fillOutage(&o.Period, &event)
	f.boundHeldWrites(o, &event)
	if o.Cause > 0 && event.FirstFailed != nil { // only a held write shows when a program has sent SIGTERM
		allowForShutdown(&event, *event.FirstFailed)
	}
	return asFailover(f.widened(o, event))
}

// outageDetail says how an outage has shown.
func outageDetail(o *watch.Outage) string {
	switch {
	case o.ProcessEnded && o.Cause > 0:
		return "its process ended"
	case !o.Survey.NameChanged.IsZero():
		return "its name got the address of the promoted replica"
	case o.ProcessEnded:
		return "its process ended by itself"
	case o.Stalled:
		return "requests to its slots had to wait"
	}
	return "requests to its slots failed"
}

// widened gives an outage to all nodes if its own was only the first whose requests failed.
func (f *filler) widened(s *watch.Outage, event results.Event) results.Event {
	singledOut := s.ProcessEnded || !s.Survey.Unanswered || !s.Survey.Suspected.IsZero() || event.Successor != ""
	loaded := lists.Where(f.Clients, func(p outage.Part) bool { return p.Spacing > 0 })
	if singledOut || len(event.Outage.Ranges) < max(2, len(loaded)) {
		return event
	}
	s.EveryNode = true
	event.Target = timeline.EveryNode
	event.Detail = "requests to all slots failed"
	return event
}

// asFailover makes an outage that ended with a successor count like one of the run's own events.
func asFailover(event results.Event) results.Event {
	if event.Successor == "" {
		return event
	}
	event.Name = "observed failover"
	event.Observed = true
	event.ToBeExpected = true
	if event.FirstFailed == nil && event.Outage.NameChanged == nil {
		event.Detail = "a replica took its place"
	}
	return event
}

// fillOutage records a node's outage as clients saw it, and as the other
// servers saw it.
func (f *filler) fillOutage(s *watch.Period, event *results.Event) {
	v := &s.Survey
	moment := func(at time.Time) *float64 {
		if at.IsZero() {
			return nil
		}
		return f.seconds(f.onClock(at))
	}
	out := &results.Outage{
		Ranges: []results.OutageRange{}, ErrorKinds: map[string]int64{}, StagesBy: v.Margin.Seconds(),
		Suspected: moment(v.Suspected), Agreed: moment(v.Agreed), Election: moment(v.Election), Promoted: moment(v.Promoted),
		NameChanged: moment(v.NameChanged), Returned: moment(v.Returned), ReturnedAs: v.ReturnedAs,
		Replica: s.OnReplica, AgreedEarlier: v.AgreedEarlier,
	}
	event.Outage, event.Successor = out, v.Successor
	// A node returns in its old role, which the others have corrected by the end of the run.
	unsettled := !v.Returned.IsZero() && v.ReturnedAs != results.ReturnedReplica
	if unsettled && s.NodeIndex < len(f.Measurement.After.Nodes) && f.Measurement.After.Nodes[s.NodeIndex].Addr != "" {
		out.ReturnedAs = results.ReturnedPrimary
		if f.Measurement.After.Nodes[s.NodeIndex].Replica {
			out.ReturnedAs = results.ReturnedReplica
		}
	}
	f.fillClients(s, event)
	out.Late = clientsLate(event)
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

// seconds converts a timestamp on the run's clock to seconds since the
// measurement began.
func (f *filler) seconds(at int64) *float64 {
	return new(float64(at-f.Measurement.Tally.Origin) / 1e9)
}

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
	var all []outage.Disruption // one disruption for each part that received requests
	everywhere := true          // false if at least one node answered all of its requests
	for i, slots := range s.Parts.Slots() {
		if len(slots) == 0 {
			continue
		}
		part := f.Clients[i]
		seen, found := part.Within(from, to)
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
			out.Resolution = max(out.Resolution, float64(part.Spacing)/1e9)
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
		setOutageTimes(event)
	}
}

// setOutageTimes corrects the start and end of an unplanned outage. The run
// notices an outage a little late, so the clients' timestamps are more
// accurate.
func setOutageTimes(event *results.Event) {
	end := event.AtSeconds + event.Seconds
	if served := event.Outage.Served; served != nil {
		end = *served
	}
	if event.FirstFailed != nil {
		event.AtSeconds = max(0, min(event.AtSeconds, *event.FirstFailed))
	}
	event.Seconds = max(0, end-event.AtSeconds)
}

// fillSplit records how many writes the nodes acknowledged while they were cut
// off.
func (f *filler) fillSplit(s *StepFacts, out *results.Outage) {
	if s.Split == nil {
		return
	}
	writes, last := s.Split.Sum()
	out.SplitWrites = &writes
	if writes > 0 {
		out.SplitUntil = f.seconds(last)
	}
}
