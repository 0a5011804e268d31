package command

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// TestGarbageCollectionIsDue checks the result of garbage.due for a sequence of
// heap samples.
func TestGarbageCollectionIsDue(t *testing.T) {
	const mb = 1 << 20
	g := garbage{heap: 4 * mb}
	cycles := int64(0)
	sample := func(what string, heap, dropped int64, want bool) {
		t.Helper()
		if got := g.due(heap, dropped, cycles); got != want {
			t.Errorf("%s: due returned %v, want the opposite", what, got)
		}
	}
	idle := func(what string, heap, dropped int64, want bool) {
		t.Helper()
		for range idleSamples - 1 {
			sample(what+", too soon", heap, dropped, false)
		}
		sample(what, heap, dropped, want)
	}
	idle("unchanged heap", 4*mb, 0, false)
	idle("slightly larger heap", 5*mb-1, 0, false)
	cycles++
	sample("a large command during which the runtime collected", 23*mb, 0, false)
	idle("the large command's buffers are garbage", 23*mb, 0, true)
	g.collected(12*mb, 0, cycles+1)
	cycles++
	idle("a large set is still live", 12*mb, 0, false)
	sample("the large set is deleted", 12*mb, 8*mb, true)
	g.collected(4*mb, 8*mb, cycles)
	idle("no garbage is left", 4*mb, 8*mb, false)
	g.collected(400*mb, 8*mb, cycles)
	idle("little garbage relative to a large heap", 450*mb, 20*mb, false)
	sample("a lot of garbage relative to a large heap", 450*mb, 100*mb, true)
	for range 10 * idleSamples {
		cycles++
		sample("the runtime collects all the time", 900*mb, 300*mb, false)
	}
}

// idleNode is a node without clients or other activity.
type idleNode struct{ quietNode }

func (idleNode) Info() NodeInfo { return NodeInfo{} }

func (idleNode) Traffic() (in, out int64) { return 0, 0 }

func (idleNode) ReplicaTraffic() int64 { return 0 }

// TestDeletedObjectsAreGarbage deletes a large set in several ways. Each time,
// the store must count its memory as garbage.
func TestDeletedObjectsAreGarbage(t *testing.T) {
	b := newTestContext(t, nil)
	var members strings.Builder
	for i := range 60_000 {
		fmt.Fprintf(&members, " member:%d", i)
	}
	for _, deletion := range []string{"UNLINK k", "FLUSHALL", "SINTERSTORE k none", "SPOP k 59000", "SET k v"} {
		b.runToEnd("SADD k" + members.String())
		before := b.footprint().Dropped
		b.runToEnd(deletion)
		if dropped := b.footprint().Dropped - before; dropped < minGarbageBytes {
			t.Errorf("%s counted only %d bytes as garbage, want at least minGarbageBytes", deletion, dropped)
		}
	}
}

// TestIdleServerCollects calls Tick until the server has collected its startup
// garbage. The test itself allocates no memory, so the runtime has no reason to
// start a collection.
func TestIdleServerCollects(t *testing.T) {
	b := newTestContext(t, nil)
	b.Node = idleNode{}
	held := make([]byte, 2*minGarbageBytes)
	for ticks := 0; b.vitals.garbage.heap < int64(len(held)); ticks++ {
		if ticks == 100 {
			t.Fatal("the idle server did not collect garbage within 100 ticks")
		}
		b.NowMillis += sampleMillis
		b.Tick(b.NowMillis)
	}
	runtime.KeepAlive(held)
}
