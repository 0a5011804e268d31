package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets/nodes"
)

// WatchRoom polls the nodes' statistics until the caller calls stop, and passes
// them to the crowding callback, such as memoryfit.Crowding. When the callback returns a
// reason, WatchRoom calls full once and stops. The statistics in before date
// from when writing began. If no node can have a memory limit that shows,
// WatchRoom does nothing.
func WatchRoom(ctx context.Context, before []serverinfo.Stats, stats func(context.Context) ([]serverinfo.Stats, error),
	crowding func(before, last, now serverinfo.Stats) string, full func(error)) (stop func()) {
	if !slices.ContainsFunc(before, func(node serverinfo.Stats) bool { return node.LimitBytes != 0 || node.OSLimitBytes > 0 }) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		first := slices.Clone(before)
		last := make([]serverinfo.Stats, len(before)) // before may be too old to show the speed of growth
		for ; ctx.Err() == nil; _ = await.Pause(ctx, memoryfit.ReadEvery) {
			now, err := stats(ctx) // other checks report nodes that do not answer
			if nodes.IsErrorReply(err) && strings.Contains(err.Error(), "NOPERM") {
				full(fmt.Errorf("the memory cannot be watched any more, so the writing stopped: %w", err))
				return
			}
			for i, node := range now {
				if i == len(first) { // a replica that has taken over
					first = append(first, node)
					last = append(last, node)
				}
				if node.Addr == "" || (node.Replica && node.LimitBytes < 0) { // it does not answer, or has been replaced
					continue
				}
				if first[i].Addr == "" {
					first[i] = node
				}
				if last[i].Addr == "" {
					last[i] = node
				}
				if why := crowding(first[i], last[i], node); why != "" {
					full(errors.New(why))
					return
				}
				last[i] = node
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
