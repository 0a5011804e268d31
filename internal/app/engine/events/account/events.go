package account

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/targets"
)

// Outcomes holds what became of the events and outages of a measurement.
type Outcomes struct {
	Events      []results.Event
	Migrations  []results.Migration
	Outside     *results.Latency // see results.Record.Outside
	Throughputs *results.Throughputs
}

// filler collects the Outcomes of one measurement.
type filler struct {
	*Facts
	holds   []hold                  // of all probes, the longest first
	effects map[*StepFacts][]effect // of each program, until its event has been added
	out     Outcomes
	notices notice.List
}

// Settle returns the outcomes of all events and outages. It notes in each of them its place in the
// record, and replaces facts.Outages by those that the facts bear out.
func Settle(facts *Facts) (Outcomes, notice.List) {
	f := &filler{Facts: facts, effects: map[*StepFacts][]effect{}}
	result := &facts.Measurement.Result
	f.out = Outcomes{Events: []results.Event{}, Migrations: []results.Migration{}, Outside: result.Outside, Throughputs: result.Throughputs}
	f.holds = f.heldWrites()
	unexplained := f.creditObserved()
	f.addStalls()
	f.dropBystanders()
	f.fillOutages()
	f.fillEvents()
	f.fillObserved(unexplained)
	return f.out, f.notices
}

// fillEvents records the outcomes of all events.
func (f *filler) fillEvents() {
	for _, s := range f.Steps {
		f.warnOfProbe(s)
		event := f.newEvent(s)
		f.warnOfStart(s)
		if s.Begun.IsZero() {
			if !s.ByDefault {
				f.addEvent(&s.Period, event)
			}
			continue
		}
		if s.OutlivedLoad && !f.movedUnderLoad(s) {
			advice := ": lengthen --duration"
			if s.Interrupted {
				advice = ""
			}
			f.notices.Addf(eventOutlastedLoad, "the load ended before an event did (%s)%s", s.Kind.Description().Title, advice)
		}
		if s.Kind.Has(timeline.MovesSlots) {
			event.Detail = f.migration(s, &event)
		}
		event.ToBeExpected = event.ToBeExpected || f.hasLostRequestsWithNode(s, event)
		f.addEvent(&s.Period, event)
		f.fillEffects(s)
	}
}

// noteUnfinished marks the run's own failover if it was still holding writes when the load ended.
func (f *filler) noteUnfinished(s *StepFacts, e *results.Event) {
	orderly := s.HandsOver && e.Outage != nil && f.Target.IsCluster()
	if orderly && s.Err == nil && s.Survey.Promoted.IsZero() && s.Ended.After(f.loadEnded(s)) {
		e.Outage.Unfinished = true
		e.Outage.Served = nil
	}
}

// hasLostRequestsWithNode reports whether requests failed in a step that may have ended a node without
// slots. That is no outage, but clients learn each slot's new owner only from a request for it, so a
// few requests were still on their way to that node. The same holds for a replica that served reads.
func (f *filler) hasLostRequestsWithNode(s *StepFacts, event results.Event) bool {
	if (s.Kind != timeline.RemoveNode && s.Kind != timeline.Exec) || event.During == nil {
		return false
	}
	if event.During.Errors == 0 && (event.After == nil || event.After.Errors == 0) {
		return false
	}
	if f.NeedsReplicas && len(f.rollCallAfter(s).Replicas()) < len(s.RollCall.Replicas()) {
		return f.Measurement.Result.Totals.Unknown > 0
	}
	for node := range f.Addrs {
		if _, wasDown := f.Downs[node]; wasDown && !slices.ContainsFunc(f.Outages, func(o *watch.Outage) bool { return o.NodeIndex == node }) {
			return f.Measurement.Result.Totals.Unknown > 0
		}
	}
	return false
}

// newEvent returns the record's description of a step, which is one event of
// the run.
func (f *filler) newEvent(s *StepFacts) results.Event {
	event := results.Event{
		Name: s.Kind.Description().Title, Kind: string(s.Kind), Text: s.Text, Target: f.stepTarget(s), Detail: s.Detail,
		Outcome: results.EventDone, Version: s.Version, ToBeExpected: s.Kind.Has(timeline.FailsRequests),
	}
	if s.Term {
		event.Name = "node shut down"
	}
	if s.Replica > 0 && (s.OnReplica || s.Begun.IsZero()) {
		event.Name = strings.Replace(event.Name, "node", "replica", 1)
	}
	switch {
	case s.Begun.IsZero():
		event.Outcome = results.EventNotReached
		if failed := f.skippedFor(s); failed != nil {
			event.Detail = fmt.Sprintf("skipped, since step %d had failed", failed.Number)
		}
		return event
	case s.Err != nil:
		event.Outcome = results.EventFailed
		event.Error = s.Err.Error()
		event.Interrupted = s.CutShort
	}
	f.fillPeriod(&s.Period, &event)
	if s.Kind.Has(timeline.Interrupts) && s.HaveClock {
		f.fillOutage(&s.Period, &event)
		f.fillSplit(s, event.Outage)
	}
	if event.Detail == "" {
		event.Detail = s.describe(event.Seconds)
	}
	if s.Kind == timeline.Exec { // while a program has had no effect, it has no pause, and no gate may pass
		if measuresHolds(s) && f.probeOverrulesLoad() {
			event.ProbedSlots = len(s.Probe.Slots())
		}
	} else if s.Probe != nil {
		probed := s.Probe.Result()
		event.PauseMillis = probed.DuringMillis
		event.PauseBefore = probed.BeforeMillis
		event.PauseResolution = probed.ResolutionMillis
		event.ProbedSlots = len(s.Probe.Slots())
	}
	f.fillReplicaDowntime(s, &event)
	f.noteUnfinished(s, &event)
	f.boundStep(s, &event)
	return event
}

// fillPeriod records the time of a step or an outage, and the requests before, during and after it.
func (f *filler) fillPeriod(p *watch.Period, event *results.Event) {
	if p.HaveClock {
		event.AtSeconds = float64(p.OpenAt-f.Measurement.Tally.Origin) / 1e9
	}
	if p.Ended.IsZero() { // it affects the cluster until the end of the run
		event.Seconds = max(0, float64(f.Measurement.Tally.End-f.Measurement.Tally.Origin)/1e9-event.AtSeconds)
	} else {
		event.Seconds = p.Ended.Sub(p.Begun).Seconds()
	}
	if p.Window >= 0 && p.Window < len(f.Measurement.Result.Windows) {
		w := f.Measurement.Result.Windows[p.Window]
		event.Before, event.During = &w.Before, &w.During
		if w.ClosedAt != 0 {
			event.After = &w.After
		}
	}
}

// stepTarget returns the addresses of the nodes that a step affects.
func (f *filler) stepTarget(s *StepFacts) string {
	if s.Kind == timeline.Exec {
		return s.Program()
	}
	if s.Standby != nil {
		return s.Standby.Addr()
	}
	if s.Replica > 0 && s.Begun.IsZero() {
		return ""
	}
	if len(s.CutOff) > 0 {
		return f.addrsOf(s.CutOff)
	}
	if s.NodeIndex >= 0 && s.NodeIndex < len(f.Addrs) {
		return f.Addrs[s.NodeIndex]
	}
	from, to := f.sideTexts(s.Moves)
	if from == "" {
		return ""
	}
	return from + " → " + to
}

// addrsOf returns the nodes' addresses as a comma-separated list without
// duplicates.
func (f *filler) addrsOf(nodes []int) string {
	var addrs []string
	for _, node := range nodes {
		addr := fmt.Sprintf("node %d", node)
		if node < len(f.Addrs) {
			addr = f.Addrs[node]
		}
		if !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}
	return strings.Join(addrs, ", ")
}

// sideTexts returns the addresses of the nodes that slots leave, and of those
// that receive them.
func (f *filler) sideTexts(moves []targets.Move) (from, to string) {
	from = f.addrsOf(lists.Map(moves, func(m targets.Move) int { return m.From }))
	to = f.addrsOf(lists.Map(moves, func(m targets.Move) int { return m.To }))
	return from, to
}

// addEvent adds an event to the outcomes, and stores the event's position in its period.
func (f *filler) addEvent(p *watch.Period, event results.Event) {
	f.out.Events = append(f.out.Events, event)
	p.InRecord = len(f.out.Events)
}
