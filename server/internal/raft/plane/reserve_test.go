package plane

import (
	"context"
	"testing"

	"slotbench/server/internal/raft"
)

// TestCreatorWithANewIDWaitsForItself: an earlier creation was undone after this one had listed
// its nodes. The creator must still wait for its own reservation, and not dial itself.
func TestCreatorWithANewIDWaitsForItself(t *testing.T) {
	p := &Plane{reserved: make(chan struct{}, 1)}
	p.reserved <- struct{}{}
	p.self.Store(&raft.Node{ID: "new"})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.reserve(ctx, ctx, Contact{ID: "old"}); err != context.Canceled {
		t.Errorf("got %v, want the end of the wait", err)
	}
}
