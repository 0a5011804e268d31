package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// evictingPair is a cluster of two nodes. Node 0 has hashes in three slots, which
// grow about tenfold at node 1, and node 1 can evict.
type evictingPair struct {
	*nodes.Nodes
	t     *testing.T
	moves []targets.Move
	own   string // hash tag of a slot of node 1
}

const hashesPerSlot = 60

func newEvictingPair(t *testing.T, product string, room int64) *evictingPair {
	testkit.Long(t)
	t.Parallel()
	launched := redistest.LaunchWith(t, redis.LaunchOptions{Product: product, Nodes: 2})
	n, err := redis.Connect(t.Context(), "redis://"+launched.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, own := keysOf(topology, 1, 1)
	p := &evictingPair{Nodes: n, t: t, own: own[0]}
	p.do(0, "CONFIG", "SET", "hash-max-listpack-entries", 1000)
	for tag := 0; len(p.moves) < 3; tag++ {
		s := slot.Of(fmt.Append(nil, tag))
		if topology.Owner(s) != 0 {
			continue
		}
		p.moves = append(p.moves, targets.Move{Slot: s, From: 0, To: 1})
		for key := range hashesPerSlot {
			command := []any{"HSET", fmt.Sprintf("{%d}%d", tag, key)}
			for word := range 1200 {
				command = append(command, word)
			}
			p.do(0, command...)
		}
	}
	p.write(500)
	p.leave(room)
	return p
}

func (p *evictingPair) do(node int, words ...any) {
	if _, err := p.Do(p.t.Context(), node, words...); err != nil {
		p.t.Error(err)
	}
}

func (p *evictingPair) stats(node int) serverinfo.Stats {
	stats, err := p.InfoStats(p.t.Context(), node)
	if err != nil {
		p.t.Fatal(err)
	}
	return stats
}

// leave sets the limit of node 1 so that it has the given room.
func (p *evictingPair) leave(room int64) {
	p.do(1, "CONFIG", "SET", "maxmemory", p.stats(1).UsedBytes+room, "maxmemory-policy", "allkeys-lru")
}

// write sets keys of 1 kB at node 1.
func (p *evictingPair) write(keys int) {
	for i := range keys {
		p.do(1, "SET", fmt.Sprint(p.own, i), strings.Repeat("x", 1000))
	}
}

func (p *evictingPair) wantAllKeys() {
	p.t.Helper()
	if from, to := p.stats(0), p.stats(1); to.Evicted != 0 || from.Keys+to.Keys != 500+3*hashesPerSlot {
		p.t.Errorf("%d keys were evicted, and %d are left", to.Evicted, from.Keys+to.Keys)
	}
}

func TestMoveStopsBeforeGrownValuesEvict(t *testing.T) {
	for product, strategy := range map[string]targets.Strategy{"redis": targets.KeyByKey, "valkey": targets.Atomic} {
		t.Run(product, func(t *testing.T) {
			p := newEvictingPair(t, product, 3<<20)
			moved, err := p.Migrate(t.Context(), p.moves, targets.Migration{Strategy: strategy})
			if len(moved) == 0 || err == nil || !strings.Contains(err.Error(), "stays where it is") {
				t.Fatalf("got %d moves and %v, want a stop between two slots", len(moved), err)
			}
			p.wantAllKeys()
			p.leave(8 << 20)
			if _, err := p.Migrate(t.Context(), p.moves[len(moved):], targets.Migration{Strategy: strategy}); err != nil {
				t.Errorf("with room: %v", err)
			}
			p.wantAllKeys()
		})
	}
}

func TestBrokenMoveDoesNotFillItsDestination(t *testing.T) {
	p := newEvictingPair(t, "redis", 8<<20)
	batches := 0
	_, err := p.Migrate(t.Context(), p.moves, targets.Migration{Batch: 5, Pace: func(context.Context, int64) error {
		if batches++; batches < 3 {
			return nil
		}
		p.leave(400 << 10)
		return errors.New("full")
	}})
	if !errors.Is(err, nodes.ErrLeftOpen) || !strings.Contains(err.Error(), "raise its maxmemory") {
		t.Fatalf("got %v, want an open slot and advice", err)
	}
	closeSlot := func() error { return p.CloseSlot(t.Context(), p.moves[0].Slot, p.List()[0].ID, p.List()[1].ID) }
	if err := closeSlot(); !errors.Is(err, nodes.ErrLeftOpen) {
		t.Errorf("closing without room: got %v, want an open slot", err)
	}
	p.leave(8 << 20)
	if err := closeSlot(); err != nil {
		t.Errorf("closing with room: %v", err)
	}
	p.wantAllKeys()
}

func TestMoveReportsEvictions(t *testing.T) {
	p := newEvictingPair(t, "redis", 3<<20)
	_, err := p.Migrate(t.Context(), p.moves[:1], targets.Migration{End: func(targets.Moved) { p.write(3000) }})
	if !errors.Is(err, nodes.ErrEvicted) {
		t.Errorf("got %v, want the evictions", err)
	}
}

func TestMoveToCacheThatEvictsAllAlong(t *testing.T) {
	peer.Redis7.Binary(t) // Redis 8 refuses some of the application's writes meanwhile
	p := newEvictingPair(t, "redis", 3<<20)
	p.write(5000)
	ctx, stop := context.WithCancel(t.Context())
	var application sync.WaitGroup
	defer application.Wait()
	defer stop()
	application.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			p.do(1, "SET", fmt.Sprint(p.own, "new", i), strings.Repeat("x", 10_000))
		}
	})
	before := p.stats(1).Evicted
	moved, err := p.Migrate(t.Context(), p.moves, targets.Migration{})
	if err != nil || len(moved) != len(p.moves) {
		t.Fatalf("got %d moves and %v, want %d", len(moved), err, len(p.moves))
	}
	if after := p.stats(1).Evicted; before == 0 || after <= before {
		t.Errorf("%d keys were evicted before the move, and %d after it; want evictions all along", before, after)
	}
	topology, err := p.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range p.moves {
		if owner := topology.Owner(m.Slot); owner != 1 {
			t.Errorf("node %d owns slot %d, want node 1", owner, m.Slot)
		}
	}
	// The cache may have evicted the keys since, so count the commands that brought them.
	info, err := p.Do(t.Context(), 1, "INFO", "commandstats")
	restored := serverinfo.Parse(fmt.Sprint(info)).Subfields("cmdstat_restore-asking")
	arrived := restored.Int("calls") - restored.Int("failed_calls")
	if left := p.stats(0).Keys; err != nil || left != 0 || arrived != 3*hashesPerSlot {
		t.Errorf("%d keys have arrived and %d are left (%v), want %d and 0", arrived, left, err, 3*hashesPerSlot)
	}
}

// The plan's sizes say that the slots surely fit, but they have grown since.
func TestOldSizesEvictNothing(t *testing.T) {
	for product, strategy := range map[string]targets.Strategy{"redis": targets.KeyByKey, "valkey": targets.Atomic} {
		t.Run(product, func(t *testing.T) {
			p := newEvictingPair(t, product, 70<<20)
			p.do(0, "SETRANGE", "{"+nodes.SlotTags()[p.moves[0].Slot]+"}grown", 80<<20, "x")
			_, err := p.Migrate(t.Context(), p.moves, targets.Migration{Strategy: strategy, Sizes: func(slot.Slot) int64 { return 1 }})
			if evicted := p.stats(1).Evicted; err == nil || evicted > 0 {
				t.Errorf("got %v, and %d evicted keys", err, evicted)
			}
		})
	}
}
