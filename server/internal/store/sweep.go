package store

import (
	"context"
	"sync"
	"time"

	"slotbench/internal/redis/slot"
)

// Sweeper deletes the keys of slots that now belong to another node. It works
// in short steps in the background. If a slot is about to belong to this node
// again, Sweep deletes its old keys at once. The methods lock the slots
// themselves.
type Sweeper struct {
	store     Store
	nowMillis func() int64
	held      func() bool
	// stale reports for each slot whether its keys must be deleted, because
	// they are older than the slot's move to another node. An element is
	// guarded by the slot's lock.
	stale   []bool
	woken   chan struct{} // holds no more than one token, since each sweep checks every slot
	ending  context.Context
	end     context.CancelFunc
	running sync.WaitGroup
}

// heldPause is the interval at which Sweeper.held is polled while deletions
// must wait.
const heldPause = 100 * time.Millisecond

// StartSweeper starts a Sweeper. The caller must Close it. nowMillis returns the
// time in Unix milliseconds. The held callback reports whether background
// deletions must wait. It is called while a slot is locked, and may be nil.
func StartSweeper(st Store, nowMillis func() int64, held func() bool) *Sweeper {
	w := &Sweeper{
		store:     st,
		nowMillis: nowMillis,
		held:      held,
		stale:     make([]bool, st.Count()),
		woken:     make(chan struct{}, 1),
	}
	w.ending, w.end = context.WithCancel(context.Background())
	w.running.Go(w.run)
	return w
}

// Mark marks a slot's current keys for deletion, provided that foreign(s)
// confirms that the slot belongs to another node. That callback runs while the
// slot is locked. The keys are deleted after the next Wake.
func (w *Sweeper) Mark(s slot.Slot, foreign func(slot.Slot) bool) {
	t := w.store.Lock(s, w.nowMillis())
	defer w.store.Unlock(s)
	w.stale[s] = t.Len() > 0 && foreign(s)
}

// Wake starts the deletion of all marked keys in the background.
func (w *Sweeper) Wake() {
	select {
	case w.woken <- struct{}{}:
	default:
	}
}

// Sweep deletes a slot's keys at once if they are marked. Call it before the
// slot belongs to this node again.
func (w *Sweeper) Sweep(s slot.Slot) { w.sweep(s, nil) }

// shedPerStep is the number of keys that a sweep deletes each time it locks a
// slot, if replicas or the append-only file need their names.
const shedPerStep = 256

// sweep deletes a slot's keys if they are marked. If held() is true, sweep
// keeps the remaining keys and returns true.
func (w *Sweeper) sweep(s slot.Slot, held func() bool) (later bool) {
	for more := w.Marked(s); more && !later; {
		w.store.Step(s, w.nowMillis(), func(t Table) {
			later = w.stale[s] && held != nil && held()
			if w.stale[s] && !later {
				w.stale[s] = t.ShedSome(shedPerStep)
			}
			more = w.stale[s]
		})
	}
	return later
}

// Empty deletes all keys of a slot at once, even if they are not marked,
// provided that foreign(s) confirms that the slot belongs to another node. That
// callback runs while the slot is locked.
func (w *Sweeper) Empty(s slot.Slot, foreign func(slot.Slot) bool) {
	w.Mark(s, foreign)
	w.Sweep(s)
}

// Marked reports whether the keys of a slot are marked for deletion.
func (w *Sweeper) Marked(s slot.Slot) bool {
	w.store.Lock(s, w.nowMillis())
	defer w.store.Unlock(s)
	return w.stale[s]
}

// Close stops the background work. Marked keys stay until Sweep is
// called.
func (w *Sweeper) Close() {
	w.end()
	w.running.Wait()
}

func (w *Sweeper) run() {
	for {
		select {
		case <-w.ending.Done():
			return
		case <-w.woken:
		}
		for s := range int(w.store.Count()) {
			for w.ending.Err() == nil && w.sweep(slot.Slot(s), w.held) {
				select {
				case <-w.ending.Done():
				case <-time.After(heldPause):
				}
			}
			if w.ending.Err() != nil {
				return
			}
		}
	}
}
