package assess

import (
	"math"
	"testing"

	"slotbench/results"
)

func TestCPUMetricsShareTheDoubtsOfThePeak(t *testing.T) {
	// At the peak, 90,000 successful requests a second took 25 µs of CPU time each.
	peak := results.Phase{OpsPerSec: 90_000, Requests: 200_000, Errors: 20_000, ServerCPUSeconds: 4.5, LimitedBy: results.LimitedByServer}
	for cause, change := range map[string]func(*results.Record){
		"":        func(*results.Record) {},
		ByShared:  func(r *results.Record) { r.Config.CoresShared = "this machine has 2" },
		ByLoadgen: func(r *results.Record) { r.Probe.LimitedBy = results.LimitedByClient },
	} {
		rec := &results.Record{
			Config: results.Config{Cores: 4, RatePerSec: 700}, Probe: new(peak), Pacing: &results.Pacing{},
			Totals: results.Totals{OpsPerSec: 700, Requests: 7000, Seconds: 10},
		}
		change(rec)
		a := Run(rec)
		for metric, want := range map[string]float64{"cpu.used": 2.25, "cpu.throughput": 40_000} {
			f, got := a.Figure(metric), ""
			if doubt := f.Doubt(); doubt != nil {
				got = doubt.Cause
			}
			if math.Abs(f.Value/want-1) > 1e-9 || got != cause || f.Kind != a.Figure("capacity").Kind {
				t.Errorf("%s: got %g (%s) with the doubt %q, want %g with %q", metric, f.Value, f.Kind, got, want, cause)
			}
		}
	}
}

func TestAPrefixPutsTheThreadSkewInDoubt(t *testing.T) {
	for _, prefix := range []string{"", "slotbench:1:i0k:"} {
		rec := &results.Record{
			Config: results.Config{KeyPrefix: prefix}, Totals: results.Totals{Requests: 7000, Seconds: 10},
			Skew: results.Skew{Threads: &results.NodeSkew{MaxOverMean: 1.7}},
		}
		if f := Run(rec).Figure("skew.threads"); f.Value != 1.7 || (f.Doubt() != nil) != (prefix != "") {
			t.Errorf("prefix %q: got %+v", prefix, f)
		}
	}
}

func TestReadsOnReplicasHaveNoCPUTime(t *testing.T) {
	for from, want := range map[string]bool{"": true, "replica": false, "any": false} {
		rec := closedRecord()
		rec.Config.Cores = 2
		rec.Config.ReadFrom = from
		rec.Nodes = []results.Node{{CPUSeconds: new(1.0)}}
		for _, name := range []string{"cpu", "cpu.used", "cpu.throughput"} {
			if _, known := Named(name).value(rec); known != want {
				t.Errorf("with reads from %q, %s is known: %t", from, name, known)
			}
		}
	}
}
