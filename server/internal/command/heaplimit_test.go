package command

import (
	"testing"

	"slotbench/server/internal/store"
)

func TestCollectorKeepsToTheLimits(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		what                                           string
		maxmemory, container, live, holes, store, want int64
	}{
		{"a container", 0, 1000, 200, 0, 100, 900 - 16 - 100},
		{"one that is smaller than maxmemory", 5000, 1000, 200, 0, 0, 900 - 16},
		{"full of hashes", 200, 1000, 190, 0, 10, 260 - 16 - 10},
		{"full of strings", 200, 1000, 5, 0, 250, 5 + 12},
		{"fragmented", 200, 1000, 190, 100, 0, 290 + 12},
		{"beyond every limit", 200, 1000, 2000, 0, 0, 2120},
	} {
		var h heapLimit
		var got int64
		for range samplesKept {
			got = h.choose(c.maxmemory*mb, c.container*mb, memoryFigures{live: c.live * mb, active: c.holes * mb}, store.Footprint{Taken: c.store * mb})
		}
		if got != c.want*mb {
			t.Errorf("%s: the limit is %d MiB, want %d", c.what, got/mb, c.want)
		}
	}
}

func TestOnlyLastingMemoryEvicts(t *testing.T) {
	const mb = 1 << 20
	b := newTestContext(t, nil)
	b.measureMemory(memoryFigures{live: 5 * mb}, store.Footprint{})
	b.maxmemory.others.Store(5 * mb)
	b.maxmemory.bytes.Store(1 << 40)
	var g garbage
	for i, step := range []struct{ live, want int64 }{{90, 5}, {5, 5}, {30, 5}, {90, 5}, {30, 5}, {60, 30}, {6, 6}} {
		b.measureMemory(memoryFigures{cycles: int64(i + 1), live: step.live * mb}, store.Footprint{})
		b.maxmemory.confirmRise(g.lastingRise(b.maxmemory.rise.Load()))
		if got := b.maxmemory.others.Load() / mb; got != step.want {
			t.Errorf("sample %d: %d of %d MiB count, want %d", i, got, step.live, step.want)
		}
	}
	b.scripting.anyLong.Store(true)
	for cycle := range int64(2) {
		b.measureMemory(memoryFigures{cycles: 100 + cycle, live: 90 * mb}, store.Footprint{})
	}
	if b.maxmemory.rise.Load() != 0 {
		t.Error("the memory of a running script is about to count")
	}
	before := b.excess()
	if b.Replies().Hold(40*mb, 50*mb); b.excess() != before+40*mb {
		t.Errorf("40 MiB of waiting replies count as %d bytes", b.excess()-before)
	}
}

func TestSpareBuffersAreNoUsedMemory(t *testing.T) {
	const mb = 1 << 20
	b := newTestContext(t, nil)
	b.measureMemory(memoryFigures{}, store.Footprint{}) // forget what the test process had at the start
	cycles := int64(0)
	for _, step := range []struct {
		what                       string
		live, spare, dropped, want int64
		uncollected                bool
	}{
		{what: "at first", live: 5, want: 5},
		{what: "a loop keeps buffers", live: 45, spare: 40, want: 5},
		{what: "more have followed the collection", live: 45, spare: 20, want: 5},
		{what: "other memory has grown", live: 72, want: 12},
		{what: "the buffers were dropped after the collection", live: 72, spare: -60, dropped: 60, want: 12},
		{what: "buffers are in use", live: 72, want: 72},
		{what: "some have become spare", live: 72, spare: 25, want: 47},
		{what: "the others have, after the last collection", live: 72, spare: 35, uncollected: true, want: 12},
	} {
		b.Replies().AddSpares(int(step.spare*mb), step.dropped*mb)
		if !step.uncollected {
			cycles++
		}
		used := b.measureMemory(memoryFigures{cycles: cycles, live: step.live * mb}, b.footprint())
		if counted := b.countedBytes(); counted != step.want*mb || used != counted {
			t.Errorf("%s: %d of %d MiB count, want %d for both", step.what, counted/mb, used/mb, step.want)
		}
	}
}
