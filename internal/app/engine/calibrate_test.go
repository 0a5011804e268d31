package engine

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/testkit"
	"slotbench/results"
)

func TestCalibrated(t *testing.T) {
	c := &results.CalibrationFile{
		Machine: "m", Driver: "wire", Nodes: 3, CeilingPerSec: 100_000,
		Floors: []results.CalibrationFloor{{RatePerSec: 1000, P99US: 50}, {RatePerSec: 10_000, P50US: 20, P99US: 80}, {RatePerSec: 90_000, P99US: 900}},
	}
	own := *c
	open := results.Record{
		Totals: results.Totals{OpsPerSec: 10_000, Response: results.Latency{Count: 1000, P50: 100, P99: 800}},
		Pacing: &results.Pacing{OfferedPerSec: 10_000},
	}
	rec := &open
	rec.Config.RatePerSec = 12_000
	got := calibrated(c, &own, "file", rec)
	if got.FloorRate != 10_000 || got.HarnessShare == nil || *got.HarnessShare != 0.1 || got.Headroom != 10 || got.Differs != "" {
		t.Errorf("%+v", got)
	}
	own.Nodes, own.Pipeline = 6, 16
	if got := calibrated(c, &own, "file", rec); got.Differs != "nodes, pipeline" {
		t.Errorf("Differs = %q; want nodes and pipeline", got.Differs)
	}
	closed := &results.Record{Totals: open.Totals}
	closed.Totals.AtSaturation = true
	if got := calibrated(c, c, "file", closed); got.HarnessShare != nil || got.Headroom != 10 {
		t.Errorf("closed loop: %+v", got)
	}
	rec.Totals.Response.P99 = 79
	if got := calibrated(c, c, "file", rec); *got.HarnessShare != 1 {
		t.Errorf("HarnessShare = %g; want it clamped to 1", *got.HarnessShare)
	}
	for want, totals := range map[string]results.Totals{
		"p99 of 40.0 µs is below the floor": {OpsPerSec: 10_000, Response: results.Latency{Count: 1000, P50: 30, P99: 40}},
		"p50 of 10.0 µs is below the floor": {OpsPerSec: 10_000, Response: results.Latency{Count: 1000, P50: 10, P99: 100}},
		"above the ceiling":                 {OpsPerSec: 200_000, AtSaturation: true},
	} {
		rec.Totals = totals
		if got := calibrated(c, c, "file", rec); got.HarnessShare != nil || !strings.Contains(got.Contradicted, want) {
			t.Errorf("got %+v, want a contradiction with %q", got, want)
		}
	}
}

// TestRunUsesItsCalibration checks that a run finds the calibration for its
// configuration, and uses it in its record and verdict.
func TestRunUsesItsCalibration(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		plan, driver := fakePlan(t, fake.NewCluster(3, true))
		driver.BusyShare = 0.8 // an idle worker would contradict the calibration
		plan.Rate, plan.Migrate = 2000, 0
		plan.Hooks.Calibration = func(own *results.CalibrationFile) (*results.CalibrationFile, string) {
			c := *own
			c.CeilingPerSec = 2100
			return &c, "kept.json"
		}
		rec := mustRun(t, t.Context(), plan)
		if c := rec.Calibration; c == nil || c.File != "kept.json" || c.Differs != "" || math.Abs(c.Headroom-1.05) > 0.05 {
			t.Fatalf("%+v", c)
		}
		if rec.Verdict.Status != results.ClientBound || !strings.Contains(rec.Verdict.Reasons[0], "2100 ops/s at most") {
			t.Errorf("%+v", rec.Verdict)
		}
	})
}

// TestCalibrate calibrates on the fake cluster, which can serve 5000 requests a
// second.
func TestCalibrate(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		plan, _ := fakePlan(t, fake.NewCluster(3, true))
		s, err := Open(t.Context(), *plan, false)
		if err != nil {
			t.Fatal(err)
		}
		c, err := Calibrate(t.Context(), s, 200*time.Millisecond)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(t.Context()); err != nil {
			t.Error(err)
		}
		if c.CeilingPerSec < 4900 || c.CeilingPerSec > 5100 || len(c.Floors) != len(floorShares) || c.Floors[0].P50US < 199 {
			t.Errorf("%+v", c)
		}
		if CalibrationName(c) != CalibrationName(s.e.calibrationConfig()) {
			t.Error("the calibration's file name differs from the name that the same run looks up")
		}
	})
}
