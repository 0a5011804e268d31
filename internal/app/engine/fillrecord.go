package engine

import (
	"context"
	"strings"

	"slotbench/internal/app/engine/events"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// fill writes the results of a measurement into the record.
func (e *engine) fill(m *measurement) {
	rec := e.rec
	e.fillTotals(m)
	e.fillClient(m)
	if m.clients != nil {
		m.clients.Fill(rec)
	}
	e.fillNoise(m)
	m.library.fill(rec, e.LibraryOptions)
	if m.library == nil { // client libraries do not report which server answered
		rec.Replicas = e.metrics.Replicas(&m.Measurement, e.replicas(), rec.Nodes)
	}
	rec.Nodes = e.metrics.Nodes(rec.Nodes, &m.Measurement, e.nodes.HasBeenDown)
	if m.slices != nil {
		correctForSlices(rec, m)
	}
	e.fillLimit(m)
	addrs := lists.Map(rec.Nodes, func(n results.Node) string { return n.Addr })
	outcomes, notices := m.runner.Outcomes(&m.Measurement, addrs, e.driverFault() != nil)
	e.fillOutcomes(outcomes)
	e.note(notices)
	e.note(metrics.Polling(m.Before.Nodes, m.After.Nodes))
	e.fillDiagnosis(m)
	e.fillSlots(m)
	if m.sample != nil {
		rec.Certificate = e.metrics.Fidelity(&m.Measurement, m.sample)
	}
	e.note(e.metrics.Interference(m.Before.Nodes, m.After.Nodes, rec.Environment.StealShare, e.timeline.CarriedOut))
	if e.Trace != nil {
		e.note(metrics.CheckScripts(&rec.Totals))
		e.note(metrics.CheckCold(e.Trace, &rec.Totals, e.target.Shared()))
	}
	if rec.ErrorExamples = e.errorExamples(rec.Totals.ErrorKinds); rec.ErrorExamples != "" {
		rec.Notify(results.RequestsFailed.New(results.FailedWith + rec.ErrorExamples))
	}
	if n := m.Tally.Postponed; n > 0 && rec.Pacing != nil {
		rec.Pacing.Postponed = n
		rec.Notify(requestsPostponed.Newf("the rate is a cap, and the target held back %s, whose latency counts from when they were sent", human.Counted(n, "request")))
	}
	if m.Tally.Aborted != "" {
		rec.Notify(loadEndedEarly.Newf("the load ended early: %s", m.Tally.Aborted))
	}
}

// fillImitation compares the load with the recorded traffic that it imitates, if there is any.
// The record must have the servers' counters.
func (e *engine) fillImitation(m *measurement) {
	original, tolerance := e.Original, metrics.OfReplay()
	if e.Trace == nil {
		original = e.Workload.Spec().Original
		tolerance = metrics.OfFit()
	}
	if original == nil || e.rec.Totals.Requests == 0 {
		return
	}
	counts := metrics.Counts{Driver: e.Plan.Driver, Totals: e.rec.Totals, Nodes: e.rec.Nodes, Counters: e.rec.Counters, Turns: e.rec.Turns}
	rows, notices := metrics.Imitation(*original, metrics.CostOf(counts, &m.Measurement), tolerance.WithPrefix(e.keyPrefix()))
	e.rec.Imitation = rows
	e.note(notices)
}

// overhead returns what the run has so far sent besides its load.
func (e *engine) overhead(m *measurement) metrics.Overhead {
	lockWrites, polls := e.locks.Writes(), e.target.Polls.Load()
	return metrics.Overhead{
		Commands:    m.causes.Commands() + polls + admin.CommandsPerLockWrite*lockWrites,
		SocketReads: m.causes.Readings() + polls + lockWrites,
		Hits:        lockWrites,
	}
}

// fillTotals records what the load sent.
func (e *engine) fillTotals(m *measurement) {
	rec := e.rec
	rec.Totals = m.Result.Totals
	rec.Pacing = m.Result.Pacing
	rec.Intervals = m.Result.Intervals
	if e.Trace == nil { // a trace has no planned rate
		profiles, _ := e.profiles(e.measuredPhases()) // can't fail, because the load was computed from the same profiles
		rec.Intervals = metrics.WithOffered(&m.Result, &rec.Config, rec.Phases, profiles)
	}
	e.note(m.Result.Notices)
	rec.Operations = metrics.WithRequests(m.Result.Operations)
	sent := m.digest.Sum()
	rec.Sent = &results.SentDigest{Requests: int64(sent.Requests), Digest: sent.String()}
}

// fillClient records the connections of the load, and what it cost those who sent it.
func (e *engine) fillClient(m *measurement) {
	rec, client := e.rec, &e.rec.Client
	client.BusyShare = m.Tally.BusyShare
	for _, nanos := range m.Tally.CPUNanos {
		client.WorkerCPUSeconds = append(client.WorkerCPUSeconds, float64(nanos)/1e9)
	}
	client.NoPorts = m.Tally.NoPorts
	if e.ReconnectEvery > 0 || e.ConnectRamp > 0 {
		client.Connects = new(results.LatencyOf(m.Tally.Connects))
	}
	if m.Tally.Connections > 0 {
		client.Connections = new(m.Tally.Connections)
		client.Dropped = new(m.Tally.Dropped)
	}
	onDemand := e.Closed() || (e.Trace != nil && e.Trace.Options().Clients > 0)
	e.note(e.metrics.CheckConnections(m.Tally, onDemand, rec.Totals.Requests, e.errorTexts(rec.Totals.ErrorKinds)))
	if hint := e.proxyHint(rec.Totals.ErrorKinds); hint != "" {
		rec.Notify(proxyClosedConnections.New(hint))
	}
	e.fillUsage(rec, m.Before.Host, m.After.Host)
	if e.coordinator != nil {
		var cpuSeconds float64
		rec.Agents, cpuSeconds = e.coordinator.Agents()
		fillClientCPU(rec, cpuSeconds)
	}
}

// fillUsage records how much CPU time the machine and this process used between
// two readings. A plan that watches no noise, as on a simulated clock, ignores the machine.
func (e *engine) fillUsage(rec *results.Record, before, after machine.Usage) {
	if e.WatchNoise != nil {
		rec.Environment.StealShare = after.StealSince(before)
		if share, known := after.PressureSince(before); known {
			rec.Environment.PressureShare = share
		}
		rec.Environment.ThrottledSeconds = after.ThrottledSince(before).Seconds()
	}
	own := after.ProcessSince(before)
	fillClientCPU(rec, own.CPU.Seconds())
	rec.Client.RSSBytes = own.RSSBytes
	rec.Client.GCCycles = own.GCCycles
	rec.Client.GCPauseMaxUS = float64(own.GCPauseMax) / 1e3
}

// fillClientCPU records the CPU time of those who sent the load. The record must have
// its totals.
func fillClientCPU(rec *results.Record, seconds float64) {
	rec.Client.CPUSeconds = seconds
	if seconds > 0 {
		rec.Client.RequestsPerCPUSecond = float64(rec.Totals.Requests) / seconds
	}
}

// correctForSlices corrects the results of a measurement in interleaved slices. Rates are
// based on the measured part of each slice. The servers' CPU time is scaled to the share
// of requests that were measured.
func correctForSlices(rec *results.Record, m *measurement) {
	if disturbed := rec.Turns.DisturbedShare; disturbed != nil && m.Result.Undisturbed != nil {
		rec.Undisturbed = m.Result.Undisturbed
		rec.Undisturbed.Share = 1 - *disturbed
	}
	for i, before := range m.Before.Nodes[:min(len(m.Before.Nodes), len(m.After.Nodes))] {
		if before.ForkedSaves >= 0 {
			rec.Turns.Forks += max(0, m.After.Nodes[i].ForkedSaves-before.ForkedSaves)
		}
	}
	if t := &rec.Totals; rec.Turns.Count > 1 { // a single slice is an ordinary load, whose window the recorder knows
		t.Seconds = m.slices.Seconds
		t.WindowSeconds = t.Seconds
		t.Late = 0
		t.OpsPerSec = float64(t.Succeeded) / t.Seconds
		for i := range rec.Operations {
			op := &rec.Operations[i]
			op.OpsPerSec = float64(op.Requests-op.Errors) / t.Seconds
		}
	}
	for i := range rec.Nodes {
		if seconds := rec.Nodes[i].CPUSeconds; seconds != nil {
			*seconds *= rec.Turns.CountedShare
		}
	}
}

// fillOutcomes records what became of the events.
func (e *engine) fillOutcomes(o events.Outcomes) {
	e.rec.Events = o.Events
	e.rec.Migrations = o.Migrations
}

// fillSlots records how keys and requests were spread over the slots and the nodes.
func (e *engine) fillSlots(m *measurement) {
	rec := e.rec
	rec.Skew = e.metrics.Skew(&m.Measurement, rec.Nodes, rec.Replicas, e.keyspace(m))
	touched := append(e.timeline.Touched(), events.ObservedSlots(rec.Migrations...)...)
	if e.Mover != nil { // a balancer keeps its lock there, and sends its probes there
		touched = append(touched, admin.LockSlot())
	}
	for _, key := range e.locks.Keys() { // the run renews them besides its load
		touched = append(touched, slot.Of([]byte(key))%slot.Slot(e.target.Topology.Count()))
	}
	agreement, apart, notices := e.metrics.CompareAccounts(&m.Measurement, e.whyIncomparable(), touched)
	rec.Skew.Accounts = agreement
	if apart != nil {
		e.accounts().OpsApart = apart
	}
	e.note(notices)
	rec.BySlot = m.Result.BySlot
	rec.BySlot.Keys = m.keys
	rec.BySlot.Keeping = m.keySource
}

// accounts returns the record's Accounts, which it adds on first use.
func (e *engine) accounts() *results.Accounts {
	if e.rec.Accounts == nil {
		e.rec.Accounts = &results.Accounts{OpsApart: []results.SlotDifference{}}
	}
	return e.rec.Accounts
}

// fillOwners records who owns the slots at the end of the run.
func (e *engine) fillOwners(t *slot.Topology) {
	e.rec.Nodes = metrics.WithOwners(e.rec.Nodes, t)
	for i := range e.rec.Skew.HottestSlot {
		hot := &e.rec.Skew.HottestSlot[i]
		if hot.Slot >= int(t.Count()) {
			continue
		}
		if owner := t.Owner(slot.Slot(hot.Slot)); owner >= 0 {
			hot.Node = t.Nodes[owner].Addr()
		}
	}
}

// fillDeliveries records which messages the workload's receivers got.
func (e *engine) fillDeliveries(ctx context.Context) {
	if e.receivers == nil {
		return
	}
	// Its own limit, since counting the keys of all slots may have used up that of the statistics.
	ctx, cancel := cleanup.Within(ctx, await.Limit(ctx, targetstate.StatsTimeout))
	defer cancel()
	deliveries, notices := e.receivers.Deliveries(ctx, e.rec.Totals.RateSeconds())
	e.rec.Deliveries = append(e.rec.Deliveries, deliveries...)
	e.note(notices)
	if e.coordinator != nil && len(deliveries) > 0 {
		e.rec.Notify(deliveryClockOffset.Newf("agents sent the messages, and this machine received them: delivery latencies may be off by %.0f µs, "+
			"the error of the agents' clocks", e.coordinator.ClockErrorMicros()))
	}
}

// whyIncomparable explains why the servers' per-slot operation counts are bound
// to differ from the load generator's, or "" if they should agree.
func (e *engine) whyIncomparable() string {
	if e.Trace != nil {
		return "a trace's commands may have several keys"
	}
	if e.Workload.HasCommands() {
		return "commands may have several keys, or none"
	}
	if e.FillMisses {
		return "writes after misses are counted separately"
	}
	if e.Participant != nil {
		return "the beginnings of time slices are not counted"
	}
	if e.Reads != nil {
		return "replicas answered reads, and keep their own counts"
	}
	for _, op := range e.Workload.Ops() {
		switch {
		case op.Command == "PUBLISH" || op.Command == "SPUBLISH":
			return op.Name + " has no key by which the servers could assign it to a slot"
		case op.Keys > 1:
			return op.Name + " is a single request with several keys"
		case strings.HasPrefix(op.Command, "EVAL") || strings.HasPrefix(op.Command, "FCALL"):
			return op.Name + " is a script, and the servers count each of its calls"
		}
	}
	for _, r := range e.Workload.Receptions() {
		if r.Command == request.ReadGroup {
			return "the servers count what the consumers read and acknowledge too"
		}
	}
	if e.nodes.Disturbed() {
		return "a node was killed or failed over"
	}
	return ""
}

// fillNodeSettings adds the settings of each node that tells them, if they are wanted.
func (e *engine) fillNodeSettings(ctx context.Context) {
	cluster, can := e.Cluster.(targets.NodeSettings)
	if !e.SettingsByNode || !can {
		return
	}
	_ = fanout.Each(ctx, e.rec.Nodes[:e.rec.NodesAtStart()], fanout.NoTimeout, func(ctx context.Context, i int, _ results.Node) error {
		e.rec.Nodes[i].Settings, _ = cluster.SettingsOf(ctx, i) // without an answer, they stay unknown
		return nil
	})
}
