package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"slotbench/internal/app/analyze/plan"
)

// TestNodesKeepTheirNumbers checks that moved slots and a failover do not change
// the node numbers, which --weights and the plan use.
func TestNodesKeepTheirNumbers(t *testing.T) {
	o := &planOptions{topology: filepath.Join(t.TempDir(), "nodes"), plan: plan.Options{Slots: 16384}}
	read := func(lines string) []string {
		t.Helper()
		if err := os.WriteFile(o.topology, []byte(lines), 0o600); err != nil {
			t.Fatal(err)
		}
		o.plan.Addrs = nil
		if err := o.readTopology(t.Context(), false); err != nil {
			t.Fatal(err)
		}
		return o.plan.Addrs
	}
	const a, b, c = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", "cccccccccccccccccccccccccccccccccccccccc"
	read(a + " 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-5000\n" +
		b + " 10.0.0.2:6379@16379 master - 0 0 2 connected 5001-9000\n" +
		c + " 10.0.0.3:6379@16379 master - 0 0 3 connected 9001-16383\n")
	addrs := read(a + " 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 2-5000\n" +
		b + " 10.0.0.4:6379@16379 master - 0 0 4 connected 1 5001-9000\n" +
		c + " 10.0.0.3:6379@16379 master - 0 0 5 connected 0 9001-16383\n")
	if want := []string{"10.0.0.1:6379", "10.0.0.4:6379", "10.0.0.3:6379"}; !slices.Equal(addrs, want) {
		t.Errorf("the nodes are %v, want %v", addrs, want)
	}
	if first, second, third := o.plan.Current.Owner(0), o.plan.Current.Owner(1), o.plan.Current.Owner(2); first != 2 || second != 1 || third != 0 {
		t.Errorf("slots 0 to 2 belong to nodes %d, %d and %d, want 2, 1 and 0", first, second, third)
	}
}
