package store

import (
	"fmt"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// steppedObject is a Prefetcher with two steps.
type steppedObject struct {
	testObject
	onStep func(step int, element []byte)
}

func (o *steppedObject) Prefetch(step int, element []byte) bool {
	o.onStep(step, element)
	return step == 0
}

// TestPrefetchInterleavesObjects has a key in each of four slots. Slot 2 is
// locked, and the key of slot 3 is deleted between two steps.
func TestPrefetchInterleavesObjects(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	var seen seenKeys
	var hints []Hint
	var steps []string
	for s := range slot.Slot(4) {
		key := []byte("key")
		for !seen.add(a.hash(key)) { // the seed is random
			key = append(key, '+')
		}
		o := &steppedObject{onStep: func(step int, element []byte) {
			if _, free := a.TryLock(s, 0); free {
				t.Fatalf("slot %d is not locked in step %d", s, step)
			}
			steps = append(steps, fmt.Sprint(string(element), step))
			if s == 0 && step == 1 {
				a.Lock(3, 0).Delete(hints[3].Key)
				a.Unlock(3)
			}
		}}
		a.Lock(s, 0).Set(key, Entry{Type: Hash, Object: o})
		a.Unlock(s)
		hints = append(hints, Hint{Slot: s, Key: key, Element: []byte{'a' + byte(s)}})
	}
	a.Lock(2, 0)
	defer a.Unlock(2)
	a.Prefetch(hints)
	if want := []string{"a0", "b0", "d0", "a1", "b1"}; !slices.Equal(steps, want) {
		t.Errorf("got the steps %v, want %v", steps, want)
	}
}
