package redis_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// TestOpenGroupsSurviveAFailover replaces a node while two sources have several slots open:
// some empty, some half moved and some untouched. Each must end on one node with all its keys.
func TestOpenGroupsSurviveAFailover(t *testing.T) {
	testkit.LongButRaced(t)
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
	ctx := testkit.Context(r)
	var moves []targets.Move
	var slots []slot.Slot
	for i := range slot.Slot(4) {
		moves = append(moves, targets.Move{Slot: i, From: 0, To: 1}, targets.Move{Slot: 16000 + i, From: 2, To: 1})
		slots = append(slots, i, 16000+i)
	}
	fill(r, clusterClient(r.T, r.c), slots, keys)
	// On Redis 7.0, the first slot that leaves a source with replicas moves alone.
	_, err := r.c.Migrate(ctx, []targets.Move{
		{Slot: 100, From: 0, To: 1}, {Slot: 101, From: 0, To: 1}, {Slot: 15000, From: 2, To: 1}, {Slot: 15001, From: 2, To: 1},
	}, targets.Migration{})
	r.must(err)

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

func TestSourcesWaitOnlyWithoutOpenSlots(t *testing.T) {
	forProducts(t, func(t *testing.T, product string) {
		r := newRig(t, product, 0)
		var moves []targets.Move
		for i := range slot.Slot(100) {
			moves = append(moves, targets.Move{Slot: rigSlot + i, From: 0, To: 1})
		}
		groups := 0
		moved, err := r.c.Migrate(testkit.Context(t), moves, targets.Migration{Admit: func(context.Context, []targets.Move) error {
			groups++
			checkNothingOpen(t, r.c)
			return nil
		}})
		if err != nil || len(moved) != len(moves) || groups < 4 || groups > len(moves)/4 {
			t.Errorf("%d slots have moved in %d groups: %v", len(moved), groups, err)
		}
	})
}

// A run is killed with three half-moved slots, and then their source dies.
func TestRollBackClosesAGroupAfterAFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	r := newRig(t, "redis", 1)
	ctx := testkit.Context(t)
	slots := []slot.Slot{1, 2, 3}
	keys := fill(r, clusterClient(t, r.c), slots, 4)
	members, err := admin.Members(ctx, r.c)
	r.must(err)
	changes := &admin.RunChanges{Slots: []admin.ChangedSlots{{Ranges: admin.SlotRanges{{First: 1, Last: 3}}, Home: r.ids[0], At: r.ids[1], Stay: true}}}
	var successor string
	for _, m := range members {
		changes.Servers = append(changes.Servers, admin.ServerBefore{ID: m.ID, Addr: m.Addr(), Of: m.Of})
		if m.Of == r.ids[0] {
			successor = m.Addr()
		}
	}
	host, port, _ := strings.Cut(r.c.Access().Addrs[1], ":")
	for _, s := range slots {
		r.do(1, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "IMPORTING", r.ids[0])
		r.do(0, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "MIGRATING", r.ids[1])
		r.do(0, "MIGRATE", host, port, keys[s][0], "0", "60000")
	}
	r.replicate(0)
	r.must(r.c.Signal(ctx, 0, targets.Kill))
	r.must(r.c.Failover(ctx, 0))
	client := r.client(successor, 0)
	r.must(client.Do(ctx, "CONFIG", "SET", "slowlog-max-len", 1_000_000, "slowlog-log-slower-than", 0).Err())
	if o := admin.RollBack(ctx, r.c, changes); len(o.Stuck) > 0 {
		t.Fatal(o.Stuck)
	}
	checkCounts(t, r.c, 1, slots, 4)
	log, err := client.SlowLogGet(ctx, -1).Result()
	r.must(err)
	order := ""
	for _, entry := range slices.Backward(log) {
		if slices.Contains(entry.Args, "MIGRATING") {
			order += entry.Args[2]
		} else if slices.Contains(entry.Args, "COUNTKEYSINSLOT") {
			order += " "
		}
	}
	if !strings.HasPrefix(strings.TrimSpace(order), "123") {
		t.Errorf("the slots were not reopened together: %q", strings.Fields(order))
	}
}
