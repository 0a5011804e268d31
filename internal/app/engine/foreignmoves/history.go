package foreignmoves

import (
	"maps"
	"slices"
	"sync"
	"time"

	"slotbench/internal/base/lists"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// quietTime ends a migration. Movers pause for a second or so between two nodes or two
// commands, to let gossip settle; a longer pause is not counted as migration time.
const quietTime = 3 * time.Second

// history divides readings into migrations. It reads no clock.
type history struct {
	owners
	own ownSlots
	// ownMigration says that the servers copy whole slots in their own way, even if they show open ones or answer ASK.
	ownMigration bool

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
	lastGoing  time.Time // when only an atomic migration that the nodes list kept current from ending
	handedOver bool      // the last reading showed a new owner
	calm       *period   // since the last migration, without the trail
	trail      trail
	log        atomicLog

	listed, listedBefore listing // see pushed.go
}

func newHistory(onlyKeyByKey bool) *history {
	h := &history{own: make(ownSlots, slot.DefaultCount), calm: newPeriod()}
	h.trail.scratch = newPeriod()
	h.log.ended = map[string]nodes.LoggedMigration{}
	h.onlyKeyByKey = onlyKeyByKey
	return h
}

// add takes a reading, with the requests that have ended since the last slice. The view is nil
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
	h.trail.add(now, requests)
	recent := h.trail.since(h.lastReading)
	previous := h.last
	moves, open := h.changes(view)
	h.noteFailover()
	open = open || recent.redirects.Ask > 0
	if open || len(moves) > 0 || h.isPushing() {
		if h.current == nil {
			h.begin(now, recent.longest)
		} else {
			h.current.longestRest = max(h.current.longestRest, h.lastView.Sub(h.lastSign))
		}
		h.current.keyByKey = h.current.keyByKey || open
		h.lastSign = now
	}
	if len(moves) > 0 {
		h.current.add(moves, h.lastView, now)
		h.current.noteOwners(&h.owners, moves, previous)
		source = moves[0].from.ID
	}
	for _, m := range moves {
		if h.stale[m.slot] != "" {
			h.current.underWay = true
			h.current.keyByKey = true
			delete(h.stale, m.slot)
		}
	}
	h.lastReading = now
	if view != nil {
		h.lastView = now
	}
	if h.current != nil {
		h.follow(now, len(moves) > 0, view != nil)
	}
	h.handedOver = len(moves) > 0
	return source
}

// Activity describes a migration that is going on, or has rested for less than quietTime.
type Activity struct {
	LastSign    time.Time // such as an open slot
	LastAdvance time.Time // when a slot has moved, or was being copied
}

// activity returns nil if no migration is going on.
func (h *history) activity() *Activity {
	if h.current == nil {
		return nil
	}
	advanced := lists.Latest(h.current.lastMove, lists.Latest(h.lastGoing, h.current.lastListed))
	return &Activity{LastSign: lists.Latest(h.lastSign, h.lastGoing), LastAdvance: advanced}
}

// noteFailover ends the redirects of the latest migrations if the view has shown a failover.
func (h *history) noteFailover() {
	replaced := slices.ContainsFunc(h.changed, func(c Change) bool { return c.Failover })
	for _, m := range []*Migration{h.current, h.trail.cause} {
		if replaced && m != nil && m.failover.IsZero() {
			m.failover = h.lastView.Add(-viewLag)
		}
	}
}

// follow continues or ends the current migration after a reading.
func (h *history) follow(now time.Time, moved, viewed bool) {
	if h.current.pushed {
		h.current.followPushed(now, h.listedBefore, h.listed, moved)
	}
	isQuiet := viewed && now.Sub(lists.Latest(h.lastSign, h.lastGoing)) >= quietTime
	if moved || h.handedOver { // requests that a handover has held end after it
		h.current.released = now
		isQuiet = false
	}
	if isQuiet || now.Sub(h.log.askedAt) >= quietTime {
		h.log.update(now, h.own)
	}
	if isQuiet && len(h.log.goingAt(now, h.current)) > 0 {
		h.lastGoing = now
	} else if isQuiet {
		h.end()
	}
}

// changes returns the slots that others have moved since the last view, and whether they have one open.
func (h *history) changes(view *clusternodes.View) (moves []move, open bool) {
	if view == nil {
		return nil, false
	}
	for _, m := range h.update(view) {
		if !h.own.has(m.slot) {
			moves = append(moves, m)
			source, _ := view.Primary(m.from.ID)
			h.emptied.Store(m.from.ID, len(source.Owned) == 0)
			h.emptied.Store(m.to.ID, false)
		}
	}
	for s := range view.Open {
		open = open || (!h.own.has(s) && h.stale[s] == "")
	}
	return moves, open
}

// begin starts a migration at its first sign. A big key may have blocked its node for long
// before that, which shows as the stall of a request.
func (h *history) begin(now time.Time, stall time.Duration) {
	h.current = &Migration{
		firstSign: now, lead: max(now.Sub(h.lastView)/2, stall), quietUntil: h.lastView, underWay: h.lastView.Equal(h.firstView),
		firstRequests: h.lastReading, firstGap: h.surveyGap, moved: map[slot.Slot]bool{}, before: h.calm, during: newPeriod(), after: newPeriod(),
	}
	if !h.listed.at.IsZero() {
		h.current.beginPushed(h.listedBefore)
	}
}

// end ends the current migration, or drops it if no slot has moved or is being copied.
func (h *history) end() {
	m := h.current
	h.current = nil
	going := h.log.goingAt(h.lastView, m)
	if len(m.moved) == 0 && len(going) == 0 && (len(h.listed.copying) == 0 || h.last == nil) {
		return
	}
	for _, transit := range h.listed.copying {
		m.addCopying(nodes.LoggedMigration{Transit: transit}, h.last, h.own)
	}
	for _, task := range going {
		m.addCopying(task, h.last, h.own)
	}
	notBefore := h.firstView
	if n := len(h.migrations); n > 0 {
		notBefore = h.migrations[n-1].ended
	}
	m.keyByKey = m.keyByKey || (h.onlyKeyByKey && !h.log.forbidden())
	m.keyByKey = m.keyByKey && !h.ownMigration
	done := h.log.behind(m)
	m.resting = m.mayResume(len(done), h.lastView.Sub(h.lastSign))
	m.timeBySigns()
	m.timeByListings(len(h.listed.copying) > 0, h.lastView)
	m.timeByLog(done, going, notBefore, h.lastView)
	if m.startUnseen && !m.atomic && h.log.err != nil {
		m.logError = h.log.err.Error()
	}
	h.trail.settle(m.before, func(s slice) bool { return !s.until.After(m.firstRequests) })
	h.trail.cause = m
	h.trail.settle(m.during, func(s slice) bool { return m.unfinished || s.from.Before(m.released) })
	h.migrations = append(h.migrations, m)
	h.calm = m.after
}

func (h *history) leftOpen() (open []slot.Slot) {
	if h.last == nil || slices.ContainsFunc(h.migrations, func(m *Migration) bool { return m.unfinished }) {
		return nil
	}
	open = slices.AppendSeq(slices.Collect(maps.Keys(h.last.Open)), slot.In(h.listed.unclosed))
	slices.Sort(open)
	return slices.DeleteFunc(slices.Compact(open), func(s slot.Slot) bool { return h.own.has(s) })
}

// finish is called after the last reading. If the nodes list atomic migrations, it asks for
// those that have shown no sign yet.
func (h *history) finish(nodesList bool) {
	if h.current != nil {
		h.current.unfinished = h.lastView.Sub(h.lastSign) < idleInterval
	} else if nodesList {
		h.begin(h.lastReading, 0)
	}
	if h.current != nil {
		h.log.update(h.lastReading, h.own)
		h.end()
	}
	h.trail.settle(h.calm, func(slice) bool { return true })
}
