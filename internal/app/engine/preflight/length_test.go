package preflight_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/preflight"
	"slotbench/workloads"
)

func TestLengthCoversTheWholeRun(t *testing.T) {
	slow := situation{holds: usersKey, rateLimit: 1} // a second for each of the 100 keys
	for name, c := range map[string]struct {
		situation
		roundTrip time.Duration
		events    plan.Forecast
		seconds   float64 // besides the measurement
	}{
		"preload and clean-up": {situation: slow, seconds: 200},
		"kept keys":            {situation: situation{holds: usersKey, rateLimit: 1, flags: flags{Keep: true}}, seconds: 100},
		"inserted keys":        {situation: situation{holds: usersKey, rateLimit: 1, preset: "ycsb-d"}, seconds: 250},
		"distant checks":       {roundTrip: time.Second, seconds: 140},
		"events":               {situation: slow, events: plan.Forecast{End: 110, Rollback: 50, ReadBackKeys: 30}, seconds: 380},
		"counted requests":     {situation: situation{phase: preflight.Phase{Requests: 510}}, roundTrip: time.Second, seconds: 640},
	} {
		t.Run(name, func(t *testing.T) {
			run := c.run(t, c.start(t))
			run.Target.RoundTrip = c.roundTrip
			run.InFlight = 4000
			run.EventTimes = c.events
			began := time.Now()
			got := must(run.State(t.Context())).Length() // it includes the time of State
			if want := 10 + c.seconds; math.Abs(got.Timed.Seconds()-want) > 1+time.Since(began).Seconds() || len(got.Untimed) > 0 {
				t.Errorf("got %+v, want %g s", got, want)
			}
		})
	}
}

func TestALongPreloadNamesFewerKeys(t *testing.T) {
	c := situation{holds: usersKey, rateLimit: 500}
	for keys, want := range map[int64]bool{100_000: true, 2000: false} {
		run := c.run(t, c.start(t))
		run.TakesKeys = true
		run.Workload = must(c.spec().Compile(workloads.Options{Seed: 1, Keys: keys, Streams: 1, Prefix: run.Prefix}))
		if note := must(run.State(t.Context())).PreloadNote(); strings.Contains(note, "--keys 2000 shortens it to 4 s") != want {
			t.Errorf("%d keys: %s", keys, note)
		}
	}
}

func TestARefusalTellsOfALongPreload(t *testing.T) {
	c := situation{holds: usersKey, rateLimit: 500}
	run := c.run(t, c.start(t))
	run.AllowData = false
	run.Workload = must(c.spec().Compile(workloads.Options{Seed: 1, Keys: 100_000, Streams: 1, Prefix: run.Prefix}))
	if err := must(run.State(t.Context())).Refusal(); err == nil || !strings.Contains(err.Error(), "the preload takes") {
		t.Errorf("got %v, want a refusal with the time of the preload", err)
	}
}
