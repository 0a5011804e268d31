package gossip

import "testing"

// TestThreeNodesMeet joins three nodes into a cluster with two CLUSTER MEET
// commands. All nodes must then agree on the owners of the slots.
func TestThreeNodesMeet(t *testing.T) {
	w := newWorld(t, 3)
	a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
	a.meet(b)
	b.meet(c)
	w.until("all nodes know each other", w.acquainted)
	if host := a.Map().Self().Host; host != "127.0.0.1" {
		t.Errorf("a node's own address is %q, want 127.0.0.1, where the other nodes reach it", host)
	}
	a.take(0, 5000)
	b.take(5001, 10000)
	c.take(10001, 16383)
	w.until("all nodes agree and serve", w.agree)
	epochs := map[uint64]bool{}
	for _, s := range w.nodes {
		epochs[s.self.epoch] = true
	}
	if len(epochs) != 3 {
		t.Errorf("the epochs collide: %v", epochs)
	}
}

// In TestElection, a primary dies. It must be marked as failed, and its replica
// must be elected. When the old primary returns, it must follow the new one.
func TestElection(t *testing.T) {
	w := cluster(t, 3, 1)
	old, successor := w.nodes[0], w.nodes[3]
	old.kill()
	w.until("the primary has failed", func() bool { return successor.self.of != nil && successor.self.of.is(Failed) })
	took := w.until("its replica has its slots", func() bool { return w.agree() && successor.Map().Owns(0) })
	if took < 500 || took > 2500 {
		t.Errorf("the election took %d ms, want 500 to 2500", took)
	}
	if successor.copies != "" {
		t.Errorf("the new primary still replicates from %q", successor.copies)
	}
	old.revive()
	w.until("the old primary follows the new one", func() bool { return old.self.of != nil && old.self.of.id == successor.id() && w.agree() })
	if old.copies != "7003" {
		t.Errorf("the old primary replicates from %q, want its successor", old.copies)
	}
}
