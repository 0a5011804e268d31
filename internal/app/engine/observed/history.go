package observed

import (
	"maps"
	"sync"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// quietTime ends a migration. Movers pause for a second or so between two nodes or two
// commands, to let gossip settle; a longer pause is not counted as migration time.
const quietTime = 3 * time.Second

// history divides readings into migrations. It reads no clock.
type history struct {
	owners
	own []bool // by slot: the run moves it

	firstView, lastView time.Time // when the slot map was read
	lastReading         time.Time // also one that failed

	surveyGap time.Duration // for which a slot may be open unseen
	// stale holds the slots that were open in the first view. They may be abandoned, and
	// so are no sign of a migration.
	stale map[slot.Slot]string

	emptied sync.Map // by the id of each node of a move: whether it has no slots left

	migrations []*Migration
	current    *Migration // has shown a sign within quietTime; no slot need have moved yet
	lastSign   time.Time
	handedOver bool    // the last reading showed a new owner
	calm       *period // since the last migration
	pending    *period // follows current.during, and joins it if another slot moves
}

func newHistory(own []slot.Slot, onlyKeyByKey bool) *history {
	h := &history{own: make([]bool, slot.DefaultCount), calm: newPeriod(), pending: newPeriod()}
	h.onlyKeyByKey = onlyKeyByKey
	for _, s := range own {
		h.own[s] = true
	}
	return h
}

// add takes a reading, with the requests that have ended since the last one. The view is nil
// if it could not be read. add returns the id of a node that has given slots away, or "".
func (h *history) add(now time.Time, view *clusternodes.View, requests *period) (source string) {
	if h.lastReading.IsZero() {
		if view != nil {
			h.stale = maps.Clone(view.Open)
		}
		h.firstView = now
		h.lastView = now
		h.lastReading = now
	}
	requests.from = h.lastReading
	requests.until = now
	moves, open := h.changes(view)
	open = open || requests.redirects.Ask > 0
	if open || len(moves) > 0 {
		if h.current == nil {
			h.begin(now, requests.longest)
		}
		h.current.keyByKey = h.current.keyByKey || open
		h.lastSign = now
	}
	h.pending.absorb(requests)
	if len(moves) > 0 {
		h.current.add(moves, h.lastView, now)
		source = moves[0].from.ID
	}
	for _, m := range moves {
		if h.stale[m.slot] != "" {
			h.current.underWay = true
			h.current.keyByKey = true
			delete(h.stale, m.slot)
		}
	}
	switch {
	case h.current == nil:
		h.calm.absorb(h.pending)
	case len(moves) > 0 || h.handedOver: // requests that a handover has held end after it
		h.current.during.absorb(h.pending)
	case view != nil && now.Sub(h.lastSign) >= quietTime:
		h.end()
	}
	h.handedOver = len(moves) > 0
	h.lastReading = now
	if view != nil {
		h.lastView = now
	}
	return source
}

// changes returns the slots that others have moved since the last view, and whether they have one open.
func (h *history) changes(view *clusternodes.View) (moves []move, open bool) {
	if view == nil {
		return nil, false
	}
	for _, m := range h.update(view) {
		if !h.own[m.slot] {
			moves = append(moves, m)
			source, _ := view.Primary(m.from.ID)
			h.emptied.Store(m.from.ID, len(source.Owned) == 0)
			h.emptied.Store(m.to.ID, false)
		}
	}
	for s := range view.Open {
		open = open || (!h.own[s] && h.stale[s] == "")
	}
	return moves, open
}

// begin starts a migration at its first sign. A big key may have blocked its node for long
// before that, which shows as the stall of a request.
func (h *history) begin(now time.Time, stall time.Duration) {
	h.current = &Migration{
		firstSign: now, lead: max(now.Sub(h.lastView)/2, stall), keyByKey: h.onlyKeyByKey, underWay: h.lastView.Equal(h.firstView),
		firstGap: h.surveyGap, moved: map[slot.Slot]bool{}, before: h.calm, during: newPeriod(), after: newPeriod(),
	}
}

// end ends the current migration, or drops it if no slot has moved.
func (h *history) end() {
	if m := h.current; len(m.moved) > 0 {
		h.migrations = append(h.migrations, m)
		h.calm = m.after
	}
	h.calm.absorb(h.pending)
	h.current = nil
}

// finish is called after the last reading.
func (h *history) finish() {
	if h.current == nil {
		return
	}
	if h.lastView.Sub(h.lastSign) < idleInterval {
		h.current.unfinished = true
		h.current.during.absorb(h.pending)
	}
	h.end()
}
