package distributed

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// Part is one agent's part of a run. It holds the agent's share of the
// streams, its driver, and the records that span several phases.
type Part struct {
	index, agents int
	workload      *workloads.Workload
	topology      *slot.Topology
	driver        request.Driver
	streamMaker   *streamspec.Maker
	ledger        *consistency.Ledger
	written       *removal.Written
	traces        replay.Remote
	trace         *replay.Trace     // of the latest phase; nil: this agent read none
	discretion    *sinks.Discretion // nil until it has sent recorded traffic
	notes         *notes            // notes of messages to receivers
}

// NewPart returns one agent's part of a run. index is the agent's number,
// and agents is the number of agents. locate returns the path of a trace's file.
// Close also closes the driver.
func NewPart(w *workloads.Workload, t *slot.Topology, driver request.Driver, index, agents, waitReplicas int, waitLimit time.Duration,
	locate func(name string) string) *Part {
	return &Part{
		index: index, agents: agents, workload: w, topology: t, driver: driver,
		streamMaker: streamspec.NewMaker(w, waitReplicas, waitLimit), traces: replay.Remote{Locate: locate},
	}
}

// Close closes the agent's connections.
func (s *Part) Close() error {
	s.stopTrace()
	return s.driver.Close()
}

// Answer answers a question from the process that started the run. While the
// agent sends requests, the only permitted question is questionMessages.
func (s *Part) Answer(question string) ([]byte, error) {
	switch {
	case question == questionMessages && s.notes != nil:
		return s.notes.take()
	case question == questionLedger && s.ledger != nil:
		return s.ledger.State()
	case question == questionForget:
		s.ledger, s.written = nil, nil
		return nil, nil
	case question == questionMessages, question == questionLedger:
		return nil, nil
	}
	return nil, fmt.Errorf("unknown question %q", question)
}

// readTrace opens the trace of an order, and returns this agent's share of its streams.
func (s *Part) readTrace(ctx context.Context, o *order) (_ []request.Stream, err error) {
	trace, streams := o.Recipe.Trace, o.Recipe.Streams
	if o.Recorded {
		streams = streamspec.RecordedStreams(trace.Options.Clients, s.agents, s.driver.Workers(), o.Threads)
	}
	if s.index >= streams {
		return nil, nil
	}
	if s.trace, err = s.traces.Trace(ctx, trace.Order); err != nil {
		return nil, err
	}
	s.trace.Share(s.index, s.agents)
	return streamspec.StartTrace(ctx, s.trace, streams, trace.Cluster, trace.ReadFor)
}

// stopTrace stops reading the trace.
func (s *Part) stopTrace() {
	if s.trace != nil {
		s.trace.Stop()
	}
}
