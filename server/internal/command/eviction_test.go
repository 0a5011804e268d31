package command

import (
	"fmt"
	"math"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// TestEvictionSparesMigratingKeys makes a cluster node evict every evictable
// key. The node must keep the keys that MIGRATE is sending, and the keys of
// slots that are moving as a whole.
func TestEvictionSparesMigratingKeys(t *testing.T) {
	router := make(scriptedRouter)
	b := newTestContext(t, router)
	b.SetEviction(Eviction{Policy: "allkeys-lru", Samples: 5, Tenacity: 100})
	for _, key := range []string{"mine", "leaves", "comes", "arrived", "flies", "held"} {
		for i := range 3 {
			b.expect(fmt.Sprintf("SET {%s}%d v", key, i), "+OK\r\n")
		}
	}
	router[slot.Of([]byte("leaves"))] = topology.Route{Kind: topology.Migrating}
	router[slot.Of([]byte("comes"))] = topology.Route{Kind: topology.Importing}
	// The keys of this slot have arrived, but another node still owns it.
	router[slot.Of([]byte("arrived"))] = topology.Route{Kind: topology.Moved}
	b.Flights.Begin([][]byte{[]byte("{flies}1")})
	b.Flights.HoldSlots(b.Store.Count(), []slot.Slot{slot.Of([]byte("held"))})

	b.SetMaxMemory(1)
	for key, want := range map[string]int64{"mine": 0, "leaves": 0, "comes": 3, "arrived": 3, "flies": 1, "held": 3} {
		if got := b.Store.Account(slot.Of([]byte(key))).Keys; got != want {
			t.Errorf("%s: %d keys are left, want %d", key, got, want)
		}
	}
	b.expect("SET mine v", "-"+errOOM+"\r\n")

	b.Flights.End([][]byte{[]byte("{flies}1")})
	b.KeepMaxMemory()
	if got := b.Store.Account(slot.Of([]byte("flies"))).Keys; got != 0 {
		t.Error("the key was not evicted after MIGRATE released it")
	}
	if got := b.eviction.evicted(); got != 9 {
		t.Errorf("%d keys are counted as evicted, want 9", got)
	}
}

// TestGarbageCausesNoEviction sets maxmemory slightly above the memory in use,
// not counting garbage. Garbage alone must not cause eviction.
func TestGarbageCausesNoEviction(t *testing.T) {
	b := newTestContext(t, nil)
	b.SetEviction(Eviction{Policy: "allkeys-lru", Samples: 5, Tenacity: 100})
	const keys = 1000
	for i := range keys {
		b.expect(fmt.Sprintf("SET k%d %0100d", i, i), "+OK\r\n")
	}
	b.SetMaxMemory(1 << 40)
	b.SetMaxMemory(b.measureMemory(readMemory(), b.footprint()) + 1000)
	garbage := make([][]byte, 0, 1000)
	for range cap(garbage) {
		garbage = append(garbage, make([]byte, 1000))
	}
	b.KeepMaxMemory()
	if got := b.eviction.evicted(); got != 0 {
		t.Errorf("%d keys were evicted after %d garbage allocations, want 0", got, len(garbage))
	}
	for i := range keys {
		b.expect(fmt.Sprintf("SET more%d %0100d", i, i), "+OK\r\n")
		b.KeepMaxMemory()
	}
	if got := b.eviction.evicted(); got < keys*8/10 || got > keys*12/10 {
		t.Errorf("%d keys were evicted to make room for %d keys of the same size, want about as many", got, keys)
	}
	b.runToEnd("FLUSHALL") // the memory is freed later, by Arena.Tidy
	before := b.eviction.evicted()
	for i := range keys / 2 {
		b.expect(fmt.Sprintf("SET new%d %0100d", i, i), "+OK\r\n")
		b.KeepMaxMemory()
	}
	if got := b.eviction.evicted(); got != before {
		t.Errorf("%d keys were evicted after FLUSHALL, want 0", got-before)
	}
}

// TestDeletedObjectsCauseNoEviction deletes a large set shortly after a garbage
// collection. That collection counted the set as live memory, but the stale
// figure must not cause eviction.
func TestDeletedObjectsCauseNoEviction(t *testing.T) {
	b := newTestContext(t, nil)
	const setBytes, otherBytes = 1 << 30, 5 << 20
	b.measureMemory(memoryFigures{}, store.Footprint{}) // forget what the test process had at the start
	b.measureMemory(memoryFigures{cycles: 1, live: otherBytes}, store.Footprint{})
	used := b.measureMemory(memoryFigures{cycles: 2, live: otherBytes + setBytes}, store.Footprint{Dropped: setBytes})
	if used > otherBytes+(1<<20) {
		t.Errorf("%d bytes count as in use, want %d", used, otherBytes)
	}
}

func TestAnEmptyServerUsesMemory(t *testing.T) {
	b := newTestContext(t, nil)
	if used := b.measureMemory(memoryFigures{live: 5 << 20}, store.Footprint{Dropped: 1 << 30}); used <= 0 {
		t.Errorf("%d bytes count as in use, so no maxmemory is too low", used)
	}
}

func TestUsedMemoryLeavesOutGarbage(t *testing.T) {
	b := newTestContext(t, nil)
	const liveBytes = 5 << 20
	b.measureMemory(memoryFigures{}, store.Footprint{}) // forget what the test process had at the start
	for _, m := range []memoryFigures{
		{cycles: 1, live: liveBytes, allocated: liveBytes},
		{cycles: 1, live: liveBytes, allocated: 2 * liveBytes},
		{cycles: 2, live: liveBytes + noiseBytes/2, allocated: 2 * liveBytes},
	} {
		if used := b.measureMemory(m, store.Footprint{}); used != liveBytes {
			t.Errorf("%+v: %d bytes count as in use, want %d", m, used, liveBytes)
		}
	}
}

func TestEvictionWithCountlessSamples(t *testing.T) {
	b := newTestContext(t, nil)
	b.SetEviction(Eviction{Policy: "allkeys-lru", Samples: math.MaxInt32, Tenacity: 100})
	b.expect("SET k 1", "+OK\r\n")
	b.SetMaxMemory(1)
	b.expect("EXISTS k", ":0\r\n")
}

// TestLockedKeysAreNoReasonForOOM keeps the only slot with keys locked while the
// memory is above maxmemory.
func TestLockedKeysAreNoReasonForOOM(t *testing.T) {
	b := newTestContext(t, nil)
	b.Go = func(func()) {}
	b.run("SET k v")
	b.SetEviction(Eviction{Policy: "allkeys-lru", Samples: 5})
	s := b.Store.Count().Of([]byte("k"))
	b.Store.Lock(s, b.NowMillis)
	b.SetMaxMemory(1)
	b.expect("SET other v", "+OK\r\n")
	b.Store.Unlock(s)
}

// TestWaitingChangesDoNotCount checks which part of Go's heap counts for maxmemory
// after each of several collections.
func TestWaitingChangesDoNotCount(t *testing.T) {
	const mb = 1 << 20
	b := newTestContext(t, nil)
	b.measureMemory(memoryFigures{}, store.Footprint{}) // forget what the test process had at the start
	for i, step := range []struct {
		what                string
		live, waiting, want int64
		snapshot            bool
	}{
		{what: "at first", live: 5, want: 5},
		{what: "a replica lags", live: 105, waiting: 100, want: 5},
		{what: "more changes have followed the collection", live: 105, waiting: 130, want: 5},
		{what: "clients need more too", live: 108, waiting: 100, want: 8},
		{what: "the replica has caught up", live: 6, want: 6},
		{what: "a snapshot has run", live: 30, snapshot: true, want: 6},
		{what: "the next collection had begun", live: 30, want: 6},
		{what: "the memory is still in use", live: 30, want: 30},
	} {
		b.maxmemory.copied.Store(step.snapshot)
		used := b.measureMemory(memoryFigures{cycles: int64(i + 1), live: step.live * mb, waiting: step.waiting * mb}, store.Footprint{})
		if counted := b.maxmemory.others.Load(); counted != step.want*mb || used != step.live*mb {
			t.Errorf("%s: %d of %d MiB count, want %d of %d", step.what, counted/mb, used/mb, step.want, step.live)
		}
	}
}
