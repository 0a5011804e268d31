package engine

// A measurement begins in the state that its workload describes, whatever was sent before it.
// A preload alone does not give that state after another load, or in a cache that is too small
// for it. preflight/startingstate.go decides what a run may do about that.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/workloads"
)

// flushTimeout is how long a local node may take to free its keys, at about a million a second.
const flushTimeout = 10 * time.Minute

// reset removes the run's keys, and preloads them again.
func (g *generated) reset(ctx context.Context) error {
	if !g.statement.ChangesKeys() || len(g.rec.Notices.Of(keysNotReset)) > 0 {
		return nil
	}
	why := g.statement.WhyNoReset(ctx)
	if why == "" && g.statement.Shared && g.evictedSince(ctx, g.target.Before) {
		why = "another preload would evict more keys of others"
	}
	if why != "" {
		text := "the keys stay as the search for the peak left them, because " + why + "; --rate skips that search"
		if g.isSession {
			text = "each trial began with the keys that earlier ones left, because " + why
		}
		g.rec.Notify(keysNotReset.New(text))
		return nil
	}
	g.receivers.Close() // consumer groups go with their keys
	g.receivers = nil
	if err := g.empty(ctx); err != nil {
		return fmt.Errorf("reset the keys: %w", err)
	}
	emptied, _ := g.Cluster.Stats(ctx) // the preload reports a node that does not answer
	preload, err := g.writeKeys(ctx)
	if preload != nil && err == nil {
		err = g.warmCache(ctx, emptied)
	}
	if err != nil {
		return err
	}
	return g.listen(ctx)
}

// rateChangesKeys reports whether a preload for the present rate would leave a tenth more or fewer
// keys than the last one. The last steps of a search for the capacity are smaller than that.
func (e *engine) rateChangesKeys() bool {
	was, now := e.workload.KeysAtStart(e.preloadedRate), e.workload.KeysAtStart(e.steadyRate())
	return 10*min(was, now) < 9*max(was, now)
}

// empty removes the run's keys, and then forgets that they were written.
func (g *generated) empty(ctx context.Context) (err error) {
	if g.target.Attached() {
		err = g.removeKeysIn(ctx, progress.Resetting)
	} else { // its keys have no prefix, by which to find those of scripts and fills
		g.watch.Enter(progress.Resetting, 0, 0, nil)
		flushing := await.Patiently(ctx, flushTimeout)
		err = fanout.Each(flushing, g.target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, _ slot.Node) error {
			_, err := g.Cluster.Command(ctx, i, "FLUSHDB", "SYNC")
			if nodes.IsErrorReply(err) { // Dragonfly 1.31 takes no argument
				_, err = g.Cluster.Command(ctx, i, "FLUSHDB")
			}
			return err
		})
	}
	if err != nil {
		return err
	}
	g.beginRecords()
	g.sent = 0
	g.dealtSet = 0
	if g.coordinator != nil {
		return g.coordinator.ForgetWrites(ctx)
	}
	return nil
}

// warmCache sends the load with fills, if the preload has caused evictions since some statistics
// were read. The cache would otherwise hold the keys that came last, not those that are wanted.
func (g *generated) warmCache(ctx context.Context, before []targets.NodeStats) error {
	g.coldCache = ""
	if !g.evictedSince(ctx, before) {
		return nil
	}
	if g.statement.Shared {
		g.coldCache = "warming the cache would evict more keys of others; use an empty server, or fewer --keys"
	}
	requests := g.statement.CacheWarmupRequests()
	if requests == 0 {
		return nil
	}
	n := g.preloaders()
	spec := streamspec.Spec{First: g.newStreams(n), Streams: n, Rate: g.statement.PreloadPerSec(), Arrival: workloads.Constant}
	load := g.loadOf(spec, n, g.preloadDepth(0, n))
	load.Requests = requests
	load.Fills = true
	load.Refill = g.refill()
	_, err := g.unmeasured(ctx, progress.WarmingCache, requests, load)
	unfilled := func(op workloads.Operation) bool { return !op.Write && op.Weight > 0 && op.Command != "GET" }
	if w := g.workload; w.HasCommands() || w.Spec().Checked || slices.ContainsFunc(w.Ops(), unfilled) {
		g.coldCache = "only the load's own writes bring these keys back; a longer --warmup sends more of them"
	}
	return err
}

// evictedSince reports whether a node is known to have evicted keys since some statistics were read.
func (e *engine) evictedSince(ctx context.Context, before []targets.NodeStats) (evicted bool) {
	target := e.target
	target.Before = before
	now, _ := e.Cluster.Stats(ctx) // holds the nodes that answer
	target.Evictions(now, func(targets.NodeStats, int64) { evicted = true })
	return evicted
}
