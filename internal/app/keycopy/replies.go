package keycopy

import (
	"context"
	"iter"
	"sync/atomic"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/walk"
)

// replyRoom is how many bytes of replies one link may ask for at once. It follows the fullest
// primary of a side. It may be nil, or not yet read.
type replyRoom struct{ bytes atomic.Int64 }

func (r *replyRoom) update(primaries []primary) {
	least := walk.ReplyBytes(nil)
	for _, p := range primaries {
		least = min(least, walk.ReplyBytes(p.info))
	}
	r.bytes.Store(int64(least / linksPerNode))
}

func (r *replyRoom) limit() int {
	if r == nil || r.bytes.Load() == 0 {
		return walk.ReplyBytes(nil)
	}
	return int(r.bytes.Load())
}

// fitting divides keys into groups of limited length whose values fit into the server's room.
func (l *link) fitting(names [][]byte, most int) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		for len(names) > 0 {
			n := l.values.Take(l.room.limit(), make([]int, min(most, len(names))))
			if !yield(names[:n]) {
				return
			}
			names = names[n:]
		}
	}
}

// watchSource begins to count what a running source evicts and refuses.
func (c *copying) watchSource(ctx context.Context) *impact.Meter {
	losses := new(impact.Meter)
	_ = fanout.Each(ctx, c.source.primaries, fanout.NoTimeout, func(_ context.Context, _ int, p primary) error {
		losses.Watch(ctx, func(ctx context.Context, _ ...string) (serverinfo.Info, error) { return c.from.all.Info(ctx, p.index) })
		return nil
	})
	return losses
}
