package report

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// step is a row in the tables of events. The record lists what a program has caused as further
// events, but a reader thinks of them as one.
type step struct {
	own     *results.Event
	effects []*results.Event
}

// stepsOf returns the events of a run, each with its effects.
func stepsOf(rec *results.Record) (steps []step) {
	for i := range rec.Events {
		e := &rec.Events[i]
		at := -1
		if e.CausedBy > 0 && e.CausedBy <= i {
			at = slices.IndexFunc(steps, func(s step) bool { return s.own == &rec.Events[e.CausedBy-1] })
		}
		if at < 0 {
			steps = append(steps, step{own: e})
		} else {
			steps[at].effects = append(steps[at].effects, e)
		}
	}
	return steps
}

func (s step) events() []*results.Event { return append([]*results.Event{s.own}, s.effects...) }

// merged returns the step as one event. It has the times of the program, the worst figures of what
// that caused, and all of its errors.
func (s step) merged(rec *results.Record) results.Event {
	e := *s.own
	if len(s.effects) == 0 {
		return e
	}
	e.Detail = clauses(s.effectsText(rec), e.Detail)
	worst := slices.MaxFunc(s.effects, func(a, b *results.Event) int {
		return cmp.Or(cmp.Compare(orZero(a.Unavailable), orZero(b.Unavailable)), cmp.Compare(orZero(a.PauseMillis), orZero(b.PauseMillis)))
	})
	e.PauseMillis = worst.PauseMillis
	e.PauseResolution = worst.PauseResolution
	e.FirstFailed = worst.FirstFailed
	e.LastFailed = worst.LastFailed
	e.Unavailable = worst.Unavailable
	e.Successor = worst.Successor
	e.Outage = worst.Outage
	e.ToBeExpected = worst.ToBeExpected
	e.During = s.worstWindow()
	e.After = cmp.Or(s.effects[len(s.effects)-1].After, e.After)
	return e
}

// worstWindow returns the period with the highest p99, or else the slowest request. A program's own
// period may be far longer than its effects, or have ended before them.
func (s step) worstWindow() *results.Window {
	windows := lists.Where(lists.Map(s.events(), func(e *results.Event) *results.Window { return e.During }), func(w *results.Window) bool { return w != nil })
	if len(windows) == 0 {
		return nil
	}
	worst := *slices.MaxFunc(windows, func(a, b *results.Window) int {
		return cmp.Or(cmp.Compare(orZero(a.P99US), orZero(b.P99US)), cmp.Compare(orZero(a.MaxUS), orZero(b.MaxUS)))
	})
	worst.Errors = max(failedInAny(s.effects), orZero(s.own.During).Errors)
	return &worst
}

// effectsText says in a few words what a program has caused, or returns "".
func (s step) effectsText(rec *results.Record) string {
	var parts []string
	slots := 0
	for _, e := range s.effects {
		switch m := rec.MigrationOf(*e); {
		case m != nil:
			slots += m.Slots
		case e.Successor != "":
			parts = append(parts, "failover of "+e.Target)
		default:
			parts = append(parts, "outage of "+e.Target)
		}
	}
	if slots > 0 {
		parts = slices.Insert(parts, 0, "moved "+human.Counted(slots, "slot"))
	}
	return strings.Join(parts, ", ")
}

// title names the step, its nodes or program, and its effects or the version that it has started.
func (s step) title(rec *results.Record) string {
	title := strings.TrimSpace(s.own.Name + " " + briefTarget(*s.own))
	if effects := s.effectsText(rec); effects != "" {
		title += ": " + effects
	} else if s.own.Version != "" {
		title += ": now " + s.own.Version
	}
	return title
}

// lostText returns the writes that the step has lost, for a cell.
func (s step) lostText(rec *results.Record) string {
	events := s.effects
	if len(events) == 0 {
		events = s.events()
	}
	var sum *int64
	bound := false
	for _, e := range events {
		m, outage := rec.MigrationOf(*e), orZero(e.Outage)
		if outage.LostWritesShared && outage.SplitWrites == nil {
			return sharedLossText(&outage)
		}
		lost := lostWrites(e)
		if m != nil && (m.Lost > 0 || allReadBack(rec)) {
			lost = &m.Lost
		}
		if lost != nil {
			sum = new(orZero(sum) + *lost)
		}
		bound = bound || (lost == nil && len(events) > 1)
		bound = bound || outage.LostWritesAtLeast || outage.UnsureIncrements > 0 || (m != nil && m.Lost > 0 && !allReadBack(rec))
	}
	return atLeastIf(bound && (sum != nil || len(events) == 1), human.Optional(sum, human.Count))
}

// mergedEvents returns the events of a run with a single one for each program.
func mergedEvents(rec *results.Record) []results.Event {
	return lists.Map(stepsOf(rec), func(s step) results.Event { return s.merged(rec) })
}

// programOf returns the name of the program that has caused an event, or "".
func programOf(rec *results.Record, e *results.Event) string {
	if e.CausedBy < 1 || e.CausedBy > len(rec.Events) {
		return ""
	}
	return rec.Events[e.CausedBy-1].Target
}
