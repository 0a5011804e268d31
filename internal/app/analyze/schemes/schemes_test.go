package schemes

import (
	"fmt"
	"math"
	"testing"
)

// Every scheme must spread keys evenly. When a node is added, about as many
// keys must move as theory predicts. Except with modulo, moved keys must go to
// the new node.
func TestScaling(t *testing.T) {
	const keys, nodes = 60_000, 10
	for _, test := range []struct {
		kind        newScheme
		most        float64 // largest accepted ratio of the maximum to the mean
		moved, band float64
		onlyToNew   bool
	}{
		{Modulo, 1.05, 10.0 / 11, 0.01, false},
		{ring(400), 1.2, 1.0 / 11, 0.03, true},
		{rendezvous, 1.05, 1.0 / 11, 0.01, true},
		{jump, 1.05, 1.0 / 11, 0.01, true},
		{hashSlots(nodes), 1.05, 1.0 / 11, 0.01, true},
	} {
		before, after := test.kind(nodes), test.kind(nodes+1)
		load := make([]int, nodes)
		moved := 0
		for i := range keys {
			key := fmt.Appendf(nil, "user:%d", i)
			from, to := before.Place(key), after.Place(key)
			load[from]++
			if from == to {
				continue
			}
			moved++
			if test.onlyToNew && to != nodes {
				t.Fatalf("%s: key %s moved from node %d to node %d; want moves only to the new node", before.name, key, from, to)
			}
		}
		most := 0
		for _, n := range load {
			most = max(most, n)
		}
		if over := float64(most) * nodes / keys; over > test.most {
			t.Errorf("%s: max/mean = %.3f, want at most %v", before.name, over, test.most)
		}
		if share := float64(moved) / keys; math.Abs(share-test.moved) > test.band {
			t.Errorf("%s: share of keys moved = %.4f, want %.4f", before.name, share, test.moved)
		}
	}
}

// The published test vectors of jump consistent hashing use numbers as keys, so
// they do not apply here. Instead, the test checks that a key only ever moves to
// the new node.
func TestJumpIsMonotone(t *testing.T) {
	for i := range 500 {
		key := fmt.Appendf(nil, "%d", i)
		last := 0
		for n := 1; n < 60; n++ {
			node := jump(n).Place(key)
			if node != last && node != n-1 {
				t.Fatalf("key %d moved from node %d to node %d on growing to %d nodes; want moves only to the new node", i, last, node, n)
			}
			last = node
		}
	}
}

// maxOverMean must agree with the distribution of many keys.
func TestRingShares(t *testing.T) {
	if over := NewRing(1, 7, 3).MaxOverMean(); math.Abs(over-1) > 1e-9 {
		t.Errorf("max/mean of a ring with one node = %v, want 1", over)
	}
	ring := NewRing(5, 50, 1)
	counts := make([]float64, 5)
	const keys = 200_000
	for i := range keys {
		counts[ring.place(fmt.Appendf(nil, "k%d", i))]++
	}
	most := 0.0
	for _, n := range counts {
		most = max(most, n*5/keys)
	}
	if over := ring.MaxOverMean(); math.Abs(over-most) > 0.02 {
		t.Errorf("max/mean is %v by arc length but %v by key count; want them within 0.02", over, most)
	}
}
