package nodes

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestNewOwner tests a move of slot 7 from a to b. In some cases another
// program moves the slot to c. newOwner must find c in node a's view.
func TestNewOwner(t *testing.T) {
	from, to := node{Node: slot.Node{ID: "a"}}, node{Node: slot.Node{ID: "b"}}
	for _, row := range []struct{ open, third, want string }{
		{"[7->-b]", "master", ""},
		{"[7->-c]", "master", "c"},
		{"[7->-c]", "master,fail", ""}, // b has replaced c
		{"[7->-c]", "slave", ""},       // c works again, as a replica of b
		{"", "master", ""},
	} {
		view, err := ParseView(fmt.Sprintf("a 127.0.0.1:1@1 myself,master - 0 0 1 connected 0-100 %s\n"+
			"b 127.0.0.1:2@2 master - 0 0 2 connected 101-16383\nc 127.0.0.1:3@3 %s - 0 0 3 connected\n", row.open, row.third), "")
		if err != nil {
			t.Fatal(err)
		}
		if got := newOwner(view, 7, from, to); got != row.want {
			t.Errorf("open %q, c is %s: %q, want %q", row.open, row.third, got, row.want)
		}
	}
}

func TestHasMoved(t *testing.T) {
	nodes := []node{{Node: slot.Node{ID: "a"}}, {Node: slot.Node{ID: "b"}}, {Node: slot.Node{ID: "c"}}}
	for owner, want := range map[string]bool{"a": false, "b": true, "c": true, "the replica of a": false, "": false} {
		if got := hasMoved(nodes, owner, 0); got != want {
			t.Errorf("owner %q: hasMoved = %v, want the opposite", owner, got)
		}
	}
}
