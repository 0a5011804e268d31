package nodes

import (
	"testing"

	"slotbench/internal/redis/slot"
)

func TestHasMoved(t *testing.T) {
	nodes := []node{{Node: slot.Node{ID: "a"}}, {Node: slot.Node{ID: "b"}}, {Node: slot.Node{ID: "c"}}}
	for owner, want := range map[string]bool{"a": false, "b": true, "c": true, "the replica of a": false, "": false} {
		if got := hasMoved(nodes, owner, 0); got != want {
			t.Errorf("owner %q: hasMoved = %v, want the opposite", owner, got)
		}
	}
}
