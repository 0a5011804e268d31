package trend

import (
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// splitIntoSystems divides a group of runs if a property tells systems apart that are
// measured next to each other. A value that only succeeds another one, as a version, a
// commit or a runner's host name does, continues the series of its predecessor.
func splitIntoSystems(group []member, property string) [][]member {
	values := lists.Map(group, func(m member) string { return m.others[property] })
	if !slices.ContainsFunc(values, func(v string) bool { return v != values[0] }) {
		return [][]member{group}
	}
	t := newTimeline(values, lists.Map(group, func(m member) *results.Record { return m.Record }))
	systemOf := t.systems()
	parts := lists.GroupBy(group, func(m member) *system { return systemOf[m.others[property]] })
	if len(parts) > 1 {
		for _, part := range parts {
			name := part[len(part)-1].others[property]
			if s := systemOf[name]; s.values > 2 && s.varies() {
				name = varying
			}
			for _, m := range part {
				m.key[property] = name
			}
		}
	}
	return parts
}

// varying stands in the name of a series for values that come and go.
const varying = "varying"

// timeline holds the value of a property, the start and the session of each run, the
// oldest first.
type timeline struct {
	values   []string
	starts   []time.Time
	sessions []int
	runs     map[string][]int // by value
}

func newTimeline(values []string, records []*results.Record) timeline {
	t := timeline{values: values, sessions: sessions(records), runs: map[string][]int{}}
	for i, value := range values {
		t.runs[value] = append(t.runs[value], i)
		t.starts = append(t.starts, records[i].Started)
	}
	return t
}

// system is values of a property that succeed each other.
type system struct {
	recurring []string // its values with several runs; no other one can have a rival after it
	values    int
	brief     int // its values that lasted for one session
	last      int // its newest run so far
}

// varies reports whether most values of the system lasted for one session.
func (s *system) varies() bool { return 2*s.brief > s.values }

// systems returns the system to which each value belongs.
func (t timeline) systems() map[string]*system {
	var all []*system
	systemOf := map[string]*system{}
	persistent := map[string]bool{}
	for i, value := range t.values {
		if systemOf[value] == nil {
			runs := t.runs[value]
			persistent[value] = t.persists(runs)
			isRival := func(older string) bool {
				return t.coexist(t.runs[older], runs) || persistent[older] && !persistent[value] && t.during(t.runs[older], runs)
			}
			var best *system
			for _, s := range all {
				taken := persistent[value] && s.varies() || slices.ContainsFunc(s.recurring, isRival)
				if !taken && (best == nil || t.isNext(s.last, best.last, i)) {
					best = s
				}
			}
			if best == nil {
				best = &system{}
				all = append(all, best)
			}
			systemOf[value] = best
			best.values++
			if t.sessions[i] == t.sessions[runs[len(runs)-1]] {
				best.brief++
			}
			if len(runs) > 1 {
				best.recurring = append(best.recurring, value)
			}
		}
		systemOf[value].last = i
	}
	return systemOf
}

// sessionStarts returns the start of the first of the runs in each of their sessions.
func (t timeline) sessionStarts(runs []int) []time.Time {
	firsts := slices.CompactFunc(slices.Clone(runs), func(a, b int) bool { return t.sessions[a] == t.sessions[b] })
	return lists.Map(firsts, func(run int) time.Time { return t.starts[run] })
}

// persists reports whether a value keeps returning while other values come and go, as a
// release does among the commits of each night. A port or a runner may also return by
// chance, so the longer the value pauses, the more often it must return.
func (t timeline) persists(runs []int) bool {
	const leastReturns, longestPause = 2, 8 * day
	first, last := runs[0], runs[len(runs)-1]
	returns := 0
	for i, run := range runs[1:] {
		for between := runs[i] + 1; between < run; between++ {
			if other := t.runs[t.values[between]]; other[0] > first && other[len(other)-1] == between {
				returns++
				break
			}
		}
	}
	pauses := len(t.sessionStarts(runs)) - 1
	if returns < leastReturns || pauses == 0 {
		return false
	}
	pause := t.starts[last].Sub(t.starts[first]) / time.Duration(pauses)
	return pause <= min(time.Duration(returns)*day-day/2, longestPause)
}

// during reports whether a newer value begins before the last run of a persistent value,
// or is gone before that value's next run is due.
func (t timeline) during(persistent, newer []int) bool {
	starts := t.sessionStarts(persistent)
	return newer[0] < persistent[len(persistent)-1] || t.starts[newer[len(newer)-1]].Sub(starts[len(starts)-1]) < dueAfter(starts)
}

// isNext reports whether the run at index now continues the system whose newest run is
// a rather than the one whose newest run is b. A job measures its systems in a fixed
// order, so the turn is that of the one which ran first in the latest earlier session.
func (t timeline) isNext(a, b, now int) bool {
	rank := func(run int) int {
		switch t.sessions[now] - t.sessions[run] {
		case 1:
			return 0
		case 0:
			return 1
		}
		return 2 // it has stopped
	}
	if rank(a) != rank(b) {
		return rank(a) < rank(b)
	}
	return (a < b) == (rank(a) < 2)
}

// coexist reports whether the runs of two values belong to different systems. The
// first run in older comes before the first one in newer.
func (t timeline) coexist(older, newer []int) bool {
	return t.alternate(older, newer) || t.justJoined(older, newer)
}

// alternate reports whether two values keep following each other. That takes two
// sessions with both values. Without such sessions it takes more than an upgrade that
// is rolled back and repeated.
func (t timeline) alternate(older, newer []int) bool {
	const leastSwitches, sessionsPerSwitch = 4, 8
	if older[len(older)-1] < newer[0] {
		return false
	}
	both := slices.Sorted(slices.Values(slices.Concat(older, newer)))
	switches := 0
	shared := map[int]bool{}
	for i, run := range both[1:] {
		if previous := both[i]; t.values[run] != t.values[previous] {
			switches++
			if t.sessions[run] == t.sessions[previous] {
				shared[t.sessions[run]] = true
			}
		}
	}
	overlap := t.sessions[min(older[len(older)-1], newer[len(newer)-1])] - t.sessions[newer[0]]
	return len(shared) > 1 || switches >= max(leastSwitches, overlap/sessionsPerSwitch)
}

// justJoined reports whether a value first appears in the newest session, next to a
// value that has been in every recent session. Only the next session shows whether it
// replaces that value. Until then it must not hide that value's runs from the gates.
func (t timeline) justJoined(older, newer []int) bool {
	const recentSessions = 5
	newest := t.sessions[len(t.sessions)-1]
	if newest == 0 || t.sessions[newer[0]] != newest {
		return false
	}
	for session := max(0, newest-recentSessions); session <= newest; session++ {
		if !slices.ContainsFunc(older, func(run int) bool { return t.sessions[run] == session }) {
			return false
		}
	}
	return true
}
