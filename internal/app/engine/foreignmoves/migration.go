package foreignmoves

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Migration is a series of moves without a long pause.
type Migration struct {
	moved        map[slot.Slot]bool
	copying      int          // slots of atomic migrations that were still going at the end
	from, to     []string     // addresses
	sourcesOwned []slot.Range // the slots of the sources before their first move

	ownersBefore, ownersAfter *slot.Topology // around its first and its last move; nil: no slot has moved

	quietUntil          time.Time     // the last view before firstSign
	firstSign, lastMove time.Time     // of the readings that showed them
	lead                time.Duration // by which the start is taken to precede firstSign
	firstGap            time.Duration // for which its first slot may have been open unseen
	lastGap             time.Duration // between lastMove and the view before it
	longestRest         time.Duration // between two of its signs
	lastListed          time.Time     // of the last reading that listed a pushed migration
	copied              nodes.Moment  // when a pushed migration was handed over; zero: not yet

	keyByKey   bool // otherwise the keys may have been copied unseen, before the first sign
	atomic     bool // the nodes list all of its slots in atomic migrations
	mixed      bool // they list some
	pushed     bool // the nodes are Dragonfly's
	underWay   bool // when the measurement began
	unfinished bool // when it ended
	resting    bool // it ended in what may be a rest between two steps

	// Its one start and end are set when it is over.
	began, ended time.Time
	resolution   time.Duration
	startUnseen  bool
	logError     string // why the nodes did not tell the start

	// The requests that ended between these times are in it. They include what is uncertain of its
	// start and end, since a fork and a handover stall the requests just there.
	firstRequests, released time.Time
	before, during, after   *period
	failover                time.Time // the earliest at which a replica took over after its last move; zero: none did
}

// redirectsAt reports whether the migration explains a later redirect.
func (m *Migration) redirectsAt(at time.Time) bool {
	return m.failover.IsZero() || at.Before(m.failover)
}

// add notes moves that took place between two views.
func (m *Migration) add(moves []move, since, now time.Time) {
	for _, one := range moves {
		if m.moved[one.slot] {
			continue // it has moved on, or another node's view lags
		}
		m.moved[one.slot] = true
		m.addNodes(one.from, one.to)
	}
	m.lastMove = now
	m.failover = time.Time{}
	m.lastGap = now.Sub(since)
}

// addCopying notes an atomic migration that has not handed its slots over.
func (m *Migration) addCopying(task nodes.LoggedMigration, view *clusternodes.View, own ownSlots) {
	for s := range slot.In(task.Slots) {
		if !own.has(s) && !m.moved[s] {
			m.copying++
		}
	}
	from, knowsSource := view.Primary(task.From)
	to, knowsDestination := view.Primary(task.To)
	if knowsSource && knowsDestination {
		m.addNodes(&from, &to)
	}
}

func (m *Migration) addNodes(from, to *clusternodes.Primary) {
	if addr := from.Addr(); !slices.Contains(m.from, addr) {
		m.from = append(m.from, addr)
		m.sourcesOwned = append(m.sourcesOwned, from.Owned...)
	}
	if addr := to.Addr(); !slices.Contains(m.to, addr) {
		m.to = append(m.to, addr)
	}
}

func (m *Migration) hasMoved(s slot.Slot) bool { return m.moved[s] }

// FirstSign returns the time of the reading that first showed the migration.
func (m *Migration) FirstSign() time.Time { return m.firstSign }

// Slots returns the slots that have moved, in ascending order.
func (m *Migration) Slots() []slot.Slot { return slices.Sorted(maps.Keys(m.moved)) }

// Record returns the migration for the record of a measurement that began at origin, and
// sent bySlot requests to each slot. The p99 is only in the event's windows.
func (m *Migration) Record(origin time.Time, bySlot []int64) (results.Event, results.Migration) {
	seen := &results.Observation{
		StartUnseen: m.startUnseen, Unfinished: m.unfinished || m.resting, Resting: m.resting && !m.unfinished,
		ResolutionSeconds: m.resolution.Seconds(), LogError: m.logError,
		Ranges: lists.Map(slot.Ranges(m.Slots()), func(r slot.Range) results.SlotRange { return results.SlotRange{int(r.First), int(r.Last)} }),
	}
	out := results.Migration{
		Slots: len(m.moved), Asked: len(m.moved) + m.copying, From: strings.Join(m.from, ", "), To: strings.Join(m.to, ", "), Keys: -1, Bytes: -1,
		AtSeconds: max(0, m.began.Sub(origin).Seconds()), Seconds: m.ended.Sub(m.began).Seconds(), Strategy: m.strategy(), Observed: seen,
	}
	during := m.during.window(origin)
	if during != nil {
		out.Redirects = new(m.during.redirects)
		if exposed := m.exposed(bySlot); exposed > 0 && during.MaxUS != nil {
			out.PauseMillis = new(*during.MaxUS / 1e3)
			out.PauseResolution = 1e3 * during.Seconds / exposed
		}
	}
	before := m.before.window(origin)
	if m.underWay {
		before = nil
	}
	return results.Event{
		Name: "observed migration", Kind: string(timeline.Migrate), Observed: true, Outcome: results.EventDone,
		Target: out.From + " → " + out.To, Detail: fmt.Sprintf("%s from %s to %s", human.Counted(out.Asked, "slot"), out.From, out.To),
		AtSeconds: out.AtSeconds, Seconds: out.Seconds, PauseMillis: out.PauseMillis, PauseResolution: out.PauseResolution,
		Before: before, During: during, After: m.after.window(origin),
	}, out
}

// strategy returns how the slots moved, or "" if that was not seen.
func (m *Migration) strategy() string {
	switch {
	case m.atomic:
		return string(targets.Atomic)
	case m.pushed:
		return string(targets.Pushed)
	case m.mixed:
		return "mixed"
	case m.keyByKey:
		return string(targets.KeyByKey)
	}
	return ""
}

// exposed estimates how many requests could have met a pause of one source. MIGRATE blocks the
// whole node, while an atomic handover may hold only the writes to its slots.
func (m *Migration) exposed(bySlot []int64) float64 {
	slots, requests := maps.Keys(m.moved), m.during.writes
	if m.keyByKey && !m.atomic {
		slots, requests = slot.In(m.sourcesOwned), m.during.requests
	}
	var sent int64
	for s := range slots {
		if int(s) < len(bySlot) {
			sent += bySlot[s]
		}
	}
	return float64(requests) * float64(sent) / float64(max(1, lists.Sum(bySlot))) / float64(max(1, len(m.from)))
}
