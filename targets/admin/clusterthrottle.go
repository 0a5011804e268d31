package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// BalanceLimits bounds the impact of slot moves on a cluster. A zero field sets
// no limit.
type BalanceLimits struct {
	BytesPerSecond float64
	// Share is the fraction of each node's time that slots may take while they move key by key.
	Share float64
	// Latency is the highest permitted p99 latency of small requests. If it
	// is 0, LatencyFactor sets the limit as a multiple of the p99 before
	// the first move.
	Latency       time.Duration
	LatencyFactor float64
	LagBytes      int64 // how far a replica of the source or destination may lag, in bytes
	// Free is the fraction of the destination's maxmemory that must stay free.
	Free float64
	// AnyRoom lets slots move to a node whose room is unknown.
	AnyRoom bool
}

// Room returns the number of bytes that may still move to a node.
func (l BalanceLimits) Room(n serverinfo.Stats) known.Value[float64] {
	if l.AnyRoom {
		return known.Is(memoryfit.Of(n).AtMost(l.Free))
	}
	return memoryfit.Of(n).Safe(l.Free)
}

// Durations of measurements and pauses.
const (
	baselineTime          = 2 * time.Second // how long the latency is measured before anything moves
	nodeCheckEvery        = time.Second
	obstacleTimeout       = time.Minute // longest pause of a move; then the move fails, and is completed or undone
	shortestReportedPause = time.Second
)

// clusterThrottle slows a balancer's moves to keep them within BalanceLimits.
// Three goroutines send probes: one to the source of the moving slot, one to
// its destination, and one to all nodes in turn, for a key in a slot that does
// not move.
type clusterThrottle struct {
	limits BalanceLimits
	nodes  *nodes.Nodes
	keep   func(*MoveLine) error
	say    func(string)
	before float64 // p99 of the latency before anything moved, in milliseconds
	stop   context.CancelFunc
	group  sync.WaitGroup

	// admit and pace hold these, so that a pause of several sources is reported once.
	admitting, pacing sync.Mutex
	unchecked         int64 // bytes that pace has let move since it last checked the nodes

	checking sync.Mutex // held in checkNodes, so that no older result replaces a newer one

	unknownLag sync.Once // tells the user that a lag is unknown

	mu        sync.Mutex
	throttle  *Throttle
	from, to  int // indexes of the nodes between which slots move; -1: nothing moves
	moving    slot.Slot
	sources   []int     // of the current step
	mayEvict  bool      // as in the current step
	full      string    // why the destination can take no more; "" if it can
	lag       string    // names a replica that is too far behind; "" if none is
	sinceLag  int64     // bytes that have moved since then
	latencies Latencies // since the last call of drain
}

// startClusterThrottle measures the cluster's latency before anything moves, and
// then starts checking the nodes periodically.
func startClusterThrottle(ctx context.Context, n *nodes.Nodes, l BalanceLimits, keep func(*MoveLine) error, say func(string)) (*clusterThrottle, error) {
	b := &clusterThrottle{limits: l, nodes: n, keep: keep, say: say, from: -1, to: -1, throttle: NewThrottle(ThrottleLimits{}, nil, time.Now())}
	watching, stop := context.WithCancel(context.WithoutCancel(ctx))
	b.stop = stop
	tags := nodes.SlotTags()
	for lane := range 3 {
		next := func(number int) Probe {
			node, s := b.nextTarget(lane, number)
			return Probe{Node: node, Key: fmt.Sprintf("slotbench:{%s}:probe", tags[s]), Every: ProbeEvery}
		}
		b.group.Go(func() { SendProbes(watching, n, next, b.probed) })
	}
	if l.Latency > 0 || l.LatencyFactor > 0 { // only these limits need the latency before the first move
		if err := await.Pause(ctx, baselineTime); err != nil {
			b.end()
			return nil, err
		}
	}
	baseline := b.drain()
	b.before = moveLatency(&baseline).P99Millis
	b.mu.Lock()
	b.throttle = NewThrottle(ThrottleLimits{BytesPerSecond: l.BytesPerSecond, Latency: l.Latency, Factor: l.LatencyFactor}, baseline.kept, time.Now())
	limit := b.throttle.Limit()
	b.mu.Unlock()
	if limit > 0 {
		say(fmt.Sprintf("99 %% of small requests take at most %s now; slots move more slowly when that rises above %s", human.Millis(b.before), human.Seconds(limit.Seconds())))
	}
	b.group.Go(func() { b.watch(watching) })
	return b, nil
}

// probed records the latency of a probe.
func (b *clusterThrottle) probed(at time.Time, took time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.throttle.Probe(at, took)
	b.latencies.Add(took)
}

// watch checks the nodes of the current step every nodeCheckEvery.
func (b *clusterThrottle) watch(ctx context.Context) {
	for await.Pause(ctx, nodeCheckEvery) == nil {
		b.checkNodes(ctx)
	}
}

// checkNodes pauses or resumes the moves, by the state of the current step's nodes.
func (b *clusterThrottle) checkNodes(ctx context.Context) {
	b.checking.Lock()
	defer b.checking.Unlock()
	b.mu.Lock()
	sources, to, mayEvict := b.sources, b.to, b.mayEvict
	b.mu.Unlock()
	if to < 0 {
		return
	}
	lag := b.whyLagging(ctx, append([]int{to}, sources...))
	full := b.whyFull(ctx, to, mayEvict)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.full = full
	if b.lag = lag; lag == "" {
		b.sinceLag = 0
	}
	b.throttle.Obstruct(cmp.Or(lag, full))
}

// whyLagging names a replica of some nodes that is too far behind, or returns "".
func (b *clusterThrottle) whyLagging(ctx context.Context, primaries []int) string {
	for _, i := range primaries {
		if b.limits.LagBytes == 0 {
			break
		}
		addr, _ := b.nodes.Addr(i)
		lags, err := b.nodes.ReplicaLags(ctx, i).Get()
		if err != nil && ctx.Err() == nil { // a lag loses no key by itself, so the moves go on
			b.unknownLag.Do(func() { b.say(fmt.Sprintf("the lag of the replicas of %s is not watched: %v", addr, err)) })
		}
		if behind := slices.Max(append(lags, 0)); behind > b.limits.LagBytes {
			return fmt.Sprintf("a replica of %s is %s behind", addr, human.Bytes(behind))
		}
	}
	return ""
}

// whyFull says why a node can take no keys now, or returns "". It ignores a node that does
// not answer, since the migration itself will then fail.
func (b *clusterThrottle) whyFull(ctx context.Context, to int, mayEvict bool) string {
	if mayEvict {
		return ""
	}
	stats, err := b.nodes.InfoStats(ctx, to)
	if err != nil && !nodes.IsErrorReply(err) {
		return ""
	}
	if err != nil {
		return err.Error()
	}
	switch left, err := b.limits.Room(stats).Get(); {
	case err != nil:
		return err.Error()
	case left < 0:
		return fmt.Sprintf("the memory of %s is full", stats.Addr)
	}
	return ""
}

// watchStep sets the step whose nodes are checked.
func (b *clusterThrottle) watchStep(s *Step) {
	b.follow(s.Moves[0])
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sources = s.sources()
	b.mayEvict = s.MayEvict
}

// follow sets the slot that moves next, and its two nodes.
func (b *clusterThrottle) follow(m targets.Move) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.from, b.to, b.moving = m.From, m.To, m.Slot
}

// admit waits until every limit lets slots with the given number of bytes begin to move.
func (b *clusterThrottle) admit(ctx context.Context, bytes int64) error {
	b.admitting.Lock()
	defer b.admitting.Unlock()
	return b.await(ctx, func() (time.Duration, string) { return b.throttle.Next(time.Now(), bytes) })
}

// groupsBytes is enough for the open groups of small slots to end, however low the limit on lag.
const groupsBytes = 4 << 20

// pace waits until the given number of bytes of an open slot may move. Commands fail in such
// a slot, so only the rate that follows from the user's limits, or a threat to the data, holds it
// up: a lack of room, or a replica that would lack twice as much as the limit allows.
func (b *clusterThrottle) pace(ctx context.Context, bytes int64) error {
	b.pacing.Lock()
	defer b.pacing.Unlock()
	allowed := max(b.limits.LagBytes, groupsBytes)
	if b.unchecked += bytes; b.limits.LagBytes > 0 && b.unchecked > allowed { // far more may move between two periodic checks
		b.unchecked = 0
		b.checkNodes(ctx)
	}
	return b.await(ctx, func() (time.Duration, string) {
		if b.full != "" {
			return obstacleWait, b.full
		}
		if b.lag != "" && b.sinceLag > allowed {
			return obstacleWait, b.lag
		}
		wait := b.throttle.nextAtRate(time.Now(), bytes)
		if wait == 0 && b.lag != "" {
			b.sinceLag += bytes
		}
		return wait, ""
	})
}

// await waits until next, which it calls under b.mu, returns no wait. It returns an error if
// that takes longer than obstacleTimeout.
func (b *clusterThrottle) await(ctx context.Context, next func() (wait time.Duration, why string)) error {
	waited, reason := time.Duration(0), ""
	for {
		b.mu.Lock()
		wait, why := next()
		b.mu.Unlock()
		if wait == 0 {
			break
		}
		if why != "" {
			waited, reason = waited+wait, why
		}
		if waited > obstacleTimeout {
			return fmt.Errorf("slots could not move for %s: %s", human.Seconds(waited.Seconds()), reason)
		}
		if err := await.Pause(ctx, wait); err != nil {
			return err
		}
	}
	if waited < shortestReportedPause {
		return nil
	}
	b.say(fmt.Sprintf("paused for %s: %s", human.Seconds(waited.Seconds()), reason))
	return b.keep(&MoveLine{Event: EventPaused, Time: stamp(time.Now()), Why: reason, Seconds: waited.Seconds()})
}

// latency returns the latency of the probes since the last call of latency.
func (b *clusterThrottle) latency() *MoveLatency {
	latencies := b.drain()
	l := moveLatency(&latencies)
	l.BeforeMillis = b.before
	return l
}

func (b *clusterThrottle) end() {
	b.stop()
	b.group.Wait()
}

// nextTarget returns the node and slot for the next probe. The lane is the
// index of the probing goroutine.
func (b *clusterThrottle) nextTarget(lane, number int) (node int, s slot.Slot) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case lane == 0 && b.from >= 0:
		return b.from, b.moving
	case lane == 1 && b.to >= 0:
		return b.to, b.moving
	}
	return (number + lane) % len(b.nodes.List()), LockSlot()
}

// drain returns and clears the latencies collected since the last call.
func (b *clusterThrottle) drain() Latencies {
	b.mu.Lock()
	defer b.mu.Unlock()
	taken := b.latencies
	b.latencies = Latencies{}
	return taken
}

// moveLatency returns the latency quantiles in the format of the balancer's
// log.
func moveLatency(l *Latencies) *MoveLatency {
	q := l.Quantiles()
	millis := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }
	return &MoveLatency{Probes: q.Probes, P50Millis: millis(q.P50), P99Millis: millis(q.P99)}
}
