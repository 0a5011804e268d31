package targetstate

import (
	"context"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/background"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

// memoryEvery is the time between two readings of memory: as often as Prometheus is usually
// set to scrape, and never in a run of the default length.
const memoryEvery = 15 * time.Second

// WatchMemory reads the primaries' memory until stop is called, and passes each reading to
// tell, the first from the statistics before the load. stop returns nil if there was no other.
func (s Target) WatchMemory(ctx context.Context, before []serverinfo.Stats, tell func(results.MemoryPoint)) (stop func() results.Memory) {
	begun := time.Now()
	var all results.Memory
	add := func(stats []serverinfo.Stats) {
		if p := memoryPoint(stats); p.Nodes > 0 {
			p.AtSeconds = time.Since(begun).Round(time.Millisecond).Seconds()
			all = append(all, p)
			tell(p)
		}
	}
	add(before)
	stopWatching := background.Go(ctx, func(ctx context.Context) {
		for await.Pause(ctx, memoryEvery) == nil {
			if stats := s.poll(ctx); ctx.Err() == nil { // a point says how many nodes have answered
				add(stats)
			}
		}
	})
	return func() results.Memory {
		stopWatching()
		if len(all) < 2 {
			return nil
		}
		return all.Thinned()
	}
}

func memoryPoint(stats []serverinfo.Stats) results.MemoryPoint {
	p := results.MemoryPoint{RSSBytes: new(int64)}
	for _, node := range stats {
		if node.Replica || node.UsedBytes <= 0 {
			continue
		}
		p.Nodes++
		p.UsedBytes += node.UsedBytes
		p.FullestBytes = max(p.FullestBytes, node.UsedBytes)
		if node.RSSBytes <= 0 {
			p.RSSBytes = nil
		} else if p.RSSBytes != nil {
			*p.RSSBytes += node.RSSBytes
		}
	}
	return p
}
