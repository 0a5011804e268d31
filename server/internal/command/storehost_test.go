package command

import (
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// TestStepParksTheClientsOfItsSlot sends commands during a step of background
// work. The event loop must not wait, and the parked client must get its turn
// before the next step.
func TestStepParksTheClientsOfItsSlot(t *testing.T) {
	b := newTestContext(t, nil)
	resumed, rounds := false, 0
	b.Client.Resume = func() { resumed = true }
	b.AwaitRound = func() {
		rounds++
		if !resumed {
			t.Error("the step waits for a client that it has not resumed")
		}
		b.expect("INCR moving", ":1\r\n")
	}
	moving := slot.Of([]byte("moving"))
	b.Store.Step(moving, 0, func(store.Table) { b.expect("INCR staying", ":1\r\n") })
	b.Store.Step(moving, 0, func(store.Table) {
		b.Args = words("INCR moving")
		p := b.Prepare(b.Args)
		if outcome := b.Run(p, 0); outcome != Parked {
			t.Errorf("the outcome is %v, want Parked", outcome)
		}
	})
	if rounds != 1 {
		t.Errorf("the steps have waited for %d rounds, want 1", rounds)
	}
}
