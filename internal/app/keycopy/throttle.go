package keycopy

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// The limits that protect other clients of the source.
const (
	usedEvery = time.Second
	usedFrom  = 5   // the source counts as in use if other clients send at least this many commands a second
	keyCost   = 200 // a key lookup costs the server as much as reading this many bytes
	leastRate = 8e6 // lowest throttled rate in bytes a second; reading at this rate takes about a tenth of a server's time
)

// throttle limits how fast the copy reads the source, if the source's other
// clients would have to wait too long. If there are no other clients, it sets
// no limit.
type throttle struct {
	from *route
	used atomic.Bool
	end  context.CancelFunc
	ends sync.WaitGroup

	mu   sync.Mutex
	rate *admin.Throttle
	tell func(text string) // reports the first time that the copy slows down; nil after that
}

// newThrottle starts watching for other clients of the source. The caller must
// pass the latency of each probe to t.probed.
func newThrottle(ctx context.Context, from *route, latency time.Duration, factor float64, tell func(string)) *throttle {
	t := &throttle{from: from, tell: tell}
	t.rate = admin.NewThrottle(admin.ThrottleLimits{Latency: latency, Factor: factor, Least: leastRate}, nil, time.Now())
	ctx, t.end = context.WithCancel(ctx)
	first := t.countOthers(ctx)
	t.ends.Go(func() { t.watch(ctx, first) })
	return t
}

// watch checks periodically whether other clients use the source. The argument
// before is the initial result of countOthers.
func (t *throttle) watch(ctx context.Context, before int64) {
	every := probeMargin * 9 / 10 // the first check ends shortly before the copy begins
	for at := time.Now(); ; every = usedEvery {
		if await.Pause(ctx, every) != nil {
			return
		}
		now := t.countOthers(ctx)
		t.used.Store(float64(now-before) >= usedFrom*time.Since(at).Seconds())
		before, at = now, time.Now()
	}
}

// copyCommands holds the commands that a copy sends. Other clients that send
// only such commands are not detected.
var copyCommands = strings.Fields("auth hello info ping time randomkey function acl replconf psync client config cluster scan exists type memory|usage dump pttl pexpiretime " +
	"watch unwatch multi exec getrange strlen lrange llen hscan hpexpiretime hlen sscan scard zscan zcard")

// countOthers returns the number of commands that the source has executed for
// other clients.
func (t *throttle) countOthers(ctx context.Context) (calls int64) {
	all, _ := nodes.AskServing(t.from.now.Load(), func(i int) (serverinfo.Info, error) { return t.from.all.Info(ctx, i, "commandstats") })
	for _, stats := range all {
		for field := range stats {
			name := strings.TrimPrefix(field, "cmdstat_")
			if group, _, _ := strings.Cut(name, "|"); slices.Contains(copyCommands, name) || slices.Contains(copyCommands, group) {
				continue
			}
			calls += max(0, stats.Subfields(field).Int("calls"))
		}
	}
	return calls
}

// needed reports whether other clients use the source at the moment.
func (t *throttle) needed() bool { return t != nil && t.used.Load() }

// probed records the latency of a small request. beforeCopy is true until the
// copy begins.
func (t *throttle) probed(took time.Duration, beforeCopy bool) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if beforeCopy {
		t.rate.Baseline(took)
	} else if t.used.Load() {
		t.rate.Probe(time.Now(), took)
	}
}

// wait waits until the copy may read the given numbers of keys and bytes.
func (t *throttle) wait(ctx context.Context, keys, bytes int) error {
	for t.needed() {
		t.mu.Lock()
		left, why := t.rate.Next(time.Now(), int64(keys*keyCost+bytes))
		tell := t.tell
		if why != "" {
			t.tell = nil
		}
		t.mu.Unlock()
		if why != "" && tell != nil {
			tell("other clients use the source, and their small requests take longer than the limit allows, so the copy reads more slowly; --max-latency sets the limit, and --max-latency off removes it")
		}
		if left == 0 {
			return nil
		}
		if err := await.Pause(ctx, min(left, usedEvery)); err != nil {
			return err
		}
	}
	return nil
}

func (t *throttle) finish() {
	if t != nil {
		t.end()
		t.ends.Wait()
	}
}
