// Package plan plans the events of a run on a model of its target, so that an impossible event is
// refused before the run. It also foresees how long the events take. It contacts no server.
//
// kinds.go has a row for each kind of event.
package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Settings says which events a run has.
type Settings struct {
	Events       []timeline.Event
	Migrate      int              // number of slots that the flag --migrate moves; 0: none
	MigrateGiven bool             // the user has typed that flag
	MigrateAt    float64          // start of that migration as a share of the run
	ForP99       bool             // that migration is repeated until it has met enough requests for a p99
	AllForP99    bool             // so is each migration among the Events
	Strategy     targets.Strategy // how slots move unless an event says so; "": the target's default
	Aimed        *slot.Slot       // the slot that gets all requests of the workload; nil: none
	Duration     time.Duration    // of the measurement; 0: it ends in another way
	Extends      bool             // the measurement may take longer, if events need that
	SelfTimed    bool             // the load ends by itself
	Length       time.Duration    // the time after which it does; 0: unknown
}

// steps returns all events in the order in which they are due in a measurement of
// the given duration.
func (c *Settings) steps(duration time.Duration) []*Step {
	var steps []*Step
	if c.Migrate > 0 {
		event := timeline.Event{
			Text:  fmt.Sprintf("at=%g%% migrate slots=%d", 100*c.MigrateAt, c.Migrate),
			Share: c.MigrateAt, Kind: timeline.Migrate, Slots: c.Migrate,
		}
		steps = append(steps, &Step{Event: event, ByFlag: true, ByDefault: !c.MigrateGiven, ForP99: c.ForP99})
	}
	var previous *Step
	for _, event := range c.Events {
		s := &Step{Event: event, ForP99: c.AllForP99}
		if s.Follows() {
			s.follow(previous, duration)
		}
		steps = append(steps, s)
		previous = s
	}
	order := func(s *Step) time.Duration {
		at, _ := s.Due(max(duration, 1)) // without a duration, events that are due after a share of the requests sort first
		return at
	}
	slices.SortStableFunc(steps, func(a, b *Step) int { return cmp.Compare(order(a), order(b)) })
	for i, s := range steps {
		s.Number = i + 1
	}
	return steps
}

// Plan holds the events of a run, planned for its target.
type Plan struct {
	Steps []*Step    // in the order in which they are due
	aimed *slot.Slot // see Settings.Aimed

	target   targetstate.Target
	duration time.Duration
}

// New plans the events of a run. It returns an app.UsageError that names all those
// that the target does not support.
func New(target targetstate.Target, settings Settings) (*Plan, error) {
	t := &Plan{target: target, duration: settings.Duration, aimed: settings.Aimed}
	if settings.Extends {
		var timeout time.Duration // nobody waits for it while only replicas have been away
		for _, s := range settings.steps(t.duration) {
			if s.Kind.Has(timeline.Interrupts) && s.Replica == 0 {
				timeout = NodeTimeout(target.About)
			}
			t.duration = max(t.duration, s.neededDuration(timeout, t.duration))
		}
		for range durationRounds {
			t.duration = max(t.duration, t.durationForBackoffs(settings.steps(t.duration)))
		}
	}
	limit := t.duration
	if settings.Length > 0 {
		t.duration = min(settings.Length, cmp.Or(limit, settings.Length))
	}
	t.Steps = settings.steps(t.duration)
	p := newPlanner(target, &settings)
	p.duration = t.duration
	var faults []error
	for _, s := range t.Steps {
		if _, timed := s.Due(t.duration); !timed && settings.SelfTimed {
			return nil, app.Usagef("event %q: the length of the trace is unknown before its end; add --duration", s.Text)
		}
		switch err := p.plan(s, limit); {
		case err != nil && s.ByFlag:
			faults = append(faults, err)
		case err != nil:
			faults = append(faults, fmt.Errorf("event %q: %w", s.Text, err))
		}
	}
	if len(faults) > 0 {
		return nil, app.Usage(errors.Join(faults...))
	}
	return t, nil
}

// Risks says of each event that can lose acknowledged writes of other clients how it can.
func (t *Plan) Risks() (risks []string) {
	for _, s := range t.Steps {
		risk := rules[s.Kind].risk
		if risk == nil || !t.target.Attached() {
			continue
		}
		name := strings.TrimSpace(s.Text)
		if s.Kind == timeline.Exec { // one sentence does for all programs
			name = string(s.Kind)
		}
		how := risk(t.target, s)
		if text := fmt.Sprintf("'%s' can lose acknowledged writes of other clients%s", name, how); how != "" && !slices.Contains(risks, text) {
			risks = append(risks, text)
		}
	}
	return risks
}

// FailsOverBySentinel reports whether an event orders a failover from the target's Sentinels.
func (t *Plan) FailsOverBySentinel() bool {
	return t.target.FailsOverBySentinel() && slices.ContainsFunc(t.Steps, func(s *Step) bool { return s.Kind == timeline.Failover })
}

// OnExistingSystem reports whether the events act on servers that the run has not launched.
func (t *Plan) OnExistingSystem() bool { return t.target.Attached() }

// Len returns the number of events.
func (t *Plan) Len() int { return len(t.Steps) }

// Duration returns the duration of the measurement, which the plan may have extended.
func (t *Plan) Duration() time.Duration { return t.duration }

// Texts returns the events as the user wrote them.
func (t *Plan) Texts() []string {
	return lists.Map(t.Steps, func(s *Step) string { return strings.TrimSpace(s.Text) })
}

// ResetsStatistics reports whether an event sends CONFIG RESETSTAT. Early in a load,
// that can leave every counter higher than it was before the load.
func (t *Plan) ResetsStatistics() bool {
	return slices.ContainsFunc(t.Steps, func(s *Step) bool { return strings.Contains(strings.ToUpper(s.Text), "RESETSTAT") })
}

// SendsCommands reports whether an event sends a command or runs a program of the user's, which may do anything.
func (t *Plan) SendsCommands() bool {
	return slices.ContainsFunc(t.Steps, func(s *Step) bool { return s.Kind == timeline.Command || s.Kind == timeline.Exec })
}

// IsSequence reports whether an event follows another, and not the clock.
func (t *Plan) IsSequence() bool {
	return slices.ContainsFunc(t.Steps, func(s *Step) bool { return s.Follows() })
}

// RunsPrograms reports whether an event runs a program of the user's.
func (t *Plan) RunsPrograms() bool {
	return slices.ContainsFunc(t.Steps, func(s *Step) bool { return s.Kind == timeline.Exec })
}

// MovingSlots returns the slots that the steps move, in one list for each step
// and destination.
func (t *Plan) MovingSlots() (moving [][]slot.Slot) {
	for _, s := range t.Steps {
		listOf := map[int]int{} // by destination
		for _, move := range s.Aim.Moves {
			if _, known := listOf[move.To]; !known {
				listOf[move.To] = len(moving)
				moving = append(moving, nil)
			}
			moving[listOf[move.To]] = append(moving[listOf[move.To]], move.Slot)
		}
	}
	return moving
}
