package distributed

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// task implements Task. It holds the sinks that record the phase. The agents
// record the same things with sinks of their own.
type task struct {
	coordinator *Coordinator
	phase       Phase
	order       order
	counter     *sinks.Counter
	recorder    *results.Recorder
	sample      *workloads.RequestSample
	witness     *outage.Witness
	clock       *sinks.Clock
	ledger      *consistency.Ledger
	written     *removal.Written
	digest      *sinks.Digest
	trace       *replay.Trace
	removal     *removal.Removal
	removals    []removal.Progress // what each agent has removed so far

	deliveries *results.Deliveries

	start time.Time // zero: as soon as possible
	began func(origin time.Time)

	inboxes     map[int]*inbox // of the agents whose reports are still missing; empty without a recorder
	unconfirmed int            // bytes of lines since the last update, including repeated ones

	edgesSent int          // number of edges that the agents have received
	end       *request.End // that of the load
	endSent   int64        // the end that the agents have received
	unknown   string       // type name of a sink that agents do not support, or ""
}

// add extends t.order so that the agents record the same data as sink.
func (t *task) add(sink request.Sink, shift int64) {
	switch s := sink.(type) {
	case sinks.All:
		for _, one := range s {
			t.add(one, shift)
		}
	case *sinks.Shifted:
		t.add(s.Next, shift+s.Start)
	case *sinks.Warm:
		t.order.WarmupNanos = -s.Start
		t.add(s.Next, shift)
	case *sinks.Counter:
		t.counter, t.order.Counts = s, true
	case *results.Recorder:
		o := s.Options()
		t.recorder, t.order.Shift = s, shift
		o.Sampled = nil
		o.Moments = nil // only this process can use them
		t.order.Recorder, t.order.Edges = &o, s.Edges()
		t.edgesSent = len(t.order.Edges)
		t.inboxes = map[int]*inbox{}
		for agent := range t.coordinator.agents.Workers() {
			t.inboxes[agent] = &inbox{past: s.NewStreamed(), log: t.phase.Intervals}
		}
		t.sample, t.order.Census = s.Sampled().(*workloads.RequestSample)
	case *outage.Witness:
		t.witness, t.order.Witness = s, true
		t.order.Moving = s.Moving()
	case *sinks.Clock:
		t.clock = s
	case *consistency.Splits: // agents do not support partitions, so there is nothing to count
	case *foreignmoves.Watch: // it sees the slot map, but not the requests of agents
	case *sinks.Digest:
		t.digest, t.order.Digest = s, true
	case *consistency.Ledger:
		t.ledger = s
		t.order.Ledger = slot.Ranges(t.phase.LedgerSlots)
		t.order.LedgerBase = s.Base()
		t.order.LedgerCounts = s.CountsIncrements
	case *removal.Removal:
		t.removal = s
		t.removals = make([]removal.Progress, t.coordinator.agents.Workers())
	case *results.Deliveries:
		t.deliveries, t.order.Notes = s, true
	case *removal.Written:
		t.written, t.order.Preloaders = s, s.Preloaders
	default:
		t.unknown = fmt.Sprintf("%T", sink)
	}
}

// Order returns t.order, the description of the phase, as JSON.
func (t *task) Order() []byte {
	text, err := json.Marshal(t.order)
	if err != nil {
		panic("agents: cannot encode an order: " + err.Error())
	}
	return text
}

// Begin returns the start of the phase.
func (t *task) Begin(earliest time.Time) time.Time {
	origin := earliest
	if t.start.After(earliest) {
		origin = t.start
	}
	if t.clock != nil {
		t.clock.Begin(origin.Add(-time.Duration(t.order.Shift)))
	}
	t.began(origin)
	return origin
}

// Update returns a message with the edges of the recorder's windows. The
// message also says when the agents must end the load. Update returns nil if
// nothing has changed.
func (t *task) Update() []byte {
	if t.recorder == nil {
		return nil
	}
	o := phaseUpdate{Edges: t.recorder.Edges(), EndNanos: t.end.Nanos(), Received: map[int]int{}}
	if len(o.Edges) == t.edgesSent && o.EndNanos == t.endSent && t.unconfirmed < confirmBytes {
		return nil
	}
	for agent, in := range t.inboxes {
		o.Received[agent] = in.received
	}
	t.unconfirmed = 0
	t.edgesSent = len(o.Edges)
	t.endSent = o.EndNanos
	return encode(o)
}

// addIntervals passes on the lines of an agent that are new.
func (t *task) addIntervals(agent int, lines intervalLines) error {
	if t.recorder == nil {
		return nil
	}
	t.unconfirmed += len(lines.Text)
	return t.inboxes[agent].add(lines)
}

// salvage records the intervals of the agents that have sent no report.
func (t *task) salvage() error {
	for agent, in := range t.inboxes {
		t.recorder.Forget(agent)
		load, err := in.past.Salvage(t.order.Shift)
		if err != nil {
			return err
		}
		t.coordinator.loads = append(t.coordinator.loads, agentLoad{agent, load})
	}
	return nil
}

// AddProgress adds an agent's progress to the records of the phase.
func (t *task) AddProgress(agent int, text []byte) error {
	var n agentProgress
	if err := decode(text, &n); err != nil {
		return err
	}
	if err := t.addIntervals(agent, n.Intervals); err != nil {
		return err
	}
	if t.counter != nil {
		t.counter.Set(agent, n.Ended, n.Errors, nil)
	}
	if t.recorder != nil {
		if err := t.recorder.Hear(agent, n.Recorder); err != nil {
			return err
		}
	}
	if t.witness != nil {
		t.witness.SetHealth(agent, n.Health)
		for _, f := range n.Failures {
			t.witness.AddFailure(f.Due, f.Done)
		}
	}
	if t.removal != nil {
		t.removal.AddProgress(&t.removals[agent], n.Removal)
	}
	return nil
}

// AddReport adds an agent's final report to the records of the phase.
func (t *task) AddReport(agent int, text []byte) error {
	var r report
	if err := decode(text, &r); err != nil {
		return err
	}
	if err := t.addIntervals(agent, r.Intervals); err != nil {
		return err
	}
	if t.counter != nil {
		t.counter.Set(agent, r.Ended, r.Errors, r.Kinds)
		t.counter.AddFlow(agent, r.Flow)
	}
	if t.recorder != nil && r.Recorder != nil {
		if err := t.recorder.Hear(agent, r.LastNews); err != nil {
			return err
		}
		t.recorder.Forget(agent)
		if err := t.recorder.Add(r.Recorder, t.coordinator.numbersOf(r.Nodes)); err != nil {
			return err
		}
	}
	delete(t.inboxes, agent)
	if t.sample != nil && r.Census != nil {
		if err := t.sample.Add(r.Census); err != nil {
			return err
		}
	}
	if t.witness != nil && r.Witness != nil {
		if err := t.witness.Add(agent, r.Witness); err != nil {
			return err
		}
	}
	if t.digest != nil {
		t.digest.Add(r.Digest)
	}
	if t.ledger != nil {
		t.ledger.ExtendTo(agent, r.LedgerLast)
	}
	if t.written != nil {
		t.written.AddReport(agent, r.Preloads, r.Streams)
	}
	if t.trace != nil && r.Trace != nil {
		t.trace.Take(*r.Trace)
	}
	if t.removal != nil && r.Removal != nil {
		t.removal.AddProgress(&t.removals[agent], r.Removal.Progress)
		t.removal.AddReport(r.Removal)
	}
	if r.Quotes != nil {
		maps.Copy(r.Quotes, t.coordinator.quotes) // earlier quotes take precedence
		t.coordinator.quotes = r.Quotes
	}
	if r.Summary != nil && t.recorder != nil {
		t.coordinator.loads = append(t.coordinator.loads, agentLoad{agent, *r.Summary})
	}
	return nil
}
