package account

import (
	"math"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/watch"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/results/assess"
)

// The load takes 10 s, and has no pause probes.
func TestDowntimeOfAFailoverThatWasNotSeenWhole(t *testing.T) {
	for name, c := range map[string]struct {
		took           time.Duration
		slowestSeconds float64
		kind           string
		most           float64
	}{
		"quick":             {time.Second, 0.3, assess.Measured, 0.2},
		"a request waited":  {6 * time.Second, 0.9, assess.AtLeast, 5},
		"outlasts the load": {time.Minute, 0.3, assess.AtLeast, math.Inf(1)},
	} {
		s := stepOf(timeline.Event{Kind: timeline.Failover})
		s.HandsOver = true
		s.Begun = time.Now()
		s.Ended = s.Begun.Add(c.took)
		f := fillerOf(s)
		f.Target.About.Mode = targetstate.ModeCluster
		f.Measurement.Tally.End = int64(10 * time.Second)
		e := results.Event{Unavailable: new(0.2), Outage: &results.Outage{}, During: &results.Window{MaxUS: new(1e6 * c.slowestSeconds)}}
		f.noteUnfinished(s, &e)
		f.boundStep(s, &e)
		if got := assess.Run(&results.Record{Events: []results.Event{e}}).Figure("downtime"); got.Kind != c.kind || got.High != c.most {
			t.Errorf("%s: got %+v, want kind %v and at most %g s", name, got, c.kind, c.most)
		}
	}
}

// Without a probe, the slots are served again at 10 s, and no request succeeded in the 4 s before.
func TestWritesHeldInAShutdown(t *testing.T) {
	ownKill := func(term bool) func(*results.Event) {
		s := stepOf(timeline.Event{Kind: timeline.Kill, Term: term})
		return func(e *results.Event) { fillerOf(s).boundStep(s, e) }
	}
	byProgram := func(e *results.Event) {
		fillerOf().boundOutage(&watch.Outage{}, stepOf(timeline.Event{Kind: timeline.Exec}), e)
	}
	for name, c := range map[string]struct {
		bound                   func(*results.Event)
		at, firstFailed, atMost float64
	}{
		"it exits at once":         {ownKill(true), 5.9, 6, 0},
		"it waits for a replica":   {ownKill(true), 1, 6, 9},
		"a program's, likewise":    {byProgram, 2, 2, 8},
		"a BLPOP fails at SIGKILL": {ownKill(false), 6, 2, 0},
	} {
		e := &results.Event{AtSeconds: c.at, FirstFailed: &c.firstFailed, Unavailable: new(4.0), Outage: &results.Outage{Served: new(10.0)}}
		c.bound(e)
		if most := lists.ValueOr(e.Outage.UnavailableAtMost, 0); most != c.atMost {
			t.Errorf("%s: at most %g s, want %g s", name, most, c.atMost)
		}
	}
}
