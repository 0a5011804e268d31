// Package distributed divides the phases of a run among load generators on several
// machines, and adds up what they record. A Coordinator is the side of the process that
// started the run, and a Part is the side of one agent. Package agentrpc carries
// their messages.
//
// Each agent gets a streamspec.Spec of its share of the streams, and the moment at which
// to begin. Its Part has a counterpart of every sink of the phase, whose states come back
// and are added up. Events, pauses and migrations remain with the engine.
//
// A recording is divided by client instead. If an agent is lost, the intervals that it has streamed
// replace its report (results/streamed.go).
package distributed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// AgentDriver is a driver whose workers are agents on other machines. It can also
// send a load from this process; it does that for a load without a StreamSpec.
type AgentDriver interface {
	request.Driver
	// Share makes all agents carry out their parts of a task at the same
	// time. It returns when every agent has reported or counts as lost.
	Share(ctx context.Context, t Task) (request.Tally, error)
	// Ask sends a query to each agent and returns the answers. The answer of a
	// lost agent is nil.
	Ask(ctx context.Context, question string) ([][]byte, error)
	// Lost returns an error that names the lost agents, or nil if there are
	// none.
	Lost() error
	// Agents describes the agents' machines and clocks for the record.
	Agents() []results.Agent
}

// Task is a phase of the run that the agents carry out together. Only one
// goroutine at a time calls its methods.
type Task interface {
	Order() []byte                                // returns the description of the phase for the agents
	Begin(earliest time.Time) time.Time           // chooses the phase's start, the origin of the agents' timestamps
	Update() []byte                               // returns a message for the agents during the phase; nil: none
	AddProgress(agent int, progress []byte) error // adds an agent's progress
	AddReport(agent int, report []byte) error     // adds an agent's final report
}

// Coordinator sends the phases of one run through an AgentDriver, and keeps what the agents
// report across the phases.
type Coordinator struct {
	agents   AgentDriver
	topology *slot.Topology

	knownNodes []string          // addresses of the nodes that the agents' drivers have found
	quotes     map[string]string // for each class of error, the first message that an agent received
	loads      []agentLoad       // the load that each agent sent in the measurement
	connect    bool              // see ConnectFirst
}

// NewCoordinator returns the coordinator of a run whose target has the given topology.
func NewCoordinator(agents AgentDriver, t *slot.Topology) *Coordinator {
	return &Coordinator{agents: agents, topology: t}
}

// Hooks connects a load that agents send with what else goes on in the run. The zero
// value does nothing.
type Hooks struct {
	Intervals *results.IntervalLog // if not nil, gets the intervals of the agents
}

// Phase holds what the agents must know of a phase beside its load.
type Phase struct {
	Hooks
	Preloaded   bool        // after a miss, write only keys that the preload also writes
	LedgerSlots []slot.Slot // the slots of the load's consistency.Ledger
}

// ConnectFirst makes the agents open their connections before the next load begins.
func (m *Coordinator) ConnectFirst() { m.connect = true }

// Send makes the agents send a load that has a StreamSpec. What they record is added
// to the sinks of the load.
func (m *Coordinator) Send(ctx context.Context, load request.Load, phase Phase) (request.Tally, error) {
	t := &task{coordinator: m, phase: phase, start: load.Start, order: order{
		Recipe: *load.StreamSpec.(*streamspec.Spec), Connections: load.Connections, Pipeline: load.Pipeline, Slots: load.Slots,
		Requests: load.Requests, Nanos: load.Nanos, DrainNanos: load.DrainNanos, Churn: load.Churn, Capped: load.Capped,
		FillMisses: load.Refill != nil, Preloaded: phase.Preloaded, Threads: load.Threads, Recorded: load.Recorded, Connect: m.connect,
	}}
	m.connect = false
	t.order.CountsIterations = load.CountsIterations
	t.order.Endable = load.End != nil
	t.end = load.End
	t.trace = t.order.Recipe.Reader
	t.order.LedgerSlack = slackOf(m.agents.Agents())
	t.add(load.Sink, 0)
	if t.unknown != "" {
		return request.Tally{}, fmt.Errorf("agents do not support the sink %s", t.unknown)
	}
	stop := func() error { return nil }
	t.began = func(origin time.Time) {
		if load.Began != nil {
			load.Began(origin)
		}
		if t.deliveries != nil {
			stop = followNotes(ctx, m.agents, t.deliveries)
		}
	}
	tally, err := m.agents.Share(ctx, t)
	return tally, errors.Join(err, stop(), t.salvage())
}

// leastSlack is the smallest clock error that slackOf assumes. The clocks may
// have been compared only briefly, so the measured error may be too small.
const leastSlack = time.Millisecond

// slackOf returns the largest difference, in nanoseconds, between two agents'
// timestamps for the same instant. If two writes are closer together than this,
// their order is unknown. With a single agent there is one clock, and the
// difference is 0.
func slackOf(agents []results.Agent) int64 {
	if len(agents) < 2 {
		return 0
	}
	slack := int64(leastSlack)
	for _, a := range agents {
		slack = max(slack, int64(2e3*max(a.ClockErrorMicros, a.RoundTripMicros/2)))
	}
	return slack
}

// agentLoad describes the load that one agent sent in a measured phase.
type agentLoad struct {
	agent int
	results.AgentLoad
}

// numbersOf returns this process's number for each node in an agent's list.
// Both processes give the target's own nodes the same numbers. Nodes that they
// found through redirects may have different numbers.
func (m *Coordinator) numbersOf(nodes []string) []int {
	if m.knownNodes == nil {
		m.knownNodes = lists.Map(m.topology.Nodes, slot.Node.Addr)
	}
	numbers := make([]int, len(nodes))
	for i, addr := range nodes {
		if i < len(m.topology.Nodes) {
			numbers[i] = i
			continue
		}
		numbers[i] = slices.Index(m.knownNodes, addr)
		if numbers[i] < 0 {
			numbers[i] = len(m.knownNodes)
			m.knownNodes = append(m.knownNodes, addr)
		}
	}
	return numbers
}

// Nodes returns the addresses of the nodes, in the order in which the records
// number them.
func (m *Coordinator) Nodes() []string { return m.knownNodes }

// Quotes returns, for each class of error, the first message that an agent received.
func (m *Coordinator) Quotes() map[string]string { return m.quotes }

// Lost returns an error that names the lost agents, or nil if there are none.
func (m *Coordinator) Lost() error { return m.agents.Lost() }

// questionLedger asks an agent for its consistency.Ledger, the record of its writes.
const questionLedger = "ledger"

// questionForget tells an agent that the keys which it has written are gone.
const questionForget = "forget"

// ForgetWrites makes the agents begin new records of their writes.
func (m *Coordinator) ForgetWrites(ctx context.Context) error {
	_, err := m.agents.Ask(ctx, questionForget)
	return err
}

// GatherLedger merges the agents' records of writes into those of this process.
func (m *Coordinator) GatherLedger(ctx context.Context, ledger *consistency.Ledger) error {
	answers, err := m.agents.Ask(ctx, questionLedger)
	if err != nil {
		return err
	}
	for agent, text := range answers {
		if text == nil {
			continue
		}
		if err := ledger.Add(agent, text); err != nil {
			return fmt.Errorf("the agent's record of writes: %w", err)
		}
	}
	return nil
}

// Agents describes the agents and their loads. cpuSeconds is the CPU time of all loads.
func (m *Coordinator) Agents() (agents []results.Agent, cpuSeconds float64) {
	agents = m.agents.Agents()
	for i := range agents {
		agents[i].Load.BusyShare = []float64{}
	}
	for _, load := range m.loads {
		agents[load.agent].Load.Add(load.AgentLoad)
		cpuSeconds += load.CPUSeconds
	}
	return agents, cpuSeconds
}

// ClockErrorMicros returns the largest error of an agent's clock.
func (m *Coordinator) ClockErrorMicros() (micros float64) {
	for _, agent := range m.agents.Agents() {
		micros = max(micros, agent.ClockErrorMicros)
	}
	return micros
}
