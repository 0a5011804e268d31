// Package progress reports the phase of a run and its metrics so far, at regular
// intervals. It prints nothing.
package progress

import (
	"sync/atomic"
	"time"

	"slotbench/internal/base/background"
	"slotbench/results"
)

// The names of the phases in progress messages.
const (
	Checking      = "checking"
	Preloading    = "preloading"
	Subscribing   = "subscribing"
	Probing       = "probing"
	Resetting     = "resetting"
	WarmingCache  = "warming cache"
	SizingSlots   = "sizing slots"
	WarmingUp     = "warming up"
	Measuring     = "measuring"
	Trying        = "trying"
	Verifying     = "verifying"
	TimingLibrary = "timing the library"
	Restoring     = "restoring"
)

// State is a summary of a running phase.
type State struct {
	Phase    string
	Share    float64 // share of the phase that is done, from 0 to 1; negative: unknown
	Requests int64   // number of requests that have ended in this phase
	Errors   int64
	// Conditional is the number of those Requests that do not count toward the phase's length.
	Conditional int64
	OpsPerSec   float64
	P50US       float64 // median response time in the last complete interval; 0: unknown
	P99US       float64
	HitRatio    *float64      // share of reads in that interval that found their key; nil: unknown
	Elapsed     time.Duration // time since the start of the phase
	Agents      []string      // names of the agents that send the load; empty if this process sends it
	Lost        int           // number of agents that were lost
	Trial       int           // number of the session's trial, from 1; 0: the phase is no trial

	// The following fields are only set during the measurement.
	OfferedPerSec float64               // rate at which requests are due; 0: closed loop
	LagP99US      float64               // largest p99 of a worker's lag so far; 0: unknown
	Latest        int                   // index of the agent with that lag; it has no meaning without agents
	Response      *results.LiveResponse // all response times so far
	Moving        Moving
	Step          Step
	Commands      map[string]results.LiveCount // by the name of the operation
	Iterations    map[string]results.LiveCount
}

// Step says how far a run is in its events. It is zero if there is only one, or none is left.
type Step struct {
	Number, Of int
	Waits      bool // it has not begun yet
}

// Moving says how far a migration is. It is zero while no slots move.
type Moving struct {
	Moved, Slots int     // in the current pass
	Pass         int     // from 1; slots may move back and forth
	Share        float64 // replaces the others if the mover decides how many slots move; 0: unknown
}

// Live is a function that returns the progress of a phase. If it leaves
// OpsPerSec at 0, lastReport.state computes the rate from the progress since
// the last report.
type Live func() State

// stage describes the current phase of a run.
type stage struct {
	name    string
	since   time.Time
	planned time.Duration // planned duration; 0: the phase has no time limit
	total   int64         // planned number of requests; 0: there is none
	live    Live          // returns the progress; nil if the phase sends no requests
}

// Watch reports the state of a run at regular intervals.
type Watch struct {
	stage  atomic.Pointer[stage]
	agents atomic.Pointer[func() []results.Agent] // nil: this process sends the load
}

// watchEvery is the time between two reports.
const watchEvery = 200 * time.Millisecond

// Enter begins the next phase.
func (w *Watch) Enter(name string, planned time.Duration, total int64, live Live) {
	w.stage.Store(&stage{name, time.Now(), planned, total, live})
}

// Start calls show regularly until stop is called. Calling stop waits for the
// last call to show.
func (w *Watch) Start(show func(State)) (stop func()) {
	if show == nil {
		return func() {}
	}
	var last lastReport
	report := func() bool {
		for _, state := range last.states(w.stage.Load()) {
			show(w.withAgents(state))
		}
		return true
	}
	stopReports := background.Repeat(watchEvery, report)
	return func() {
		stopReports()
		report()
	}
}

// ShowAgents makes the reports name the agents that send the load.
func (w *Watch) ShowAgents(agents func() []results.Agent) { w.agents.Store(&agents) }

// withAgents adds the agents' names and the number of lost agents to a state.
func (w *Watch) withAgents(s State) State {
	if agents := w.agents.Load(); agents != nil {
		for _, agent := range (*agents)() {
			s.Agents = append(s.Agents, agent.Name)
			if agent.Lost != "" {
				s.Lost++
			}
		}
	}
	return s
}

// lastReport holds the phase and its counts as they were at the last report.
type lastReport struct {
	stage    *stage
	since    time.Time
	requests int64
}

// states returns the state of the current phase s. If that phase is new, the
// final state of the previous phase comes first.
func (l *lastReport) states(s *stage) (states []State) {
	now := time.Now()
	if l.stage != nil && l.stage != s {
		states = append(states, l.state(l.stage, now))
	}
	if s != nil {
		states = append(states, l.state(s, now))
	}
	return states
}

// state returns the current state of a phase.
func (l *lastReport) state(s *stage, now time.Time) State {
	state := State{}
	if s.live != nil {
		state = s.live()
	}
	if state.Share == 0 {
		state.Share = -1
	}
	state.Phase, state.Elapsed = s.name, now.Sub(s.since)
	if s.planned > 0 {
		state.Share = min(1, state.Elapsed.Seconds()/s.planned.Seconds())
	}
	if s.total > 0 {
		state.Share = max(state.Share, min(1, float64(state.Requests-state.Conditional)/float64(s.total)))
	}
	if l.stage != s {
		*l = lastReport{stage: s, since: s.since}
	}
	if elapsed := now.Sub(l.since).Seconds(); state.OpsPerSec == 0 && elapsed > 0 {
		state.OpsPerSec = float64(state.Requests-l.requests) / elapsed
	}
	l.since, l.requests = now, state.Requests
	return state
}

// LiveOf returns a function that reads the current progress from a recorder.
// ratePerSec is the offered rate, or 0 if the rate varies or the load has none.
func LiveOf(r *results.Recorder, ratePerSec float64) Live {
	return func() State {
		l, response := r.Live(), r.LiveResponse()
		commands, iterations := r.LiveByName()
		return State{
			Requests: l.Requests, Errors: l.Errors, OpsPerSec: l.OpsPerSec, P50US: l.P50US, P99US: l.P99US, HitRatio: l.HitRatio,
			OfferedPerSec: ratePerSec, LagP99US: l.LagP99US, Latest: l.Latest, Response: &response,
			Commands: commands, Iterations: iterations, Conditional: l.Conditional,
		}
	}
}
