// The functions in this file show how much memory servers have left. A program
// that writes to other people's servers uses them to stop before the servers
// evict keys or refuse writes.

package tend

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"slotbench/targets"
)

// The limits for writing to servers that hold other people's keys.
const (
	roomCheckEvery = 100 * time.Millisecond // interval between checks
	reserve        = 0.01                   // share of a node's limit that must remain free
	growthReserve  = 3                      // in addition, this multiple of the growth since the last check must remain free
)

// BytesLeft returns the number of bytes that a node can store before it evicts
// keys or refuses writes. ok is false if the node has no limit.
func BytesLeft(n targets.NodeStats) (bytes float64, ok bool) {
	if n.LimitBytes <= 0 || n.UsedBytes < 0 {
		return 0, false
	}
	return float64(max(0, n.LimitBytes-(n.UsedBytes-n.UncountedBytes))), true
}

// AtLimit describes what a server with the given eviction policy does when it
// reaches its memory limit.
func AtLimit(policy string) string {
	if policy == "noeviction" || policy == "" {
		return "beyond which it refuses all writes"
	}
	return "beyond which it evicts keys: " + policy
}

// Mebibytes formats a number of bytes in MiB.
func Mebibytes(bytes float64) string {
	if bytes < 10<<20 {
		return fmt.Sprintf("%.1f MiB", bytes/(1<<20))
	}
	return fmt.Sprintf("%.0f MiB", bytes/(1<<20))
}

// Evicted compares two samples of a node's statistics. It returns a message
// saying how many keys were evicted in between, or "" if none were.
func Evicted(before, now targets.NodeStats) string {
	if evicted := now.Evicted - before.Evicted; before.Evicted >= 0 && evicted > 0 {
		return fmt.Sprintf("node %s evicted %d keys while it was written to", now.Addr, evicted)
	}
	return ""
}

// Crowding returns the reason why a program must stop writing to a node: the
// node has begun to evict keys, or will soon do so. It returns "" if writing
// may continue. The statistics in before date from when writing began, and
// those in last from the previous check.
func Crowding(before, last, now targets.NodeStats) string {
	if evicted := Evicted(before, now); evicted != "" {
		return evicted
	}
	left, limited := BytesLeft(now)
	if !limited {
		return ""
	}
	if left < max(reserve*float64(now.LimitBytes), growthReserve*float64(now.UsedBytes-last.UsedBytes)) {
		return fmt.Sprintf("node %s has %s left of its maxmemory of %s, %s: the writing stopped before that",
			now.Addr, Mebibytes(left), Mebibytes(float64(now.LimitBytes)), AtLimit(now.Policy))
	}
	return ""
}

// WatchRoom polls the nodes' statistics until the caller calls stop, and passes
// them to the crowding callback, such as Crowding. When the callback returns a
// reason, WatchRoom calls full once and stops. The statistics in before date
// from when writing began. If no node has a memory limit, WatchRoom does
// nothing.
func WatchRoom(ctx context.Context, before []targets.NodeStats, stats func(context.Context) ([]targets.NodeStats, error),
	crowding func(before, last, now targets.NodeStats) string, full func(error)) (stop func()) {
	if !slices.ContainsFunc(before, func(node targets.NodeStats) bool { return node.LimitBytes > 0 }) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for last := before; ctx.Err() == nil; time.Sleep(roomCheckEvery) {
			now, _ := stats(ctx) // ignore nodes that do not answer; other checks report them
			for i := range min(len(now), len(before)) {
				if now[i].Addr == "" || last[i].Addr == "" {
					continue
				}
				if why := crowding(before[i], last[i], now[i]); why != "" {
					full(errors.New(why))
					return
				}
			}
			if len(now) >= len(before) {
				last = now
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
