package store

import (
	"testing"

	"slotbench/internal/redis/slot"
)

func sweepFill(st Store, s slot.Slot) {
	t := st.Lock(s, 0)
	t.Set([]byte("key"), Entry{Type: String, Value: []byte("value")})
	st.Unlock(s)
}

func TestSweepDeletesMarkedForeignSlots(t *testing.T) {
	st := NewArena(slot.DefaultCount, 1)
	w := StartSweeper(st, func() int64 { return 0 }, nil)
	defer w.Close()
	for s := range slot.Slot(3) {
		sweepFill(st, s)
	}
	w.Mark(0, func(slot.Slot) bool { return true })
	w.Mark(1, func(slot.Slot) bool { return false })
	for s, want := range []int64{0, 1, 1} {
		w.Sweep(slot.Slot(s))
		if got := st.Account(slot.Slot(s)).Keys; got != want {
			t.Errorf("slot %d has %d keys, want %d", s, got, want)
		}
	}
	sweepFill(st, 0) // the slot belongs to this node again, so its new keys must stay
	w.Sweep(0)
	if st.Account(0).Keys != 1 {
		t.Error("a second Sweep deleted a key that was added after the first")
	}
}

func TestSweepWaitsForHandover(t *testing.T) {
	st := NewArena(slot.DefaultCount, 1)
	asked, swept := 0, make(chan struct{})
	w := StartSweeper(st, func() int64 { return 0 }, func() bool {
		asked++
		if asked > 2 {
			close(swept)
		} else if st.Account(0).Keys != 1 {
			t.Error("a key was deleted while writes were held back")
		}
		return asked <= 2
	})
	defer w.Close()
	sweepFill(st, 0)
	w.Mark(0, func(slot.Slot) bool { return true })
	w.Wake()
	<-swept
	if w.Marked(0) {
		t.Error("the slot is still marked after the sweep")
	}
}
