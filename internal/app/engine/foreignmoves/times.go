package foreignmoves

import (
	"slices"
	"time"

	"slotbench/internal/base/lists"

	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// timeBySigns takes the start and the end from the readings.
func (m *Migration) timeBySigns() {
	m.began = m.firstSign
	m.ended = m.lastMove
	m.resolution = max(m.lead, m.firstGap-m.lead, m.lastGap)
	m.startUnseen = m.underWay || !(m.keyByKey || m.pushed) || m.logError != ""
	if !m.startUnseen {
		m.began = m.began.Add(-m.lead)
	}
}

// mayResume reports whether a series of steps may go on after it has shown no sign for a time.
// Several atomic migrations are such a series, and so is a migration that has rested about as long before.
func (m *Migration) mayResume(atomicSteps int, quiet time.Duration) bool {
	hasRestedAsLong := m.longestRest >= idleInterval && quiet < m.longestRest+idleInterval
	return quiet < quietTime && (atomicSteps > 1 || hasRestedAsLong)
}

// timeByLog corrects the times by the atomic migrations that are done, and those still going at
// the last view. The migration counts from notBefore at the earliest.
func (m *Migration) timeByLog(done, going []nodes.LoggedMigration, notBefore, lastView time.Time) {
	if len(done)+len(going) == 0 {
		return
	}
	m.atomic = !slices.ContainsFunc(m.Slots(), func(s slot.Slot) bool {
		return !slices.ContainsFunc(done, func(task nodes.LoggedMigration) bool { return task.Holds(s) })
	})
	m.mixed = !m.atomic && m.keyByKey
	start, end := extent(slices.Concat(done, going))
	switch {
	case len(going) > 0:
		m.unfinished = true
		end = nodes.Moment{Earliest: lastView, Latest: lastView}
	case m.atomic: // the views narrow down a timestamp in whole seconds
		m.unfinished = false
		end.Latest = earlier(end.Latest, lists.Latest(m.lastMove, end.Earliest))
		end.Earliest = lists.Latest(end.Earliest, earlier(m.lastMove.Add(-m.lastGap), end.Latest))
		m.released = earlier(m.released, end.Latest.Add(busyInterval))
	default:
		end = nodes.Moment{Earliest: m.lastMove, Latest: m.lastMove}
	}
	if start.Latest.After(end.Earliest) { // within one second of Valkey's: it took anything from 0 to all of that time
		start.Latest = start.Earliest.Add(end.Latest.Sub(start.Earliest) / 2)
		end.Earliest = start.Latest
	}
	if m.atomic {
		m.firstRequests = start.Earliest
		m.startUnseen = false
		m.resolution = 0
	} else {
		m.firstRequests = earlier(m.firstRequests, start.Earliest)
		start = nodes.Moment{Earliest: earlier(start.Earliest, m.began), Latest: earlier(start.Latest, m.began)}
	}
	m.underWay = m.underWay || start.Latest.Before(notBefore)
	m.startUnseen = m.startUnseen || start.Earliest.Before(notBefore)
	startMargin, endMargin := start.Latest.Sub(start.Earliest)/2, end.Latest.Sub(end.Earliest)/2
	m.resolution += startMargin + endMargin
	m.began = start.Earliest.Add(startMargin)
	m.ended = end.Earliest.Add(endMargin)
	if m.startUnseen || m.unfinished || m.resting { // a lower bound holds only what is certain
		m.began = lists.Latest(start.Latest, notBefore)
		m.ended = end.Earliest
	}
	m.ended = lists.Latest(m.ended, m.began)
}

// extent returns the first start and the last end of some migrations.
func extent(tasks []nodes.LoggedMigration) (began, ended nodes.Moment) {
	began = tasks[0].Began
	for _, task := range tasks {
		began = nodes.Moment{Earliest: earlier(began.Earliest, task.Began.Earliest), Latest: earlier(began.Latest, task.Began.Latest)}
		ended = nodes.Moment{Earliest: lists.Latest(ended.Earliest, task.Ended.Earliest), Latest: lists.Latest(ended.Latest, task.Ended.Latest)}
	}
	return began, ended
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
