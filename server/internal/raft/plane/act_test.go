package plane

import (
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// TestLostSlotKeepsKeysUntilLoaded publishes the loss of a slot while the node is
// loading. The rest of its append-only file may need the slot's keys.
func TestLostSlotKeepsKeysUntilLoaded(t *testing.T) {
	const lost = 5
	self := raft.Node{ID: strings.Repeat("a", 40), Host: "127.0.0.1", Port: 1}
	other := raft.Node{ID: strings.Repeat("b", 40), Host: "127.0.0.1", Port: 2}
	before := raft.NewState(self.ID, slot.MinCount, 1000, self)
	after := raft.NewState(self.ID, slot.MinCount, 1000, self)
	after.Nodes = append(after.Nodes, other)
	after.Owners[lost] = 1

	keys := store.NewArena(slot.MinCount, 1)
	keys.Lock(lost, 0).Set([]byte("key"), store.Entry{Type: store.String, Value: []byte("value")})
	keys.Unlock(lost)
	p := &Plane{config: Config{Store: keys}, sweeper: store.StartSweeper(keys, func() int64 { return 0 }, nil)}
	defer p.sweeper.Close()
	p.self.Store(&self)
	p.settings.Store(&Settings{})
	p.Holder = topology.NewHolder(p.mapOf(before, starting))
	keysAfterSweep := func() int64 {
		p.sweepStrayKeys(after)
		p.sweeper.Sweep(lost)
		return keys.Account(lost).Keys
	}

	p.publish(after, "")
	if got := keysAfterSweep(); got != 1 {
		t.Errorf("%d keys while loading, want 1", got)
	}
	p.loaded.Store(true)
	if got := keysAfterSweep(); got != 0 {
		t.Errorf("%d keys after loading, want 0", got)
	}
}
