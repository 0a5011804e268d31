package engine

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/app/engine/distributed"
	"slotbench/internal/app/engine/events"
	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
)

// measurement holds the results of the measured part of a run.
type measurement struct {
	metrics.Measurement
	recorder  *results.Recorder
	clients   *results.ClientRecorder // nil without ByClient
	runner    *events.Runner
	sample    *workloads.RequestSample
	noise     *machine.Watch      // finds disturbances on this machine; nil: not watched
	causes    *diagnosis.Watch    // nil: slow requests are not explained
	library   *libraryUse         // nil: the load was not sent through a client library
	keys      []int64             // number of keys in each slot at the end; nil: unknown
	keySource string              // where the counts in keys came from
	slices    *interleave.Summary // nil: the load was not sent in interleaved slices
	digest    *sinks.Digest
	hooks     distributed.Hooks // for the next load
	ramp      time.Duration     // over which the clients of the next load begin
	traceErr  error             // set if the trace could not be read to its end
}

// measure sends the measured load while the events take place, and fills the
// record.
func (e *engine) measure(ctx context.Context) error {
	m := &measurement{ramp: e.ConnectRamp}
	e.note(e.receivers.Reset(ctx))
	var err error
	var sampled request.Sink
	if e.Trace == nil && !e.Workload.HasCommands() { // only families are a plan to compare with
		m.sample = e.Workload.NewRequestSample(e.driver.Workers(), results.DefaultTagsOneIn)
		sampled = m.sample
	}
	e.connect(ctx, e.Connections) // or a client's first request would include the TLS handshake and the login
	m.Standby = e.target.Standby(ctx)
	m.noise = e.watchNoise(m.Standby)
	defer m.noise.End()
	m.recorder = results.NewRecorder(e.recorderOptions(sampled, e.moments(m.noise)))
	load := e.load(0)
	load.Began = m.startNoiseClock(0)
	e.limit(&load)
	if m.runner, err = events.NewRunner(e.nodes, e.eventSetup(m.recorder)); err != nil {
		return err
	}
	defer m.runner.Close()
	if err := m.Before.ReadSlots(ctx, e.target); err != nil {
		return fmt.Errorf("before the measurement: %w", err)
	}
	m.causes = e.watchCauses(ctx)
	defer m.causes.Close()
	intervals := e.logIntervals(m)
	defer func() { e.note(intervals.finish(max(m.Tally.End, m.Tally.DrainEnd))) }()
	runtime.GC() // collect the garbage of the preparations now, not during the load
	m.Before.Overhead = e.overhead(m)
	if err := m.Before.ReadNodes(ctx, e.target); err != nil {
		return fmt.Errorf("before the measurement: %w", err)
	}
	m.Before.Host = machine.ReadUsage() // read after querying the nodes, so that the queries' cost is excluded
	noteQuotas := e.watchQuotas(inMeasurement, append([]string{"throughput"}, notice.Latency...)...)
	e.beginMeasurement(ctx, m, load)
	replication := e.target.WatchReplication(ctx, m.Before.Nodes)
	memory := e.watchMemory(ctx, m, intervals)
	m.library = e.watchLibrary()
	m.digest = sinks.NewDigest(e.driver.Workers(), !e.Closed())
	observers := m.runner.Sinks()
	if m.library != nil {
		observers = append(observers, m.library.stages)
	}
	if e.ByClient {
		m.clients = results.NewClientRecorder(e.driver.Workers(), e.Connections, e.opNames())
		observers = append(observers, m.clients)
	}
	if e.ledger != nil {
		e.ledgerOrigin = e.ledger.Last() + 1
	}
	m.Tally, err = e.sendMeasured(ctx, m, load, observers)
	m.After.Host = machine.ReadUsage()
	m.noise.End()
	m.library.end()
	e.rec.Replication = replication()
	e.rec.Memory = memory()
	m.runner.Finish()
	m.causes.Finish(ctx)
	e.receivers.Await(ctx)
	if err != nil {
		return fmt.Errorf("measurement: %w", err)
	}
	noteQuotas()
	e.closeMeasurement(ctx, m)
	if e.UntilEvents {
		e.rec.Config.DurationSeconds = float64(m.Tally.End-m.Tally.Origin) / 1e9
	}
	switch {
	case m.Tally.TargetGone:
		return fmt.Errorf("the target is gone: %s%s", m.Tally.Aborted, e.outageHint())
	case m.traceErr != nil:
		return m.traceErr
	case m.AfterErr != nil && !e.nodes.AnyDown():
		return fmt.Errorf("after the measurement: %w", m.AfterErr)
	}
	return e.lostAgents()
}

// beginMeasurement announces the measurement, and starts the events when the load begins.
func (e *engine) beginMeasurement(ctx context.Context, m *measurement, load request.Load) {
	planned := e.Duration
	if e.UntilEvents {
		planned = 0 // the duration is only a limit
		m.hooks.Over = new(atomic.Bool)
		streamspec.MakeEndable(load.Streams, m.hooks.Over)
	}
	e.watch.Enter(progress.Measuring, planned, e.Requests, progress.LiveOf(m.recorder, e.rate))
	m.hooks.Began = func(origin time.Time) {
		m.runner.Start(ctx, origin)
		if e.UntilEvents {
			m.runner.EndWithEvents(ctx, m.hooks.Over)
		}
		e.rec.Measured = origin
		m.hooks.Began = nil // later phases continue the measurement
	}
	if e.coordinator == nil { // with agents, the load begins when they have agreed on a start
		m.hooks.Began(time.Now())
	}
}

// connect opens the connections of the next load, unless the run measures how clients connect.
func (e *engine) connect(ctx context.Context, connections int) {
	if e.ReconnectEvery > 0 || e.ConnectRamp > 0 || (e.Trace != nil && e.Trace.Options().Clients > 0) {
		return
	}
	switch driver := e.driver.(type) {
	case threadsConnector:
		driver.ConnectThreads(ctx, connections, e.loadThreads)
	case targets.Connector:
		driver.Connect(ctx, connections)
	}
}

// threadsConnector is a targets.Connector whose connections belong to threads.
type threadsConnector interface {
	ConnectThreads(ctx context.Context, connections, threads int)
}

// outageHint returns the advice for a run that has given up on its target.
func (e *engine) outageHint() string {
	if !e.target.Attached() {
		return ""
	}
	return "; --outage-limit sets how long a run waits"
}

// sendPart sends one of the loads of a measurement. Only the first has the ramp of
// connections.
func (e *engine) sendPart(ctx context.Context, m *measurement, load request.Load, sink request.Sink) (request.Tally, error) {
	load.Churn.RampNanos = int64(m.ramp)
	m.ramp = 0
	sink = sinks.Join(m.digest, m.watched(&load, sink)) // the given sink comes last, since it may change the timestamps
	return e.sendWith(ctx, load, sink, m.hooks)
}

// eventSetup returns what the events need of the measurement.
func (e *engine) eventSetup(recorder *results.Recorder) events.Setup {
	setup := events.Setup{
		Recorder: recorder, Workers: e.driver.Workers(), Requests: e.Requests, Rate: e.rate, Witness: e.watchesClients(),
		Changes: e.changes, Locks: e.locks, Tell: e.Tell, Mover: e.Mover, Observe: e.observesMigrations(),
		ProbeInterval: e.PauseProbe, Prefix: e.Prefix, Seed: e.Seed,
	}
	if e.PauseProbe != NoPauseProbes {
		setup.NewProbeDriver = func() (request.Driver, error) {
			driver, err := e.NewDriver(e.target.Topology, RolePause)
			if err != nil {
				return nil, fmt.Errorf("driver %s of the pause probe: %w", e.Plan.Driver, err)
			}
			return driver, nil
		}
	}
	return setup
}

// watchesClients reports whether slots may go out of service during the run.
// The run then watches its own requests for outages.
func (e *engine) watchesClients() bool {
	if e.Participant != nil {
		return false // in a comparison, a system gets no requests between its slices
	}
	return e.timeline.Len() > 0 || e.target.Attached() || e.target.About.Can.Failover
}

// closeMeasurement reads the nodes' statistics after the load and fills the
// record. If a node is down, its values stay unknown.
func (e *engine) closeMeasurement(ctx context.Context, m *measurement) {
	asking, cancel := cleanup.Within(ctx, await.Limit(ctx, targetstate.StatsTimeout))
	defer cancel()
	// Read the topology first. That makes newly promoted nodes known, so that
	// the statistics include them.
	if topology, err := e.Cluster.Topology(asking); err == nil {
		e.rec.Nodes = metrics.WithJoined(e.rec.Nodes, topology)
		m.Topology = topology
	}
	m.After.Overhead = e.overhead(m)
	if m.AfterErr = m.After.ReadNodes(asking, e.target); m.AfterErr == nil {
		m.AfterErr = m.After.ReadSlots(asking, e.target)
	}
	if m.AfterErr != nil {
		e.nodes.ExcuseEmptied()
	}
	if m.AfterErr != nil && !e.nodes.AnyDown() { // a node that is down can't answer
		e.rec.Notify(finalStatsMissing.Newf("after the measurement: %v", m.AfterErr))
	}
	mayCount := !e.Workload.Verbatim() && e.statement.PerSec == 0 // counting takes a command for each slot
	if m.AfterErr == nil && (m.After.Slots != nil || mayCount) {
		m.keys, m.keySource = e.metrics.KeysBySlot(asking, m.After.Slots)
	}
	m.Unloaded = e.unloaded
	m.DriverNodes = e.driverNodes()
	m.Result = m.recorder.Result(m.Tally, e.rate)
	e.nameOps(m.Result.Operations)
	e.fill(m)
	e.fillNodeSettings(asking)
	e.checkCounters(asking, m)
	e.fillImitation(m)
	e.note(e.metrics.Switches(e.rec.Measured, time.Now()))
	e.fillDeliveries(ctx)
}

// recorderOptions describes a recorder for one phase. It passes a sample of the
// requests to the given sink. If not nil, disturbances reports
// when this machine was disturbed.
func (e *engine) recorderOptions(sampled request.Sink, disturbances results.Moments) results.RecorderOptions {
	names, workers := e.opNames(), e.driver.Workers()
	if e.coordinator != nil {
		workers = 1 // a single worker adds up the reports of all agents
	}
	return results.RecorderOptions{
		Workers:       workers,
		Ops:           names,
		Nodes:         len(e.target.Topology.Nodes),
		Slots:         e.target.Topology.Count(),
		Interval:      e.Interval,
		Windows:       e.timeline.Len(),
		Closed:        e.Closed(),
		HideRedirects: e.HidesRedirects,
		Sampled:       sampled,
		Moments:       disturbances,
		Fills:         e.FillMisses,
	}
}
