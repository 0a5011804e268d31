package command

import (
	"math"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
)

// scriptQueues holds the clients whose scripts wait for an occupied slot. If all of
// them were resumed together, the first slow script would occupy the slot again,
// and all others would only be parked once more. So they are resumed in turns:
//
//	the slot becomes free             the first scriptsPerTurn clients
//	a script has ended on the loop    all clients of its slot, whose scripts are probably fast
//	neither within turnTimeout        all clients of free slots
//
// occupancy.mu guards the fields.
type scriptQueues struct {
	bySlot map[slot.Slot][]func()
	any    atomic.Bool // bySlot is not empty; read without the lock
	timer  *time.Timer // nil until a client has been left in its queue
}

const (
	scriptsPerTurn = 2
	// turnTimeout covers resumed clients that run no script, for example because
	// they have disconnected.
	turnTimeout = 10 * time.Millisecond
)

// awaitTurn works like awaitVacant, for a client that wants to run a script.
func (o *occupancy) awaitTurn(s slot.Slot, resume func()) bool {
	if !o.has(s) {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.has(s) {
		return false
	}
	q := &o.scripts
	if q.bySlot == nil {
		q.bySlot = make(map[slot.Slot][]func())
	}
	q.bySlot[s] = append(q.bySlot[s], resume)
	q.any.Store(true)
	return true
}

// take removes up to n clients from the queue of a slot, and appends them to wake.
func (q *scriptQueues) take(wake []func(), s slot.Slot, n int) []func() {
	queue := q.bySlot[s]
	if n < len(queue) {
		q.bySlot[s] = queue[n:]
		return append(wake, queue[:n]...)
	}
	delete(q.bySlot, s)
	q.any.Store(len(q.bySlot) > 0)
	return append(wake, queue...)
}

// takeTurns removes up to n clients from the queue of each free slot, and appends
// them to wake. The caller must hold o.mu.
func (o *occupancy) takeTurns(wake []func(), n int) []func() {
	q := &o.scripts
	left := false
	for s, queue := range q.bySlot {
		if !o.has(s) {
			left = left || len(queue) > n
			wake = q.take(wake, s, n)
		}
	}
	switch {
	case !left:
	case q.timer == nil:
		q.timer = time.AfterFunc(turnTimeout, o.endTurns)
	default:
		q.timer.Reset(turnTimeout)
	}
	return wake
}

// endTurns resumes all clients whose scripts wait for a free slot.
func (o *occupancy) endTurns() {
	o.mu.Lock()
	wake := o.takeTurns(nil, math.MaxInt)
	o.mu.Unlock()
	resumeAll(wake)
}

// passTurn must be called when a script has ended or was refused on the event loop,
// and has unlocked its slot.
func (o *occupancy) passTurn(s slot.Slot) {
	if !o.scripts.any.Load() {
		return
	}
	o.mu.Lock()
	wake := o.scripts.take(nil, s, math.MaxInt)
	o.mu.Unlock()
	resumeAll(wake)
}
