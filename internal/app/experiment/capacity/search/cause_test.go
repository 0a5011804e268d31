package search

import (
	"testing"

	"slotbench/results"
)

func TestOnlyDecidingFailuresPutACapacityInDoubt(t *testing.T) {
	type trials = []results.CapacityTrial
	const busy = "other processes"
	failed := func(search int, rate float64, disturbed string) results.CapacityTrial {
		return results.CapacityTrial{Search: search, RatePerSec: rate, Disturbed: disturbed, Hold: search == 3}
	}
	for name, test := range map[string]struct {
		trials trials
		want   string
	}{
		"nothing failed":      {trials{{Passed: true, Disturbed: busy}}, ""},
		"most searches":       {trials{failed(0, 100, busy), failed(1, 200, ""), failed(2, 100, busy)}, busy},
		"one search of three": {trials{failed(0, 100, busy), failed(1, 200, ""), failed(2, 200, "")}, ""},
		"a lower rate failed": {trials{failed(0, 200, busy), failed(0, 100, "")}, ""},
		"the hold":            {trials{failed(0, 200, ""), failed(1, 200, ""), failed(3, 190, busy)}, busy},
		"an undisturbed hold": {trials{failed(0, 200, busy), failed(1, 200, busy), failed(3, 190, "")}, ""},
		"the other finding":   {trials{{During: true, Disturbed: busy}}, ""},
	} {
		if got := disturbedFinding(test.trials, false); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// TestWhatLimitedACapacity has 50 connections to a target that is 100 ms away.
func TestWhatLimitedACapacity(t *testing.T) {
	for name, test := range map[string]struct {
		failed results.CapacityTrial
		want   string
	}{
		"busy connections":      {results.CapacityTrial{RatePerSec: 480, ServiceP50US: 101e3, ServiceMeanUS: 101e3}, results.LimitedByConnections},
		"a queue at the server": {results.CapacityTrial{RatePerSec: 320, ServiceP50US: 160e3, ServiceMeanUS: 160e3}, ""},
		"a slow tail":           {results.CapacityTrial{RatePerSec: 220, ServiceP50US: 100e3, ServiceMeanUS: 110e3}, ""},
		"held connections":      {results.CapacityTrial{RatePerSec: 220, HeldConnections: true}, results.LimitedByConnections},
		"pipelined steps":       {results.CapacityTrial{RatePerSec: 480, ServiceP50US: 101e3, ServiceMeanUS: 101e3, RequestsPerStep: 10}, ""},
		"errors":                {results.CapacityTrial{RatePerSec: 220, TooManyErrors: true}, results.LimitedByErrors},
	} {
		c := &results.Capacity{
			Config: results.Config{Connections: 50, Pipeline: 1},
			Trials: []results.CapacityTrial{{RatePerSec: 200, Passed: true, ServiceP50US: 100e3}, test.failed},
		}
		if explain(&c.Idle, c, false); c.Idle.LimitedBy != test.want {
			t.Errorf("%s: limited by %q, want %q", name, c.Idle.LimitedBy, test.want)
		}
	}
}
