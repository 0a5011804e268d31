package slot

import (
	"fmt"
	"slices"
	"testing"
)

// TestProtocol checks that clients, which know only the protocol's slots, find
// every key at its owner.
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
				t.Fatalf("%d slots: clients look for %s at node %d, and node %d has it", n, key, known, owner[n.Of(key)])
			}
		}
	}
	for _, parted := range []Range{{1, 15}, {0, 14}, {8, 23}, {5, 5}} {
		if got, err := Count(1024).FromProtocol([]Range{parted}); err == nil {
			t.Errorf("%v is %v, want an error", parted, got)
		}
	}
	if got, err := Count(1024).FromProtocol([]Range{{0, 7}, {8, 15}}); err != nil || !slices.Equal(got, []Range{{0, 0}}) {
		t.Errorf("two halves of a slot are %v, %v", got, err)
	}
	if got := Count(32768).Protocol([]Range{{16000, 17000}, {20000, 20001}}); !slices.Equal(got, []Range{{16000, 16383}}) {
		t.Errorf("%v", got)
	}
}
