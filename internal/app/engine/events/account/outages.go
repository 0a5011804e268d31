package account

import (
	"slices"
	"time"

	"slotbench/internal/load/request"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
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
			f.addEvent(&o.Period, f.outageEvent(o, nil))
			continue
		}
		o.Cause = program.Number
		f.effects[program] = append(f.effects[program], effect{event: f.outageEvent(o, program), outage: o})
	}
}

// outageEvent returns the record's description of an outage. program has caused it, or is nil.
func (f *filler) outageEvent(o *watch.Outage, program *StepFacts) results.Event {
	event := results.Event{
		Name: timeline.Outage.Description().Title, Kind: string(timeline.Outage), Detail: outageDetail(o), Outcome: results.EventDone,
	}
	if o.NodeIndex >= 0 && o.NodeIndex < len(f.Addrs) {
		event.Target = f.Addrs[o.NodeIndex]
	}
	f.fillPeriod(&o.Period, &event)
	f.fillOutage(&o.Period, &event)
	if o.Stalled && event.Unavailable == nil { // a restart between two requests
		event.Unavailable = new(0.0)
	}
	f.boundOutage(o, program, &event)
	f.fillProgramPause(o, program, &event)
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
	if out.ErrorKinds[request.TimedOut.String()] > 0 {
		out.TimeoutSeconds = f.Timeout.Seconds()
	}
}

// seconds converts a timestamp on the run's clock to seconds since the
// measurement began.
func (f *filler) seconds(at int64) *float64 {
	return new(float64(at-f.Measurement.Tally.Origin) / 1e9)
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
