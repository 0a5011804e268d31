package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/targets"
	"slotbench/workloads"
)

// The number of connections in the preload, and of requests in flight on each.
// There are enough requests to keep a server busy, but few enough connections
// to open them all at once.
const (
	PreloadConnections = 16
	preloadPipeline    = 32
)

// Where a preload has no limit and disturbs nobody, it sends small requests in larger
// batches, which saves system calls on both sides.
const (
	preloadBatchBytes  = 32 << 10
	maxPreloadPipeline = 256
	// flightParts divides the keys into as many as may be in flight. A request then waits for the default
	// timeout only on a server so slow that the preload would take over eight minutes.
	flightParts = 100
)

// deepestPreload returns the pipeline that each of some streams may have for the sake of speed, or 0.
func (e *engine) deepestPreload(keys, streams int) int {
	if e.target.Shared() || e.statement.PreloadPerSec() > 0 || hasMaxMemory(e.target) || e.Timeout < DefaultTimeout {
		return 0
	}
	return min(keys/flightParts/max(1, streams), maxPreloadPipeline)
}

// preloaders returns the number of streams in the preload.
func (e *engine) preloaders() int {
	return int(min(int64(preloadersOn(e.target, e.shape.connections)), e.workload.Keys()))
}

// preloadersOn returns the most connections that the preload opens. The keys may fill an
// empty target up to its maxmemory, which counts the buffers of clients too. So the
// preload then has no more connections than the load.
func preloadersOn(target targetstate.Target, loadConnections int) int {
	if hasMaxMemory(target) && !target.Shared() {
		return min(PreloadConnections, loadConnections)
	}
	return PreloadConnections
}

func hasMaxMemory(target targetstate.Target) bool {
	return slices.ContainsFunc(target.Before, func(node serverinfo.Stats) bool { return node.LimitBytes > 0 })
}

// steadyRate returns the rate whose steady state the preload creates, or 0 if it is unknown.
func (e *engine) steadyRate() float64 {
	if len(e.Phases) == 0 {
		return e.shape.expectedRate()
	}
	first, err := e.measuredPhases()[0].Profile(e.capacity())
	if err != nil {
		return 0
	}
	return first.MeanPerSec()
}

// preload writes every key once, counts the keys on the nodes, and warms a full cache.
func (g *generated) preload(ctx context.Context) (err error) {
	if g.workload.Spec().StartEmpty || g.SkipsPreload() {
		return nil
	}
	if g.Dataset != nil {
		g.adoptPreload(g.Dataset)
		return nil
	}
	if g.rec.Preload, err = g.writeKeys(ctx); g.rec.Preload == nil || err != nil || ctx.Err() != nil {
		return err
	}
	if err := g.countPreloaded(ctx); err != nil {
		return err
	}
	return g.warmCache(ctx, g.target.Before)
}

// writeKeys sends the preload. It returns nil if there is none.
func (g *generated) writeKeys(ctx context.Context) (*results.Phase, error) {
	if g.workload.HasCommands() || g.workload.Spec().StartEmpty {
		return g.preloadStages(ctx)
	}
	parts := streamspec.Spec{Preload: true, Streams: g.preloaders(), Rate: g.statement.PreloadPerSec(), Arrival: workloads.Constant}
	g.preloadBegan = time.Now()
	g.preloadedRate = g.steadyRate()
	parts.SteadyRate = g.preloadedRate
	if g.ledger != nil { // it makes these writes again instead of storing them
		g.ledger.Preloaded(g.preloadBegan, func() request.Source { return g.workload.PreloadFor(parts.SteadyRate, 0, 1) })
	}
	return g.sendPreload(ctx, parts, g.workload.Preloaded())
}

// countPreloaded compares the keys on the nodes with those of the workload's families.
func (g *generated) countPreloaded(ctx context.Context) error {
	if g.workload.HasCommands() {
		return nil
	}
	notices, err := g.metrics.CountPreloaded(ctx, g.locks.Keys())
	if err != nil {
		return err
	}
	g.note(notices)
	placed, notices := g.metrics.CheckPlaced(ctx, g.locks.Keys())
	if placed != nil {
		g.accounts().Keys = placed
	}
	g.note(notices)
	return nil
}

// sendPreload sends a preload, or one of its stages. Every request must succeed,
// except in a verbatim workload: its original goes on, and the verdict names the errors.
func (g *generated) sendPreload(ctx context.Context, parts streamspec.Spec, total int64) (*results.Phase, error) {
	load := g.loadOf(parts, parts.Streams, g.preloadDepth(parts.Stage, parts.Streams))
	load.Fills = true
	phase, err := g.unmeasured(ctx, progress.Preloading, total, load)
	if err == nil && ctx.Err() != nil {
		dropAbandoned(phase)
	}
	if err == nil && ctx.Err() == nil && phase.Errors > 0 && (!g.workload.Verbatim() || phase.Errors == phase.Requests) {
		err = fmt.Errorf("preload: %d of %d writes failed (%s)%s",
			phase.Errors, phase.Requests, assess.ErrorKinds(phase.ErrorKinds), g.errorTexts(phase.ErrorKinds))
	}
	return phase, err
}

// dropAbandoned takes from a phase the requests that the end of the run has left without a reply.
func dropAbandoned(phase *results.Phase) {
	for _, kind := range []string{request.CutOff.String(), request.Unsent.String()} {
		phase.Requests -= phase.ErrorKinds[kind]
		phase.Errors -= phase.ErrorKinds[kind]
		delete(phase.ErrorKinds, kind)
	}
}

// preloadStages sends the preload of a workload with commands, and returns the
// sum of its stages.
func (g *generated) preloadStages(ctx context.Context) (sum *results.Phase, _ error) {
	for i, stage := range g.workload.PreloadStages() {
		phase, err := g.sendStage(ctx, i, stage)
		if phase != nil {
			if before := sum; before != nil {
				phase.Requests += before.Requests
				phase.Errors += before.Errors
				for kind, n := range before.ErrorKinds {
					phase.ErrorKinds[kind] += n
				}
				phase.Seconds += before.Seconds
				phase.BusyShare = max(phase.BusyShare, before.BusyShare)
			}
			phase.OpsPerSec = float64(phase.Requests-phase.Errors) / max(phase.Seconds, 1e-9)
			sum = phase
		}
		if err != nil || ctx.Err() != nil {
			return sum, err
		}
	}
	return sum, nil
}

func (g *generated) sendStage(ctx context.Context, i int, stage workloads.PreloadStage) (*results.Phase, error) {
	slowly := g.statement.Memory.PreloadsSlowly(i)
	if !stage.Once && !slowly {
		parts := streamspec.Spec{Preload: true, Stage: i, Streams: int(min(stage.Parts, PreloadConnections))}
		parts.Rate = g.statement.PreloadPerSec()
		parts.Arrival = workloads.Constant
		return g.sendPreload(ctx, parts, stage.Requests)
	}
	if g.cleansUp() {
		g.changes.LogKeys(ctx)
	}
	if g.ledger != nil {
		g.ledger.UnknownStart = true // it does not see these requests
	}
	g.watch.Enter(progress.Preloading, 0, 0, nil)
	began := time.Now()
	gauge := g.statement.Memory.NewGauge()
	admit := func() error {
		if err := g.statement.Throttle.Wait(ctx); err != nil || !slowly {
			return err
		}
		return gauge.Admit(ctx)
	}
	if err := sendInOrder(ctx, g.Cluster.Access(), g.target.Topology, g.workload.Stage(i, 0, 1), admit); err != nil {
		return nil, fmt.Errorf("preload: %w", err)
	}
	return &results.Phase{Requests: stage.Requests, Seconds: time.Since(began).Seconds(), ErrorKinds: map[string]int64{}}, nil
}

// keptHint returns how to measure on keys that an earlier run has left, or "" if
// there seem to be none.
func (e *engine) keptHint(ctx context.Context) string {
	if e.Reuse || e.Dataset != nil || e.GivenPrefix || !e.traffic.traits().recomputable || !e.target.Attached() || e.target.Others.AtLeast == 0 {
		return ""
	}
	prefix := preflight.KeptPrefix(ctx, e.Cluster)
	if prefix == "" {
		return ""
	}
	return "the system holds keys of an earlier run; to measure on those, add --reuse --key-prefix " + shell.Word(prefix)
}

// sendInOrder sends the requests of a source in order, each after the answer to the
// one before, and after admit has returned nil. It may take long, as a script that
// fills the server does.
func sendInOrder(ctx context.Context, access targets.Access, t *slot.Topology, source request.Source, admit func() error) error {
	sender := preflight.NewSender(ctx, access, t, redisclient.NoTimeout)
	defer sender.Close()
	var r request.Request
	for source.Next(&r) {
		if err := admit(); err != nil {
			return err
		}
		if _, err := sender.Send(ctx, &r); err != nil {
			return err
		}
	}
	return nil
}
