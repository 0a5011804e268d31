package account

import (
	"math"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/results/assess"
)

func TestHeldWritesAreDowntime(t *testing.T) {
	for name, c := range map[string]struct {
		gapMillis, resolutionMillis, slowestSeconds float64
		want, atMost                                float64
	}{
		"the first attempt times out": {5020, 20, 4.9, 5, 0},
		"and the load is sparse":      {5900, 1000, 5.1, 5.1, 0},
		"and a BLPOP is slower":       {5020, 20, 30, 5.02, 0},
		"quick":                       {60, 20, 0.04, 0.2, 0},
		"quick, beside a BLPOP":       {30, 20, 30, 0.2, 0},
		"quick and sparse":            {1200, 1000, 0.3, 0.2, 0},
		"only the load shows it":      {1400, 1000, 1.3, 0.2, 1.4},
		"a sparse probe has waited":   {1900, 1000, 0, 0.2, 1.9},
	} {
		e := &results.Event{
			Unavailable: new(0.2), Outage: &results.Outage{}, PauseMillis: &c.gapMillis, PauseResolution: c.resolutionMillis,
			During: &results.Window{MaxUS: new(1e6 * c.slowestSeconds)},
		}
		addHeldWrites(e)
		if most := lists.ValueOr(e.Outage.UnavailableAtMost, 0); math.Abs(*e.Unavailable-c.want) > 1e-9 || most != c.atMost {
			t.Errorf("%s: %g s, at most %g s; want %g s and %g s", name, *e.Unavailable, most, c.want, c.atMost)
		}
	}
}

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
		rec := &results.Record{Measured: time.Now()}
		s := stepOf(timeline.Event{Kind: timeline.Failover})
		s.Begun = rec.Measured
		s.Ended = s.Begun.Add(c.took)
		rec.Events = []results.Event{{Unavailable: new(0.2), Outage: &results.Outage{}, During: &results.Window{MaxUS: new(1e6 * c.slowestSeconds)}}}
		f := fillerOf(s)
		f.Target.About.Mode = targetstate.ModeCluster
		f.Measurement.Tally.End = int64(10 * time.Second)
		f.fillHeldWrites(s, &rec.Events[0])
		if got := assess.Run(rec).Figure("downtime"); got.Kind != c.kind || got.High != c.most {
			t.Errorf("%s: got %+v, want kind %v and at most %g s", name, got, c.kind, c.most)
		}
	}
}

// The slots are served again at 10 s, and no request succeeded in the 4 s before.
func TestWritesHeldInAShutdown(t *testing.T) {
	for name, c := range map[string]struct{ began, atMost float64 }{
		"it exits at once":       {5.9, 0},
		"it waits for a replica": {1, 9},
	} {
		e := &results.Event{Unavailable: new(4.0), Outage: &results.Outage{Served: new(10.0)}}
		allowForShutdown(e, c.began)
		if most := lists.ValueOr(e.Outage.UnavailableAtMost, 0); most != c.atMost {
			t.Errorf("%s: at most %g s, want %g s", name, most, c.atMost)
		}
	}
}
