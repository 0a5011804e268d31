package nodes

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestOnlyMovesToOneNodeOverlap(t *testing.T) {
	for want, moves := range map[string][]targets.Move{
		"[[{1 0 2} {3 0 2}] [{2 1 2}]]": {{Slot: 1, From: 0, To: 2}, {Slot: 2, From: 1, To: 2}, {Slot: 3, From: 0, To: 2}},
		"[[{1 0 1} {2 2 3}]]":           {{Slot: 1, From: 0, To: 1}, {Slot: 2, From: 2, To: 3}},
		"[[{1 0 1} {2 1 2}]]":           {{Slot: 1, From: 0, To: 1}, {Slot: 2, From: 1, To: 2}},
	} {
		if got := fmt.Sprint(lanesOf(moves, true)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestPacedSourcesOverlapByTheirDistance(t *testing.T) {
	lanes := lanesOf([]targets.Move{{From: 0, To: 4}, {From: 1, To: 4}, {From: 2, To: 4}, {From: 3, To: 4}}, true)
	for _, c := range []struct {
		distance    time.Duration
		takesAtOnce bool
		want        int
	}{
		{30 * time.Microsecond, false, 1},
		{30 * time.Microsecond, true, 2},
		{700 * time.Microsecond, true, 3},
		{20 * time.Millisecond, false, 4},
	} {
		m := mover{how: targets.Migration{Share: 0.5}, sources: map[int]sourceTraits{0: {distance: c.distance}}}
		m.takesAtOnce = map[int]bool{4: c.takesAtOnce}
		if got := m.lanesAtOnce(lanes); got != c.want {
			t.Errorf("%+v: %d of 4 sources work at once", c, got)
		}
	}
}

// A node works for 1 ms on each request. The time on the network is a rest for it.
func TestRestsKeepTheShare(t *testing.T) {
	const ms = time.Millisecond
	for rtt, want := range map[time.Duration]time.Duration{ms / 10: 4 * ms, 2 * ms: 4 * ms, 9 * ms: 10 * ms} {
		var m Meter
		start := time.Unix(1, 0)
		m.note(0, 1, start.Add(-rtt), start)
		now := start
		for range 1000 {
			if wait := m.due(now, 0.25); wait > 0 {
				now = now.Add(wait + ms) // a late timer
			}
			before := m.Cost().Trips
			for range 2 { // to two nodes at once
				m.note(before, 1, now, now.Add(rtt+ms))
			}
			now = now.Add(rtt + ms)
		}
		if got := (now.Sub(start) / 1000).Round(ms / 10); got != want || m.Cost().Trips != 1001 {
			t.Errorf("at a distance of %v: a request every %v, and %d trips; want %v and 1001", rtt, got, m.Cost().Trips, want)
		}
	}
}

func TestOnlyOwnWorkIsRestedFor(t *testing.T) {
	for work, want := range map[int64]time.Duration{0: -restCredit, 10 << 20: 98 * time.Millisecond} {
		began := time.Unix(1, 0)
		ended := began.Add(100 * time.Millisecond)
		m := Meter{fastest: time.Millisecond, settled: began}
		m.carry(work)
		m.note(0, 1, began, ended)
		if got := m.due(ended, 0.5); got != want {
			t.Errorf("after 100 ms for %d bytes, the rest is %v, want %v", work, got, want)
		}
	}
}

// Each batch of a large slot takes a node 1 ms.
func TestLongStreaksGetBreaks(t *testing.T) {
	m := Meter{fastest: time.Millisecond}
	now := time.Unix(1, 0)
	for slot := range 2 {
		var before []int
		for batch := range 50 {
			if wait := m.dueBreak(); wait > 0 {
				before = append(before, batch)
				now = now.Add(wait)
			}
			m.note(0, 1, now, now.Add(2*time.Millisecond))
			now = now.Add(2 * time.Millisecond)
		}
		if !slices.Equal(before, []int{16, 32, 48}) {
			t.Errorf("slot %d: breaks before the batches %v, want after every 16", slot, before)
		}
		now = now.Add(m.due(now, 0.5))
	}
}

func TestBatchesFindTheirBlockingTime(t *testing.T) {
	sizes := slices.Repeat([]int64{1536}, 1000)
	for _, c := range []struct {
		rtt, perKey time.Duration
		least, most int
	}{
		{0, 20 * time.Microsecond, 40, 66},
		{30 * time.Millisecond, 20 * time.Microsecond, 40, 66},
		{0, time.Microsecond, 128, 128}, // mostWork
		{0, time.Second, 8, 9},          // leastWork
	} {
		b := batching{maxBlock: time.Millisecond, work: leastWork}
		for i := range 100 {
			keys := b.fitting(sizes, 0)
			if keys > c.most || (i > 50 && keys < c.least) {
				t.Fatalf("%+v: batch %d has %d keys", c, i, keys)
			}
			b.learnWork(workOf(keys, sum(sizes[:keys])), c.rtt+time.Duration(keys)*c.perKey)
		}
		if before, alone := b.fitting([]int64{1, 1 << 20}, 0), b.fitting([]int64{1 << 20, 1}, 0); before != 1 || alone != 1 {
			t.Errorf("%+v: a large key does not move alone", c)
		}
	}
}

// Every MIGRATE of 16 kB values waits 10 ms for a saturated server.
func TestBatchesOfABenchmarkAreNoSmallerThanThoseOfRedisCLI(t *testing.T) {
	sizes := slices.Repeat([]int64{16_000}, 100)
	for maxBlock, want := range map[time.Duration]int{defaultMaxBlock: leastKeys, defaultMaxBlock / 4: 1} {
		b := batching{maxBlock: maxBlock, work: mostWork, fastest: time.Microsecond}
		for range 50 {
			b.learnWork(b.work, 10*time.Millisecond)
		}
		if got := b.fitting(sizes, 0); got != want {
			t.Errorf("with a limit of %v, a batch has %d keys, want %d", maxBlock, got, want)
		}
	}
}

func TestRoomIsAmpleOnlyFarFromTheLimit(t *testing.T) {
	for _, c := range []struct {
		limit, sent int64
		want        bool
	}{{100 << 20, 0, true}, {100 << 20, 1 << 20, false}, {60 << 20, 0, false}} {
		in := intake{all: &Nodes{}, now: serverinfo.Stats{LimitBytes: c.limit}, looked: time.Now().Add(time.Hour), budget: memoryfit.Budget{Growth: worstGrowth}}
		in.budget.Renew(memoryfit.Of(in.now), 0)
		if err := in.admit(c.sent); err != nil || in.isAmple() != c.want {
			t.Errorf("%+v: got %t, %v", c, in.isAmple(), err)
		}
	}
}

// Opening and handing over take 2 ms, and slot 40 is large.
func TestGroupsFindTheirOpenTime(t *testing.T) {
	for perSlot, want := range map[time.Duration]int{time.Microsecond: pacedSlots, 1900 * time.Microsecond: 3, time.Second: 1} {
		m := mover{groups: newGrouping(true, 0), sizes: map[slot.Slot]targets.SlotSize{40: {MemoryBytes: 1 << 20}}}
		var moves, next []targets.Move
		for s := range slot.Slot(500) {
			moves = append(moves, targets.Move{Slot: s})
		}
		for len(moves) > MaxOpenSlots {
			var work int64
			next, work = m.nextGroup(moves)
			if len(next) > 1 && slices.Contains(next, targets.Move{Slot: 40}) {
				t.Errorf("the large slot moves among %v", next)
			}
			keys := time.Duration(len(next)) * perSlot
			m.groups.learn(work, keys+2*time.Millisecond, keys)
			moves = moves[len(next):]
		}
		if len(next) != want {
			t.Errorf("at %v a slot, groups have %d, want %d", perSlot, len(next), want)
		}
	}
}

// A group saves 2 ms of round trips. Each SETSLOT waits for a replica, but only on Valkey.
func TestGroupsSuitNodesThatHoldSetSlot(t *testing.T) {
	const saved = 2 * time.Millisecond
	for _, c := range []struct {
		holds, unreplicated bool
		held                time.Duration
		first, last         int
	}{
		{holds: true, held: 200 * time.Millisecond, first: 1, last: 1},
		{holds: true, held: 100 * time.Microsecond, first: 1, last: 11},
		{holds: true, held: time.Microsecond, first: 1, last: MaxOpenSlots},
		{holds: true, unreplicated: true, first: MaxOpenSlots, last: MaxOpenSlots},
		{first: MaxOpenSlots, last: MaxOpenSlots},
	} {
		m := mover{
			groups: newGrouping(false, 0), sources: map[int]sourceTraits{0: {holdsSetSlot: c.holds}},
			nodes: []node{{unreplicated: true}, {unreplicated: c.unreplicated}},
		}
		moves := slices.Repeat([]targets.Move{{To: 1}}, 100)
		var sizes []int
		for range 3 {
			next, _ := m.nextGroup(moves)
			marking := time.Duration(len(next)) * c.held
			m.groups.learnHolds(next, marking, marking+saved)
			sizes = append(sizes, len(next))
		}
		if !slices.Equal(sizes, []int{c.first, c.last, c.last}) {
			t.Errorf("%+v: the groups have %v slots", c, sizes)
		}
	}
}

func TestRoomMustSufficeForAllLanes(t *testing.T) {
	in := intake{now: serverinfo.Stats{LimitBytes: 150 << 20}}
	if one, three := in.surelyTakes(1<<20, 1), in.surelyTakes(1<<20, 3); !one || three {
		t.Errorf("a megabyte fits from one lane: %t, from three: %t", one, three)
	}
}
