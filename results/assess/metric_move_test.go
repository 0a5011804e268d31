package assess

import (
	"math"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// movedRecord has a migration of 6 MB that went back and forth, and one of 1 MB that did not.
func movedRecord() *results.Record {
	rec := goodRecord()
	rec.Migrations = []results.Migration{
		{Slots: 60, AtSeconds: 1, Bytes: 6e6, Seconds: 0.3, Legs: 5, MovedOnce: new(int64(7)), Redirects: &results.Redirects{Moved: 11, Ask: 200, TryAgain: 1}},
		{Slots: 10, AtSeconds: 7, Bytes: 1e6, Seconds: 0.2, Redirects: &results.Redirects{Moved: 2}},
	}
	return rec
}

func TestMetricsOfOneMove(t *testing.T) {
	a := Run(movedRecord())
	for metric, want := range map[string]float64{
		"migration.rate": 14e6, "redirects.moved": 9, "redirects.ask": 40, "redirects.tryagain": 0.2, "redirects": 49.2,
	} {
		if f := a.Figure(metric); f.Kind != Measured || math.Abs(f.Value-want) > 1e-6 {
			t.Errorf("%s is %g (%s), want %g", metric, f.Value, f.Kind, want)
		}
	}
	unknown := movedRecord()
	unknown.Migrations[1].Bytes = -1
	unknown.Migrations[1].Redirects = nil
	if a := Run(unknown); a.Figure("migration.rate").Known || a.Figure("redirects").Known {
		t.Error("a part of the bytes or redirects counts as all")
	}
}

func TestDataRateHasTheDoubtOfTheTime(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*results.Record)
		kind   string
	}{
		"noise": {func(r *results.Record) {
			r.Environment = results.Environment{OthersShare: 0.9, Waits: &results.CPUWaits{OthersShare: 0.5}}
		}, Measured},
		"a lower bound": {func(r *results.Record) { r.Events = []results.Event{{Outcome: results.EventNotReached}} }, AtMost},
	} {
		rec := movedRecord()
		c.change(rec)
		a := Run(rec)
		time, rate := a.Figure("migration"), a.Figure("migration.rate")
		if time.Why == "" || rate.Why != time.Why || rate.Kind != c.kind || math.Abs(rate.Low-7e6/time.High) > 1 || math.Abs(rate.High-7e6/time.Low) > 1 {
			t.Errorf("%s: the time is %+v, the rate %+v", name, time, rate)
		}
	}
}

func TestTheMeanOfLegsIsALowerBoundOfMoved(t *testing.T) {
	rec := movedRecord()
	rec.Migrations[0].MovedOnce = nil
	if a := Run(rec); a.Figure("redirects.moved").Kind != AtLeast || a.Figure("redirects.ask").Kind != Measured {
		t.Error("the mean of all legs must be a lower bound for MOVED, and only for that")
	}
}

func TestAnotherMethodEndsOnlyItsMetrics(t *testing.T) {
	metrics := []string{"p99", "migration", "migration.rate", "during.p99", "outside.p99", "outside.throughput", "redirects", "skew", "skew.keys"}
	for method, want := range map[results.Method]string{
		results.MethodMover:     "migration migration.rate during.p99 redirects",
		results.MethodMoveStart: "during.p99",
		results.MethodMoveEnd:   "",
		results.MethodDuring:    "during.p99",
		results.MethodRedirects: "during.p99 outside.p99 redirects",
		results.MethodBytes:     "migration.rate",
		results.MethodSkew:      "skew",
		results.MethodKeySkew:   "skew.keys",
	} {
		a, b := movedRecord(), movedRecord()
		for _, rec := range []*results.Record{a, b} {
			rec.Methods = results.CurrentMethods()
			rec.Migrations[0].Batch = 10
			rec.Migrations[0].Mover = "groups"
		}
		ended := func() string {
			return strings.Join(lists.Where(metrics, func(name string) bool { return Named(name).MethodsDiffer(a, b) != "" }), " ")
		}
		b.Methods[method]--
		if got := ended(); got != want {
			t.Errorf("another %s ends %q, want %q", method, got, want)
		}
		delete(b.Methods, method)
		if got := ended(); got != "" {
			t.Errorf("a run without a number for %s ends %q", method, got)
		}
	}
}
