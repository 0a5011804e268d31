package slot

import (
	"fmt"
	"slices"
	"testing"
)

// TestProtocol checks that clients, which know only protocol slots, look for
// every key on the node that owns it.
func TestProtocol(t *testing.T) {
	for _, n := range []Count{1024, 4096, 16384, 32768} {
		// For every n, these ranges consist of whole slots.
		shares := Even(DefaultCount/16, nodes(3))
		owner := map[Slot]int{}
		for node := range 3 {
			ranges, err := Count(1024).FromProtocol(Count(1024).Protocol(shares.Owned(node)))
			if err != nil || !slices.Equal(ranges, shares.Owned(node)) {
				t.Fatalf("%v, %v: want %v", ranges, err, shares.Owned(node))
			}
			own, err := n.FromProtocol(Count(1024).Protocol(ranges))
			if err != nil {
				t.Fatal(err)
			}
			for s := range In(own) {
				owner[s] = node
			}
		}
		for i := range 1000 {
			key := fmt.Appendf(nil, "key:%d", i)
			if known := shares.Owner(Of(key) / 16); owner[n.Of(key)] != known || !slices.Contains(n.Sharing(Of(key)), n.Of(key)) {
				t.Fatalf("%d slots: clients look for %s on node %d, but node %d owns it", n, key, known, owner[n.Of(key)])
			}
		}
	}
	for _, partial := range []Range{{1, 15}, {0, 14}, {8, 23}, {5, 5}} {
		if got, err := Count(1024).FromProtocol([]Range{partial}); err == nil {
			t.Errorf("FromProtocol(%v) = %v, want an error", partial, got)
		}
	}
	if got, err := Count(1024).FromProtocol([]Range{{0, 7}, {8, 15}}); err != nil || !slices.Equal(got, []Range{{0, 0}}) {
		t.Errorf("FromProtocol of both halves of slot 0 = %v, %v; want slot 0", got, err)
	}
	if got := Count(32768).Protocol([]Range{{16000, 17000}, {20000, 20001}}); !slices.Equal(got, []Range{{16000, 16383}}) {
		t.Errorf("Protocol with 32768 slots = %v, want 16000-16383", got)
	}
}
