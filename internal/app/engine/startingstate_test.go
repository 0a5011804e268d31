package engine

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/request"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

const startingKeys = 100

// planOf returns a fakePlan whose workload has one operation.
func planOf(t *testing.T, c *fake.Cluster, op workloads.Mix, change func(*Plan, *workloads.Spec)) (*Plan, *fake.Driver) {
	t.Helper()
	plan, driver := fakePlan(t, c)
	plan.Migrate = 0
	plan.Duration = time.Second / 2
	if !c.Launched {
		plan.Prefix = admin.NewRunPrefix("test")
	}
	spec := workloads.Spec{Name: "w", Keys: startingKeys, Families: []workloads.Family{{Name: "a", Key: "a:%d"}}, Operations: []workloads.Mix{op}}
	if change != nil {
		change(plan, &spec)
	}
	var err error
	if plan.Workload, err = spec.Compile(workloads.Options{Seed: 1, Prefix: plan.Prefix, Streams: plan.Streams()}); err != nil {
		t.Fatal(err)
	}
	return plan, driver
}

var inserts = workloads.Mix{Command: "SET", Insert: true}

func isRemoval(r *request.Request) bool { return bytes.Contains(r.Frame, []byte(removal.Unlink)) }

func TestEveryInsertAddsAKey(t *testing.T) {
	for name, change := range map[string]func(*Plan){
		"given rate":                 func(p *Plan) { p.Rate = 2000 },
		"fewer clients than streams": func(p *Plan) { p.Connections = 3 },
		"more clients than streams":  func(p *Plan) { p.Connections = 150 },
		"closed loop":                func(p *Plan) { p.Rate, p.Arrival = 0, workloads.Closed },
		"no reset":                   func(p *Plan) { p.GivenPrefix = true },
		"phases": func(p *Plan) {
			p.Phases = []workloads.Phase{{Name: "a", Kind: workloads.PhaseSteady, For: "500ms", Rate: "30%"}}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(1, false)
			plan, driver := planOf(t, c, inserts, func(p *Plan, _ *workloads.Spec) { change(p) })
			overwrites := 0
			driver.Fail = func(r *request.Request) string {
				if _, exists := c.Data[0][string(r.Key())]; exists && !isRemoval(r) {
					overwrites++
				}
				return ""
			}
			if rec := mustRun(t, t.Context(), plan); overwrites > 0 || rec.Totals.Requests < 100 || c.Keys() > 0 {
				t.Errorf("%s: %d overwrites, %d measured requests, %d keys left", name, overwrites, rec.Totals.Requests, c.Keys())
			}
		})
	}
}

func TestTheSearchForThePeakLeavesNoKeys(t *testing.T) {
	for _, test := range []struct{ launched, givenPrefix, resets bool }{
		{launched: true, resets: true},
		{resets: true},
		{givenPrefix: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, test.launched)
			plan, _ := planOf(t, c, inserts, nil)
			plan.Warmup = 0
			plan.Keep = !test.launched
			plan.GivenPrefix = test.givenPrefix
			rec := mustRun(t, t.Context(), plan)
			extra := int64(c.Keys()) - startingKeys - rec.Totals.Requests
			if warned := len(rec.Notices.Of(keysNotReset)) > 0; warned == test.resets || (extra == 0) != test.resets {
				t.Errorf("%+v: %d keys beside the preloaded and the measured ones; notices %v", test, extra, rec.Notices.Codes())
			}
		})
	}
}

func TestSequentialKeysDoNotDependOnThePeak(t *testing.T) {
	var sent []string
	for _, service := range []time.Duration{170 * time.Microsecond, 430 * time.Microsecond} {
		synctest.Test(t, func(t *testing.T) {
			plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "GET"}, func(_ *Plan, s *workloads.Spec) {
				s.Popularity.Kind = workloads.Sequential
			})
			plan.Common.PerSec = 500
			driver.Service = service
			sent = append(sent, fmt.Sprint(*mustRun(t, t.Context(), plan).Sent))
		})
	}
	if sent[0] != sent[1] {
		t.Errorf("a fast and a slow server got different requests: %v", sent)
	}
}

func TestALostKeyIsFoundAfterAReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, _ := planOf(t, c, inserts, nil)
		plan.Migrate = 2000
		c.MoveTook = time.Microsecond
		s, err := surveyed(t.Context(), *plan, false)
		if err != nil {
			t.Fatal(err)
		}
		for i := range int64(startingKeys) {
			for _, move := range s.timeline.Moves() {
				if key := plan.Workload.Key(i); c.Owners.Count().Of(key) == move.Slot {
					c.Lose = string(key)
				}
			}
		}
		if found := mustRun(t, t.Context(), plan).Integrity; found == nil || found.Lost != 1 {
			t.Errorf("integrity = %+v, want the loss of %q alone", found, c.Lose)
		}
	})
}

func TestAnInterruptedResetLeavesNoKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, driver := planOf(t, c, inserts, nil)
		ctx, cancel := context.WithCancelCause(t.Context())
		driver.Fail = func(r *request.Request) string {
			if isRemoval(r) {
				cancel(errPlanned)
			}
			return ""
		}
		if rec := mustRun(t, ctx, plan); c.Keys() != 0 || rec.Totals.Requests != 0 || !rec.Interrupted {
			t.Errorf("%d keys left, %d measured requests, partial: %q", c.Keys(), rec.Totals.Requests, rec.Partial)
		}
	})
}

// eachTrial makes four trials of about 60 requests. It calls prepared before each.
func eachTrial(t *testing.T, plan *Plan, prepared func()) {
	plan.Arrival = workloads.Constant
	s, err := Open(t.Context(), *plan, true)
	for i := 0; i < 4 && err == nil; i++ {
		if err = s.Reset(t.Context(), 600); err == nil {
			prepared()
			_, err = s.Trial(t.Context(), 600, time.Second/20, time.Second/20)
		}
	}
	if err == nil {
		err = s.Close(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestTrialsResetAfterARequestForEachKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, _ := planOf(t, c, inserts, nil)
		var held []int
		eachTrial(t, plan, func() { held = append(held, c.Keys()) })
		if got, want := fmt.Sprint(held, c.Keys()), "[100 160 100 160] 0"; got != want {
			t.Errorf("keys before each trial, and at the end: %s, want %s", got, want)
		}
	})
}

func TestTrialsDrawNewKeys(t *testing.T) {
	for _, kind := range []string{workloads.Uniform, workloads.Sequential} {
		synctest.Test(t, func(t *testing.T) {
			plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "GET"}, func(_ *Plan, s *workloads.Spec) {
				s.Keys, s.StartEmpty = 1e9, true
				s.Popularity.Kind = kind
			})
			asked := map[string]bool{}
			driver.Fail = func(r *request.Request) string {
				asked[string(r.Key())] = true
				return ""
			}
			eachTrial(t, plan, func() {})
			if len(asked) != 240 {
				t.Errorf("%s: 240 requests named %d keys", kind, len(asked))
			}
		})
	}
}

// With a TTL of 1 s, a rate leaves about 1 - exp(-rate/keys) of the keys alive.
func TestTrialsResetIfTheRateDecidesWhichKeysLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "SET", TTL: "1s"}, func(_ *Plan, s *workloads.Spec) { s.Keys = 1000 })
		s, err := Open(t.Context(), *plan, true)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		for _, step := range []struct {
			rate   float64
			resets bool
		}{{5000, false}, {300, true}, {315, false}, {400, true}} {
			preloaded := false
			driver.Begins = func(request.Load) { preloaded = true }
			if err := s.Reset(t.Context(), step.rate); err != nil || preloaded != step.resets {
				t.Errorf("at %v ops/s: reset %t, error %v", step.rate, preloaded, err)
			}
		}
	})
}
