package engine

// A measurement begins in the state that its workload describes, whatever was sent before it.
// A preload alone does not give that state after another load, or in a cache that is too small
// for it. preflight/startingstate.go decides what a run may do about that.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
	"slotbench/workloads"
)

// flushTimeout is how long a local node may take to free its keys, at about a million a second.
const flushTimeout = 10 * time.Minute

// errFlushRefused means that all keys are still there, as with a renamed FLUSHDB.
var errFlushRefused = errors.New("the servers refuse FLUSHDB")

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
		g.noteNoReset(why)
		return nil
	}
	g.receivers.Close() // consumer groups go with their keys
	g.receivers = nil
	switch err := g.empty(ctx); {
	case errors.Is(err, errFlushRefused):
		g.noteNoReset(err.Error())
		return g.listen(ctx)
	case err != nil:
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

// noteNoReset warns that the run goes on with the keys that it has.
func (g *generated) noteNoReset(why string) {
	text := "the keys stay as the search for the peak left them, because " + why + "; --rate skips that search"
	if g.isSession {
		text = "each trial began with the keys that earlier ones left, because " + why
	}
	g.rec.Notify(keysNotReset.New(text))
}

// trialNeedsReset reports whether the keys are unfit for a trial at the present rate. The workload
// tells whether some have expired: a server counts them late, and together with those of others.
//
// A large keyspace is not written again for a small change. So the loads must have sent as many
// requests as there are keys, unless the rate decides how many of them are alive.
func (e *engine) trialNeedsReset() bool {
	hasPreloaded := !e.preloadBegan.IsZero()
	if hasPreloaded && e.workload.StillPreloaded(e.preloadedRate, e.steadyRate(), time.Since(e.preloadBegan)) {
		return false
	}
	return e.sent >= e.workload.Keys() || e.rateChangesKeys()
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
		err = g.flush(ctx)
	}
	if err != nil {
		return err
	}
	g.beginRecords()
	g.sent = 0
	g.sentFor = 0
	g.warmedBy = 0
	g.dealtSet = 0
	if g.coordinator != nil {
		return g.coordinator.ForgetWrites(ctx)
	}
	return nil
}

// flush empties the local servers. It returns errFlushRefused if each of them has refused.
func (g *generated) flush(ctx context.Context) error {
	g.watch.Enter(progress.Resetting, 0, 0, nil)
	all := g.target.Topology.Nodes
	var refusals atomic.Int64
	flushing := await.Patiently(ctx, flushTimeout)
	err := fanout.Each(flushing, all, fanout.NoTimeout, func(ctx context.Context, i int, _ slot.Node) error {
		_, err := g.Cluster.Command(ctx, i, "FLUSHDB", "SYNC")
		if nodes.IsErrorReply(err) { // Dragonfly 1.31 takes no argument
			_, err = g.Cluster.Command(ctx, i, "FLUSHDB")
		}
		if nodes.IsErrorReply(err) {
			refusals.Add(1)
		}
		return err
	})
	if refusals.Load() == int64(len(all)) {
		return errFlushRefused
	}
	return err
}

// warmCache sends the load with fills, if the preload has caused evictions since some statistics
// were read. The cache would otherwise hold the keys that came last, not those that are wanted.
func (g *generated) warmCache(ctx context.Context, before []serverinfo.Stats) error {
	g.cacheDoubt = nil
	if !g.evictedSince(ctx, before) {
		return nil
	}
	requests := g.statement.CacheWarmupRequests()
	switch {
	case g.statement.Shared:
		g.markCold("warming the cache would evict more keys of others; use an empty server, or fewer --keys")
		return nil
	case requests == 0:
		g.cacheDoubt = new(cacheNotWarmed.New("the preload caused evictions, and no warm-up followed: the cache holds the last keys, not the popular ones"))
		return nil
	}
	n := g.preloaders()
	spec := streamspec.Spec{First: g.newStreams(n), Streams: n, Rate: g.statement.CacheWarmupPerSec(g.preloadedRate), Arrival: workloads.Constant}
	alive := g.workload.KeysAtStart(g.preloadedRate)
	if alive < g.workload.Preloaded() {
		spec.Warming = &streamspec.Warming{SteadyRate: g.preloadedRate, Requests: requests}
	}
	load := g.loadOf(spec, n, g.preloadDepth(0, n))
	load.Requests = requests
	load.Fills = true
	load.Refill = g.refill(spec.Warming)
	began := time.Now()
	_, err := g.unmeasured(ctx, progress.WarmingCache, requests, load)
	if g.FillMisses {
		g.warmedBy = requests
	}
	switch w := g.workload; {
	case w.HasCommands() || w.Spec().Checked || slices.ContainsFunc(w.Ops(), isUnfilledRead):
		g.markCold("only the load's own writes bring these keys back; a longer --warmup sends more of them")
	case spec.Warming != nil && slices.ContainsFunc(g.target.Before, evictsByTTL):
		g.markCold("volatile-ttl has kept the keys with the longest TTLs, not the popular ones; give a longer --warmup")
	case spec.Warming != nil && 10*g.expiredByWarming(time.Since(began)) > alive:
		g.markCold("many keys expired while the cache was warmed; give a --warmup of one TTL")
	case !g.FillMisses && slices.ContainsFunc(w.Ops(), isLoadWrite):
		g.cacheDoubt = new(cacheUnsettled.New("the hit ratio of a full cache keeps rising while only the load's writes bring keys in; " +
			"if your application writes a key after a miss, add --fill-misses"))
	}
	return err
}

// markCold notes why the cache could not be warmed.
func (g *generated) markCold(why string) {
	g.cacheDoubt = new(cacheCold.New("the hit ratio is that of a cold cache: the preload caused evictions, and " + why))
}

func evictsByTTL(node serverinfo.Stats) bool { return node.Policy == "volatile-ttl" }

func isLoadWrite(op workloads.Operation) bool { return op.Write && op.Weight > 0 }

// isUnfilledRead reports whether an operation reads keys, and no fill follows its misses.
func isUnfilledRead(op workloads.Operation) bool {
	reads := !op.Write || op.Command == "GETEX"
	return reads && op.Weight > 0 && op.Command != "GET"
}

// expiredByWarming estimates how many keys the measurement lacks because the warm-up of the cache took
// some time. That asks for each key three times, so it leaves them older by about a third of that time.
func (g *generated) expiredByWarming(took time.Duration) int64 {
	anyway := g.workload.KeysExpiring(g.preloadedRate, 0, g.Warmup)
	return g.workload.KeysExpiring(g.preloadedRate, 0, g.Warmup+took/3) - anyway
}

// evictedSince reports whether a node is known to have evicted keys since some statistics were read.
func (e *engine) evictedSince(ctx context.Context, before []serverinfo.Stats) (evicted bool) {
	target := e.target
	target.Before = before
	now, _ := e.Cluster.Stats(ctx) // holds the nodes that answer
	target.Evictions(now, func(serverinfo.Stats, int64) { evicted = true })
	return evicted
}
