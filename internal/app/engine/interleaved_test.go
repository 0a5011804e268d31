package engine

import (
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/workloads"
)

// A behaviour returns the function that says how much longer than 200 µs a
// system takes for its next request.
type behaviour func() func(time.Time) time.Duration

func slowBy(d time.Duration) behaviour {
	return func() func(time.Time) time.Duration { return func(time.Time) time.Duration { return d } }
}

// stallsByClock blocks a system at the end of each period, loaded or not.
func stallsByClock(stall, period time.Duration) behaviour {
	return func() func(time.Time) time.Duration {
		began := time.Now()
		return func(at time.Time) time.Duration {
			if left := period - at.Sub(began)%period; left <= stall {
				return left
			}
			return 0
		}
	}
}

// stallsByWork blocks a system after every so many requests.
func stallsByWork(stall time.Duration, requests int) behaviour {
	return func() func(time.Time) time.Duration {
		served := 0
		return func(time.Time) time.Duration {
			if served++; served%requests == 0 {
				return stall
			}
			return 0
		}
	}
}

// tokenBucket limits a system to one request in each, but allows a burst.
func tokenBucket(each, burst time.Duration) behaviour {
	return func() func(time.Time) time.Duration {
		var free time.Time
		return func(at time.Time) time.Duration {
			if full := at.Add(-burst); free.Before(full) {
				free = full
			}
			free = free.Add(each)
			return max(0, free.Sub(at))
		}
	}
}

// simulateTurns compares a system without faults with a second one, on a
// simulated clock. It stops after the given number of starts, or if the slices are too short.
// It returns the second system's last record.
func simulateTurns(t *testing.T, plan interleave.Plan, rate float64, second behaviour, starts int, changes ...func(*Plan)) (rec *results.Record, tooShort *interleave.TooShort) {
	plan.Sides = []string{"first", "second"}
	synctest.Test(t, func(t *testing.T) {
		var schedule *interleave.Scheduler
		stalls := []func(time.Time) time.Duration{nil, second()}
		for n := 0; n < starts && tooShort == nil; n++ {
			schedule = schedule.Next(plan, uint64(n))
			var sides sync.WaitGroup
			for side, stall := range stalls {
				run, driver := fakePlan(t, fake.NewCluster(1, true))
				run.Migrate = 0
				run.Rate = rate
				run.Participant = schedule.Participant(side)
				if rate == 0 {
					run.Arrival = workloads.Closed
					run.Connections = 1
				}
				for _, change := range changes {
					change(run)
				}
				driver.Stall = stall
				sides.Go(func() {
					defer run.Participant.Leave()
					made, err := Run(t.Context(), *run)
					if err != nil || made.Partial != "" {
						t.Errorf("side %d: %v, %+v", side, err, made)
					}
					if side == 1 {
						rec = made
					}
				})
			}
			sides.Wait()
			tooShort = schedule.TooShort()
		}
	})
	return rec, tooShort
}

func TestTurnsThatAreTooShort(t *testing.T) {
	testkit.Long(t)
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		rate   float64
		second behaviour
		reason string // "": the slices fit
	}{
		"equal, closed":              {0, slowBy(0), ""},
		"equal, open":                {1000, slowBy(0), ""},
		"slower by half":             {0, slowBy(200 * time.Microsecond), ""},
		"distant":                    {0, slowBy(20 * ms), "to answer"},
		"long stalls by the clock":   {0, stallsByClock(500*ms, 2*time.Second), "stalls"},
		"rare stalls, open":          {1000, stallsByClock(500*ms, 8*time.Second), "stalls"},
		"short stalls by the clock":  {0, stallsByClock(8*ms, 47*ms), "stalls"},
		"long stalls by the work":    {0, stallsByWork(100*ms, 9000), "stalls"},
		"short stalls by the work":   {0, stallsByWork(6*ms, 300), "stalls"},
		"overloaded":                 {1000, slowBy(1133 * time.Microsecond), "does not keep up"},
		"a rate limit, with a burst": {0, tokenBucket(350*time.Microsecond, 100*ms), "without the rests"},
	} {
		t.Run(name, func(t *testing.T) {
			_, tooShort := simulateTurns(t, interleave.Plan{Length: 10 * ms, Measured: 2 * time.Second}, c.rate, c.second, 3)
			if (tooShort == nil) != (c.reason == "") || tooShort != nil && (tooShort.Side != 1 || !strings.Contains(tooShort.Reason, c.reason)) {
				t.Errorf("tooShort %+v, want %q of the second side", tooShort, c.reason)
			}
		})
	}
}

// TestConstantArrivalsInTurns offers rates that give no whole number of requests
// in a slice.
func TestConstantArrivalsInTurns(t *testing.T) {
	for _, rate := range []float64{30, 170, 1050} {
		plan := interleave.Plan{Length: 10 * time.Millisecond, Measured: 2 * time.Second}
		rec, _ := simulateTurns(t, plan, rate, slowBy(0), 1, func(p *Plan) { p.Arrival = workloads.Constant })
		if got := rec.Totals.OpsPerSec; math.Abs(got/rate-1) > 0.03 {
			t.Errorf("%g requests a second were offered, and %g measured", rate, got)
		}
	}
}

// TestLongTurnsGiveTrueFigures compares throughputs with arithmetic.
func TestLongTurnsGiveTrueFigures(t *testing.T) {
	testkit.Long(t)
	const ms = time.Millisecond
	whole := interleave.Plan{Length: 4 * time.Second, Measured: 4 * time.Second}
	for name, c := range map[string]struct {
		plan       interleave.Plan
		rate, want float64
		second     behaviour
	}{
		"distant":      {interleave.Plan{Length: 200 * ms, Measured: 2 * time.Second}, 0, 1 / 0.0205, slowBy(20300 * time.Microsecond)},
		"stalls":       {whole, 0, 3750, stallsByClock(500*ms, 2*time.Second)},
		"short stalls": {interleave.Plan{Length: 200 * ms, Measured: 2 * time.Second}, 0, 300 / 0.066, stallsByWork(6*ms, 300)},
		"overloaded":   {whole, 1000, 750, slowBy(1133 * time.Microsecond)},
	} {
		t.Run(name, func(t *testing.T) {
			rec, _ := simulateTurns(t, c.plan, c.rate, c.second, 1)
			if got := rec.Totals.OpsPerSec; math.Abs(got/c.want-1) > 0.03 {
				t.Errorf("%.1f requests a second, want %.1f", got, c.want)
			}
		})
	}
}

// TestOpenLoopKeepsItsBacklog stalls a system for 40 ms in every 1,000
// requests. Some 40 requests fall due in each stall, so p99 is about 30 ms.
func TestOpenLoopKeepsItsBacklog(t *testing.T) {
	testkit.Long(t)
	plan := interleave.Plan{Length: 10 * time.Millisecond, Measured: 4 * time.Second, Fixed: true}
	rec, _ := simulateTurns(t, plan, 1000, stallsByWork(40*time.Millisecond, 1000), 1)
	if p99 := rec.Totals.Response.P99; p99 < 25_000 || p99 > 40_000 || rec.Pacing.Error.P99 > 100 {
		t.Errorf("p99 %.0f µs, of which the load generator caused %.0f; want about 30 ms and none", p99, rec.Pacing.Error.P99)
	}
}

func TestFixedTurnsSayThatTheyAreTooShort(t *testing.T) {
	testkit.Long(t)
	plan := interleave.Plan{Length: 10 * time.Millisecond, Measured: time.Second, Fixed: true}
	rec, _ := simulateTurns(t, plan, 1000, slowBy(1133*time.Microsecond), 1)
	if turns := rec.Turns; turns.Count != 100 || !strings.Contains(turns.TooShort, "too short for second") {
		t.Errorf("turns %+v", turns)
	}
}
