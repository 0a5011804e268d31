package redis_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"slotbench/internal/base/suite"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// TestOpenGroupsSurviveAFailover replaces a node while two sources have several slots open:
// some empty, some half moved and some untouched. Each must end on one node with all its keys.
func TestOpenGroupsSurviveAFailover(t *testing.T) {
	suite.Long(t)
	suite.Race(t)
	t.Parallel()
	for victim, name := range []string{"source", "destination"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failOverAmidGroups(newRig(t, "redis", 1), victim)
		})
	}
}

func failOverAmidGroups(r rig, victim int) {
	const keys = 10
	ctx := suite.Context(r)
	var moves []targets.Move
	var slots []slot.Slot
	for i := range slot.Slot(4) {
		moves = append(moves, targets.Move{Slot: i, From: 0, To: 1}, targets.Move{Slot: 16000 + i, From: 2, To: 1})
		slots = append(slots, i, 16000+i)
	}
	fill(r, clusterClient(r.T, r.c), slots, keys)

	var mu sync.Mutex
	batches := map[context.Context]int{} // each source has its own context
	midway := make(chan struct{}, 2)
	replaced := make(chan struct{})
	pace := func(lane context.Context, _ int64) error {
		mu.Lock()
		batches[lane]++
		stops := batches[lane] == 4
		mu.Unlock()
		if stops {
			midway <- struct{}{}
			<-replaced
		}
		return nil
	}
	ended := make(chan error, 1)
	go func() {
		_, err := r.c.Migrate(ctx, moves, targets.Migration{Batch: keys / 2, MaxBlock: time.Second, Parallel: true, Pace: pace})
		ended <- err
	}()
	for range 2 {
		select {
		case <-midway:
		case err := <-ended:
			r.Fatalf("the migration ended early: %v", err)
		}
	}
	members, err := r.c.(targets.Restorable).Members(ctx)
	if !slices.ContainsFunc(members, func(m targets.Member) bool { return len(m.Open) == len(slots) }) {
		r.Errorf("no node has all slots open: %+v, %v", members, err)
	}
	r.replicate(victim)
	r.must(r.c.Signal(ctx, victim, targets.Kill))
	r.must(r.c.Failover(ctx, victim))
	close(replaced)
	if err := <-ended; err == nil || errors.Is(err, nodes.ErrLeftOpen) {
		r.Errorf("got %v, want an error, and closed slots", err)
	}

	members, err = r.c.(targets.Restorable).Members(ctx)
	r.must(err)
	owned := 0
	for _, m := range slices.DeleteFunc(members, func(m targets.Member) bool { return m.Of != "" }) {
		for _, s := range slots {
			want := int64(0)
			if slot.Holds(m.Owned, s) {
				want = keys
				owned++
			}
			if got, err := r.client(m.Addr(), 0).ClusterCountKeysInSlot(ctx, int(s)).Result(); err != nil || got != want || len(m.Open) > 0 {
				r.Errorf("%s has %d keys of slot %d, want %d; open: %v; %v", m.Addr(), got, s, want, m.Open, err)
			}
		}
	}
	if owned != len(slots) {
		r.Errorf("%d slots have %d owners", len(slots), owned)
	}
}
