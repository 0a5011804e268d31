package distributed

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
)

// PhaseRun is one agent's part of one phase.
type PhaseRun struct {
	agent *Part
	order order
	load  request.Load
	idle  bool // other agents send the whole load, and this one sends nothing

	count     *sinks.Counter
	recorder  *results.Recorder
	intervals *outbox
	sample    *workloads.RequestSample
	witness   *outage.Witness
	digest    *sinks.Digest
	removal   *removal.Removal
	end       request.End // set when the run's events have decided it

	mu       sync.Mutex
	failures []failure
	before   machine.Usage
	tally    request.Tally
}

// Begin prepares a phase from its JSON description (see Task.Order).
func (s *Part) Begin(text []byte) (*PhaseRun, error) {
	st := &PhaseRun{agent: s}
	if err := json.Unmarshal(text, &st.order); err != nil {
		return nil, err
	}
	o := &st.order
	streams, err := st.streams(&o.Recipe)
	if err != nil {
		return nil, err
	}
	st.load = request.Load{
		Streams: streams, Connections: share(o.Connections, s.index, s.agents), Pipeline: o.Pipeline,
		Nanos: o.Nanos, DrainNanos: o.DrainNanos, Slots: o.Slots, Churn: o.Churn, Capped: o.Capped, Threads: o.Threads,
		Recorded: o.Recorded, CountsIterations: o.CountsIterations,
	}
	if o.Endable {
		st.load.End = &st.end
	}
	if o.Recorded || (len(streams) > 0 && streams[0].Schedule == nil) {
		st.load.Connections = len(streams)
	}
	if o.Requests > 0 {
		st.load.Requests = requestsOf(o.Requests, o.Recipe.Streams, s.index, s.agents)
		st.idle = st.load.Requests == 0
	}
	st.idle = st.idle || len(streams) == 0 || st.load.Connections == 0
	st.load.Sink = st.sinks()
	if o.FillMisses {
		st.load.Refill = streamspec.Refill(s.workload, o.Recipe.Warming, s.driver.Workers(), o.Preloaded)
	}
	if o.Connect && !st.idle {
		Connect(context.Background(), s.driver, st.load.Connections, o.Threads)
	}
	return st, nil
}

// streams returns this agent's share of the streams that a spec describes.
func (st *PhaseRun) streams(r *streamspec.Spec) (streams []request.Stream, err error) {
	s := st.agent
	s.stopTrace()
	s.trace = nil
	switch {
	case r.Trace != nil:
		return s.readTrace(context.Background(), &st.order)
	case r.Removal != nil:
		st.removal, streams = removal.ForAgent(r.Removal, s.agents, s.written, s.workload, s.topology)
		return streams, nil
	}
	return s.streamMaker.Streams(r, s.index, s.agents)
}

// share divides n among the agents and returns the part for the agent with the
// given index.
func share(n, index, agents int) int {
	own := n / agents
	if index < n%agents {
		own++
	}
	return own
}

// requestsOf returns how many requests an agent's streams send in total. limit
// is the number for all agents. It is divided evenly among all streams, and the
// first streams get the remainder.
func requestsOf(limit int64, streams, index, agents int) int64 {
	own := int64(share(streams, index, agents))
	more := int(limit % int64(streams))
	return own*(limit/int64(streams)) + int64(share(more, index, agents))
}

// sinks returns the sinks that record this agent's part. The process that
// started the run has the same kinds of sinks, and adds up the records.
func (st *PhaseRun) sinks() request.Sink {
	o := &st.order
	s := st.agent
	workers := st.agent.driver.Workers()
	var all sinks.All
	if o.Digest {
		st.digest = sinks.NewDigest(workers, o.Recipe.Open())
		all = append(all, st.digest)
	}
	var measured sinks.All
	if o.Counts {
		st.count = sinks.NewCounter(workers)
		measured = append(measured, st.count)
	}
	if st.removal != nil {
		all = append(all, st.removal)
	}
	if o.Witness {
		st.witness = outage.NewWitness(s.topology, workers, st.requestsFail, o.Moving...)
		measured = append(measured, st.witness)
	}
	if o.Recorder != nil {
		options := *o.Recorder
		options.Workers = workers
		if o.Census {
			st.sample = s.workload.NewRequestSample(workers, results.DefaultTagsOneIn)
			options.Sampled = st.sample
		}
		st.recorder = results.NewRecorder(options)
		st.recorder.Align(0)
		st.intervals = newOutbox(st.recorder)
		st.recorder.FollowEdges(o.Edges)
		measured = append(measured, st.recorder)
	}
	measured = sinks.Join(sinks.After(o.WarmupNanos, measured))
	if o.Shift != 0 {
		all = append(all, &sinks.Shifted{Next: measured, Start: o.Shift})
	} else {
		all = append(all, measured...)
	}
	if o.Ledger != nil {
		if s.ledger == nil {
			s.ledger = consistency.NewLedger(slices.Collect(slot.In(o.Ledger)), workers)
		}
		s.ledger.Begin(o.LedgerBase)
		s.ledger.Slack = o.LedgerSlack
		s.ledger.CountsIncrements = o.LedgerCounts
		all = sinks.Join(s.ledger, all) // first, since the others may shift the timestamps
	}
	if o.Notes {
		if s.notes == nil {
			s.notes = newNotes(s.workload, workers)
		}
		all = append(all, s.notes)
	}
	if o.Preloaders > 0 {
		if s.written == nil {
			s.written = removal.NewWritten(workers, o.Preloaders)
		}
		all = append(all, s.written)
	}
	if o.Recipe.Trace != nil && s.discretion == nil {
		s.discretion = &sinks.Discretion{}
	}
	if s.discretion != nil { // also in later phases, since the driver keeps its quotes
		all = sinks.Join(s.discretion, all)
	}
	return all
}

// requestsFail records the first failed request after a period without
// failures. It is called by workers.
func (st *PhaseRun) requestsFail(due, done int64) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.failures = append(st.failures, failure{due, done})
}

// Run sends the agent's part of the load. All timestamps are relative to start.
func (st *PhaseRun) Run(ctx context.Context, start time.Time) (request.Tally, error) {
	if st.idle {
		return request.Tally{}, nil
	}
	st.load.Start = start
	st.before = machine.ReadUsage()
	var err error
	st.tally, err = request.Send(ctx, st.agent.driver, st.load)
	st.load.NoteLimits(&st.tally)
	return st.tally, err
}

// Update handles a message from the process that started the run.
func (st *PhaseRun) Update(text []byte) error {
	var o phaseUpdate
	if err := decode(text, &o); err != nil || st.recorder == nil {
		return err
	}
	st.recorder.FollowEdges(o.Edges)
	if o.EndNanos > 0 {
		st.end.Set(o.EndNanos)
	}
	st.intervals.confirm(o.Received[st.agent.index])
	return nil
}

// Progress returns the agent's progress. It may be called while Run sends
// requests.
func (st *PhaseRun) Progress() []byte {
	n := agentProgress{Intervals: st.intervals.next(time.Now())}
	if st.count != nil {
		n.Ended, n.Errors = st.count.Sums()
	}
	if st.recorder != nil {
		n.Recorder = st.recorder.News()
	}
	if st.witness != nil {
		n.Health = st.witness.Health()
		st.mu.Lock()
		n.Failures, st.failures = st.failures, nil
		st.mu.Unlock()
	}
	if st.removal != nil {
		n.Removal = st.removal.Progress()
	}
	return encode(&n)
}

// Report returns everything that the agent recorded in the phase. Call it after
// the phase has ended.
func (st *PhaseRun) Report() ([]byte, error) {
	s, r := st.agent, report{}
	var recorderErr, censusErr, witnessErr error
	if st.count != nil {
		r.Ended, r.Errors = st.count.Sums()
		r.Kinds = st.count.ErrorKinds()
		r.Flow = st.count.Flow().State()
	}
	if st.recorder != nil && !st.idle {
		r.Recorder, recorderErr = st.recorder.State()
		r.LastNews = st.recorder.News()
		r.Intervals = st.intervals.rest()
		r.Summary = st.summary()
	}
	if st.sample != nil && !st.idle {
		r.Census, censusErr = st.sample.State()
	}
	if st.witness != nil {
		r.Witness, witnessErr = st.witness.State()
	}
	if st.digest != nil {
		r.Digest = st.digest.Sum()
	}
	if st.order.Ledger != nil {
		r.LedgerLast = s.ledger.Last()
	}
	if st.order.Preloaders > 0 {
		r.Preloads, r.Streams = s.written.Sums()
	}
	if s.trace != nil {
		s.stopTrace()
		r.Trace = new(s.trace.Reading())
	}
	if st.removal != nil {
		r.Removal = st.removal.Report()
	}
	if named, ok := s.driver.(targets.NodeNamer); ok {
		r.Nodes = named.Nodes()
	}
	if listener, ok := s.driver.(targets.Quoter); ok {
		r.Quotes = listener.Quotes()
		if s.discretion != nil {
			r.Quotes = s.discretion.Quotes(r.Quotes)
		}
	}
	return encode(&r), errors.Join(recorderErr, censusErr, witnessErr)
}

// summary describes the load that this agent sent.
func (st *PhaseRun) summary() *results.AgentLoad {
	t := st.tally
	t.Origin += st.order.Shift
	t.End += st.order.Shift // convert to the recorder's clock
	load := st.recorder.AgentLoad(t)
	load.Streams = len(st.load.Streams)
	now := machine.ReadUsage()
	load.CPUSeconds = now.SelfSince(st.before).Seconds()
	load.Throttled = now.ThrottledSince(st.before).Seconds()
	load.StealShare = now.StealSince(st.before)
	load.OthersShare = now.OthersSince(st.before, 0)
	load.PressureShare, _ = now.PressureSince(st.before)
	if took := float64(st.tally.DrainEnd - st.tally.Origin); took > 0 && len(t.WaitNanos) > 0 {
		waited := max(0, float64(slices.Max(t.WaitNanos))-1e9*load.Throttled) / took
		load.WaitShare = new(min(waited, load.OthersShare*float64(len(host.CPUsOf(host.Actual().Cores))))) // the rest were waits for each other
	}
	return &load
}
