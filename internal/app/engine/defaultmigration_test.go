package engine

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/timeline"
	"slotbench/results/assess"
)

// TestDefaultMigrationGivesAP99 plants the time of a slot's move, on slow and fast machines.
func TestDefaultMigrationGivesAP99(t *testing.T) {
	for name, c := range map[string]struct {
		peak          int // ops/s, of which the run sends half
		move          time.Duration
		rate          float64
		repeated, p99 bool
	}{
		"fast machine":       {4000, 100 * time.Microsecond, RateProbe, true, true},
		"slow machine":       {800, 5 * time.Millisecond, RateProbe, true, true},
		"one pass is enough": {2000, 30 * time.Millisecond, RateProbe, false, true},
		"no time for a p99":  {400, time.Millisecond, RateProbe, false, false},
		"no time to go back": {800, 30 * time.Millisecond, RateProbe, false, false},
		"given rate":         {4000, time.Millisecond, 500, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(3, true)
			cluster.MoveTook = c.move
			plan, driver := fakePlan(t, cluster)
			driver.Service = time.Second / time.Duration(c.peak)
			plan.Rate = c.rate
			plan.Duration = DefaultDuration
			plan.MigrateForP99 = true
			plan.PauseProbe = NoPauseProbes
			rec := mustRun(t, t.Context(), plan)
			m := rec.Migrations[0]
			if (m.P99DuringUS != nil) != c.p99 || (m.Legs > 1) != c.repeated {
				t.Errorf("%s: %d requests in %d passes at %.0f ops/s", name, m.SamplesDuring, m.Legs, rec.Config.RatePerSec)
			}
			if want := float64(plan.Migrate) * c.move.Seconds(); math.Abs(m.Seconds-want) > 1e-6 || m.Slots != plan.Migrate {
				t.Errorf("%s: %d slots moved in %g s, want %g s", name, m.Slots, m.Seconds, want)
			}
			if rec.Config.DurationSeconds != DefaultDuration.Seconds() || m.SamplesAfter == 0 || m.OutlastedLoad || m.Lost+m.Doubled > 0 {
				t.Errorf("%s: %+v in a run of %g s", name, m, rec.Config.DurationSeconds)
			}
		})
	}
}

// TestMigrationTimeNeedsALoad moves 10 slots in 2 s, during a load of 10 s.
func TestMigrationTimeNeedsALoad(t *testing.T) {
	for _, c := range []struct {
		event       string
		untilEvents bool
		kind        string
		moves       int
	}{
		{"at=7s migrate slots=10", false, assess.Measured, 1},
		{"at=7s migrate slots=10", true, assess.Measured, 1},
		{"at=9s migrate slots=10", false, assess.AtLeast, 1},
		{"at=5s migrate slots=10 for=9s", false, assess.Measured, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(3, true)
			cluster.MoveTook = 200 * time.Millisecond
			plan, _ := fakePlan(t, cluster)
			event, err := timeline.Parse(c.event)
			if err != nil {
				t.Fatal(err)
			}
			plan.Events = []timeline.Event{event}
			plan.Migrate = 0
			plan.Rate = 500
			plan.Duration = 10 * time.Second
			plan.UntilEvents = c.untilEvents
			plan.PauseProbe = NoPauseProbes
			rec := mustRun(t, t.Context(), plan)
			f := assess.Run(rec).Figure("migration")
			if moves := rec.Migrations[0].TimedMoves(); f.Kind != c.kind || math.Abs(f.Value-2) > 1e-6 || moves != c.moves {
				t.Errorf("%s: %g s (%s) in %d moves, want 2 s (%s) in %d", c.event, f.Value, f.Kind, moves, c.kind, c.moves)
			}
			if served := rec.Throughputs; served == nil || served.During.Requests == 0 {
				t.Errorf("%s: the record has the throughputs %+v", c.event, served)
			}
		})
	}
}

// TestPreparingNodesOnceDoesNotCostTheP99 plants checks that take 20 times as long as a pass.
func TestPreparingNodesOnceDoesNotCostTheP99(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := fake.NewCluster(3, true)
		cluster.MoveTook = 100 * time.Microsecond
		cluster.FirstTook = 200 * time.Millisecond
		plan, driver := fakePlan(t, cluster)
		driver.Service = time.Second / 4000
		plan.Rate = RateProbe
		plan.Duration = DefaultDuration
		plan.MigrateForP99 = true
		plan.PauseProbe = NoPauseProbes
		if m := mustRun(t, t.Context(), plan).Migrations[0]; m.P99DuringUS == nil {
			t.Errorf("no p99 from %d requests in %d passes", m.SamplesDuring, m.Legs)
		}
	})
}
