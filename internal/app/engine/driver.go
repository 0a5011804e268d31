package engine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/distributed"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/results/assess"
	"slotbench/targets"
)

// ledgerMemoryParts limits the ledger to an eighth of the free memory: a million written keys for
// each GB. The garbage collector may take as much again, and local servers need the rest.
const ledgerMemoryParts = 8

// openDriver opens the driver of the load, and the records that span all phases.
func (e *engine) openDriver() (err error) {
	if e.driver, err = e.Hooks.NewDriver(e.target.Topology, RoleLoad); err != nil {
		return fmt.Errorf("driver %s: %w", e.Plan.Driver, err)
	}
	if agents, ok := e.driver.(distributed.AgentDriver); ok {
		e.coordinator = distributed.NewCoordinator(agents, e.target.Topology)
		e.watch.ShowAgents(agents.Agents)
	}
	e.beginRecords()
	return nil
}

// beginRecords begins the records of the run's writes: for the read-back, and for their removal.
func (e *engine) beginRecords() {
	workers := e.driver.Workers()
	if !e.isSession { // a session does not check keys for lost writes
		e.ledger = consistency.NewLedger(e.ledgerSlots(), workers)
		e.ledger.Allow(host.FreeBytes() / ledgerMemoryParts)
		e.ledger.CrossSlot = !e.target.NeedsOneSlot()
		e.ledger.NamesAllKeys = e.traffic.traits().namesAllKeys
		e.ledger.UnknownStart = e.mayMeetOldKeys()
		e.ledger.CountsIncrements = e.countsIncrements()
	}
	removes := e.cleansUp() || (e.target.Attached() && e.statement.Resets())
	if removes && e.Dataset == nil && e.traffic.traits().recomputable && e.cleanUpWay(0) == removal.ByRequests {
		e.written = removal.NewWritten(workers, e.preloaders())
	}
}

// spareDriver returns two functions. reconnect replaces the driver by one with new
// connections, unless that fails or agents send the load. restore puts the load's
// own driver back.
func (e *engine) spareDriver() (reconnect, restore func()) {
	own := e.driver
	var spare request.Driver
	restore = func() {
		if spare != nil {
			_ = spare.Close()
			spare = nil
			e.driver = own
		}
	}
	reconnect = func() {
		if e.coordinator != nil {
			return
		}
		if opened, err := e.Hooks.NewDriver(e.target.Topology, RoleLoad); err == nil {
			restore()
			spare = opened
			e.driver = opened
		}
	}
	return reconnect, restore
}

// newSet returns a number for a new set of streams, which later phases can
// continue.
func (e *engine) newSet() int {
	e.sets++
	return e.sets
}

// newStreams returns the number of the first of n streams that no other load of the run has.
func (e *engine) newStreams(n int) (first int) {
	const reserved = 3 // times the load's streams: those of the measurement, and of the two parts of its warm-up
	first = max(e.usedStreams, reserved*e.shape.streams())
	e.usedStreams = first + n
	return first
}

// loadOf returns the load that a spec describes. No end is set for the load
// yet.
func (e *engine) loadOf(r streamspec.Spec, connections, pipeline int) request.Load {
	r.Measured = e.shape.streams()
	r.Standalone = !e.target.NeedsOneSlot()
	if !r.Preload && streamspec.Continues(e.workload) {
		if e.dealtSet == 0 {
			e.dealtSet = e.newSet()
		}
		r.Set, r.First = e.dealtSet, 0
	}
	streams, err := e.streamMaker.Streams(&r, 0, 1)
	if err != nil {
		panic("engine: a validated phase has no profile: " + err.Error())
	}
	return request.Load{Streams: streams, Connections: connections, Pipeline: pipeline, StreamSpec: &r}
}

// send runs a load that is no part of a run's measurement.
func (e *engine) send(ctx context.Context, load request.Load, sink request.Sink) (request.Tally, error) {
	return e.sendWith(ctx, load, sink, distributed.Hooks{})
}

// sendWith runs a load with the run's churn of connections, and within its statement.
func (e *engine) sendWith(ctx context.Context, load request.Load, sink request.Sink, hooks distributed.Hooks) (request.Tally, error) {
	if !load.Fills { // the preload keeps its connections
		load.Churn.Every = e.ReconnectEvery
		load.Capped = e.capped()
		load.Threads = e.shape.threads
	}
	if r, made := load.StreamSpec.(*streamspec.Spec); made && !r.Preload && !e.SelfTimed && e.statement.Memory.HasBudget() {
		return e.sendWithinBudget(ctx, load, r, sink, hooks)
	}
	return e.sendAsIs(ctx, load, sink, hooks)
}

// sendAsIs runs a load, after adding the settings that are the same in all phases.
func (e *engine) sendAsIs(ctx context.Context, load request.Load, sink request.Sink, hooks distributed.Hooks) (request.Tally, error) {
	if e.cleansUp() {
		e.changes.LogKeys(ctx)
	}
	spec, made := load.StreamSpec.(*streamspec.Spec)
	load.Sink = e.sink(sink, load.Start, made && spec.Preload && e.traffic.traits().numberedKeys)
	load.DrainNanos = int64(e.shape.drain)
	if e.FillMisses && load.Refill == nil {
		load.Refill = e.refill(nil)
	}
	if deliveries := e.receivers.Sent(); deliveries != nil {
		began := load.Began
		load.Began = func(origin time.Time) {
			if began != nil {
				began(origin)
			}
			deliveries.Begin(origin)
		}
	}
	if e.target.IsCluster() {
		load.Slots = int(e.target.Topology.Count())
	}
	var tally request.Tally
	var err error
	if e.coordinator != nil && load.StreamSpec != nil {
		tally, err = e.coordinator.Send(ctx, load, distributed.Phase{Preloaded: e.fillsOnlyPreloaded(), LedgerSlots: e.ledgerSlots(), Hooks: hooks})
	} else {
		if e.Replay != nil {
			load.Sink = sinks.Join(&e.discretion, load.Sink)
		}
		tally, err = request.Send(ctx, e.driver, load)
	}
	load.NoteLimits(&tally)
	tally.Limited = tally.Limited && !e.shape.stepsWait // as with a wait time
	if !load.Fills {
		e.sent += tally.Sent
		e.sentFor += time.Duration(load.Length())
	}
	return tally, err
}

// refill returns the request.Load.Refill of a load that fills its misses. warming may be nil.
func (e *engine) refill(warming *streamspec.Warming) func(worker int, missed, next *request.Request) bool {
	return streamspec.Refill(e.workload, warming, e.driver.Workers(), e.fillsOnlyPreloaded())
}

// fillsOnlyPreloaded reports whether fills leave out keys that the preload does not write: because
// the clean-up would not find them, or because only the warm-up of a cache fills.
func (e *engine) fillsOnlyPreloaded() bool { return e.cleansUp() || !e.FillMisses }

// sink returns a sink for the requests of a phase. It combines own, the phase's
// own sink, with the sinks for the whole run. The ledger needs no requests that it recomputes.
// start is that of request.Load.
func (e *engine) sink(own request.Sink, start time.Time, recomputed bool) request.Sink {
	all := sinks.Join(own)
	if e.ledger != nil && !recomputed && len(e.ledgerSlots()) > 0 {
		if now := time.Now(); start.IsZero() || start.After(now) {
			start = now
		}
		e.ledger.NextPhase(start)
		all = sinks.Join(e.ledger, all) // first, since the phase's own sink may shift the timestamps
	}
	if e.written != nil {
		all = append(all, e.written)
	}
	if deliveries := e.receivers.Sent(); deliveries != nil {
		all = append(all, deliveries)
	}
	if len(all) == 1 {
		return all[0]
	}
	return all
}

// driverNodes returns the addresses of the nodes, in the order in which the
// driver numbers them.
func (e *engine) driverNodes() []string {
	if e.coordinator != nil {
		return e.coordinator.Nodes()
	}
	if named, ok := e.driver.(targets.NodeNamer); ok {
		return named.Nodes()
	}
	return nil
}

// driverFault returns the reason why the driver can send no more loads, or nil
// if it can.
func (e *engine) driverFault() error {
	if driver, ok := e.driver.(targets.FaultReporter); ok {
		return driver.Fault()
	}
	return nil
}

// lostAgents returns an error if agents were lost, because the results then
// lack their part. It also returns an error if a driver can send no more loads.
func (e *engine) lostAgents() error {
	if e.coordinator != nil {
		return e.coordinator.Lost()
	}
	return e.driverFault()
}

// namesKeys reports whether the record may have whole names of the load's keys, and their hash tags.
// Those of recorded traffic may identify a user or hold a token.
func (e *engine) namesKeys() bool { return e.Replay == nil || e.KeyNames }

// errorTexts returns errorExamples as the end of a message, behind a colon.
func (e *engine) errorTexts(kinds map[string]int64) string {
	if examples := e.errorExamples(kinds); examples != "" {
		return ": " + examples
	}
	if kinds[targets.ClassConnTimeout] > 0 {
		return "; a distant or busy server may need a longer --connect-timeout"
	}
	return ""
}

// errorExamples quotes the first error reply of each kind, since a kind is only one
// word, such as ERR. It returns "" if no such error is known. Of recorded traffic, it has only what
// a sinks.Discretion keeps; agents have their own.
func (e *engine) errorExamples(kinds map[string]int64) string {
	var quotes map[string]string
	if e.coordinator != nil {
		quotes = e.coordinator.Quotes()
	}
	if listener, ok := e.driver.(targets.Quoter); ok {
		quotes = listener.Quotes()
		if e.Replay != nil {
			quotes = e.discretion.Quotes(quotes)
		}
	}
	var texts []string
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		if text, known := quotes[kind]; known && len(texts) < assess.MaxKindsNamed {
			texts = append(texts, fmt.Sprintf("%q", text))
		}
	}
	if hint := e.proxyHint(kinds); hint != "" {
		texts = append(texts, hint)
	}
	return strings.Join(texts, ", ")
}

// proxyHint explains requests whose connection a proxy has closed. It returns "" if
// the kinds of errors have none of them.
func (e *engine) proxyHint(kinds map[string]int64) string {
	if kinds[request.Unknown.String()] == 0 || !e.Cluster.Access().KeysOnly {
		return ""
	}
	return "the proxy closed connections, as it does at a command that it does not pass on; the workload has " +
		strings.Join(e.workload.Commands(), ", ")
}
