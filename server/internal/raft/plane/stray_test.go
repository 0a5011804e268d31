package plane

import (
	"context"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// TestImportedKeysAwaitTheDecision plays events at the target of a move, which has just
// started and has a lease. A key that arrives without "await" comes from its files.
func TestImportedKeysAwaitTheDecision(t *testing.T) {
	const at = 5
	slots := []slot.Slot{at}
	source := raft.Node{ID: strings.Repeat("a", 40), Host: "127.0.0.1", Port: 1}
	self := raft.Node{ID: strings.Repeat("b", 40), Host: "127.0.0.1", Port: 2}
	state := func(owner int16, moves ...raft.Move) *raft.State {
		s := raft.NewState(source.ID, slot.MinCount, 1000, source)
		s.Nodes, s.Owners[at], s.Moves = append(s.Nodes, self), owner, moves
		return s
	}
	states := map[string]*raft.State{"unmoved": state(0), "taken": state(1),
		"moving": state(0, raft.Move{Source: source.ID, Target: self.ID, Ranges: slot.Ranges(slots)})}
	for events, want := range map[string]int64{
		"key moving taken":             1,
		"key moving empty taken":       1,
		"key moving unmoved":           0,
		"key moving await":             0,
		"key moving expire await":      0,
		"key moving await key unmoved": 1, // the state lags behind the next move
		"moving await key empty":       0,
		"moving await key close empty": 1,
	} {
		t.Run(events, func(t *testing.T) {
			keys := store.NewArena(slot.MinCount, 1)
			p := &Plane{config: Config{Store: keys}, began: time.Now(), sweeper: store.StartSweeper(keys, func() int64 { return 0 }, nil)}
			defer p.sweeper.Close()
			p.ctx, p.end = context.WithCancel(t.Context())
			p.self.Store(&self)
			p.settings.Store(&Settings{})
			p.Holder = topology.NewHolder(p.mapOf(states["unmoved"], starting))
			p.loaded.Store(true)
			p.until.Store(raft.Forever)
			for event := range strings.FieldsSeq(events) {
				switch event {
				case "key":
					keys.Lock(at, 0).Set([]byte("key"), store.Entry{Type: store.String, Value: []byte("value")})
					keys.Unlock(at)
				case "await":
					p.AwaitSlots(slots)
				case "empty":
					p.EmptySlots(slots)
				case "expire":
					p.until.Store(0)
				case "close":
					p.end()
				default:
					p.publish(states[event], "")
					p.sweepStrayKeys(states[event])
				}
				p.sweeper.Sweep(at)
			}
			if got := keys.Account(at).Keys; got != want {
				t.Errorf("%d keys, want %d", got, want)
			}
		})
	}
}
