package trend

import (
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// From the tenth night on, runs search for their connections, and find other ones each night.
func TestChosenConnectionsKeepTheSeries(t *testing.T) {
	for name, c := range map[string]struct {
		peak    float64
		changed bool
	}{"the search finds a higher peak": {10_000, false}, "the target has become slower": {1000, true}} {
		h := analyse(t, nightly(20, func(night int, rec *results.Record) {
			rec.Config.Connections = 50
			rec.Probe = &results.Phase{OpsPerSec: 2500}
			if night >= 10 {
				rec.Config.StartConnections = 50
				rec.Config.Connections = 200 + 600*(night%2)
				rec.Probe.OpsPerSec = c.peak
				rec.Totals.Response.P99 *= 2
			}
			rec.Config.RatePerSec = rec.Probe.OpsPerSec / 2
		}))
		if len(h.Series) != 1 || (len(h.Series[0].Changes) > 0) != c.changed {
			t.Errorf("%s: %d series, changes %+v", name, len(h.Series), h.Series[0].Changes)
		}
	}
}

func TestAnotherMethodEndsOnlyItsMetrics(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(rec *results.Record)
		ends, keeps string
	}{
		"mover": {func(rec *results.Record) { rec.Methods[results.MethodMover]++ }, "migration", "p99"},
		"search for connections": {func(rec *results.Record) {
			rec.Config.StartConnections = 50
			rec.Config.Connections = 200
			rec.Probe.OpsPerSec *= 4
		}, "p99", "memory"},
	} {
		h := analyse(t, nightly(11, func(night int, rec *results.Record) {
			rec.Config.Connections = 50
			rec.Config.RatePerSec = 1000
			rec.Probe = &results.Phase{OpsPerSec: 2500}
			rec.Methods = results.CurrentMethods()
			rec.Migrations = []results.Migration{{Batch: 100, Mover: "groups", Seconds: 1}}
			rec.Nodes = []results.Node{{RSSBytes: new(int64(1e6))}}
			if night == 10 {
				c.change(rec)
			}
		}), c.ends+" < +10%", c.keeps+" < +10%")
		if len(h.Series) != 1 || h.Gates[0].Outcome != gate.CannotTell || h.Gates[1].Outcome != gate.Held {
			t.Errorf("%s: %d series, gates %+v", name, len(h.Series), h.Gates)
		}
	}
}

func TestLongerKeysDoNotMakeANoisyNightUnfit(t *testing.T) {
	for verdict, unfit := range map[string]bool{results.ClientBound: false, results.Errors: true} {
		h := analyse(t, nightly(11, func(night int, rec *results.Record) {
			rec.Nodes = []results.Node{{RSSBytes: new(int64(1e6))}}
			if night == 10 {
				rec.Config.KeyPrefix = "longer:"
				rec.Verdict.Status = verdict
			}
		}), "memory < +10%")
		if h.Gates[0].Outcome != gate.CannotTell || h.Unfit != unfit {
			t.Errorf("%s: unfit is %v, gates %+v", verdict, h.Unfit, h.Gates)
		}
	}
}
