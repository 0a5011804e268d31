package keycopy

import (
	"context"
	"fmt"
	"iter"
	"sync"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/walk"
	"slotbench/internal/text/human"
)

// replyRooms holds the last memoryfit.Room of each primary of a side, by its address.
type replyRooms struct{ byAddr sync.Map }

func (r *replyRooms) update(primaries []primary) {
	for _, p := range primaries {
		r.byAddr.Store(p.Node, memoryfit.Of(p.info.Stats(0)))
	}
}

// room returns the room of the link's server. A replica evicts nothing, and has no limit here.
func (l *link) room() memoryfit.Room {
	if l.rooms != nil {
		if r, found := l.rooms.byAddr.Load(l.announced); found {
			return r.(memoryfit.Room)
		}
	}
	return memoryfit.Of(serverinfo.Stats{})
}

// replyBytes returns how many bytes of replies the link may ask for at once.
func (l *link) replyBytes() int { return walk.ReplyBytes(l.room()) / linksPerNode }

// fitting divides keys into groups of limited length whose values fit into the server's room.
func (l *link) fitting(names [][]byte, most int) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		for len(names) > 0 {
			n := l.values.Take(l.replyBytes(), make([]int, min(most, len(names))))
			if !yield(names[:n]) {
				return
			}
			names = names[n:]
		}
	}
}

// checkRoomForDump returns an error if the source has no room to send a value whole.
func (f *fetcher) checkRoomForDump(name []byte, size int) error {
	most := f.l.room().ForOneReply()
	if float64(size) <= most || f.c.AllowEviction {
		return nil
	}
	if reply, err := f.redirecting.ask(name, wordExists, name); err != nil || string(reply.Text) == "0" {
		return err
	}
	return fmt.Errorf("source: key %.200q (%s) cannot be read in chunks, since it is a stream or a module's, keeps changing, "+
		"or WATCH is forbidden. %s has room to send only %s, so it may evict keys or refuse writes: "+
		"raise its maxmemory, or leave the key out with --type or --match. %s",
		name, human.Bytes(size), f.l.addr, human.Bytes(most), f.c.CommandLine.to("accept that", "--allow-eviction"))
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
