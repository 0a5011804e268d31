package assess

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/results"
)

// latencies sets the p50 and p99 of a record's intervals, in microseconds.
func latencies(rec *results.Record, p50, p99 func(i int) float64) {
	for i := range rec.Intervals {
		rec.Intervals[i].P50US, rec.Intervals[i].P99US = p50(i), p99(i)
	}
}

func flat(us float64) func(int) float64 { return func(int) float64 { return us } }

// TestJudgeSlowingServer checks that the verdict reports a server that becomes
// slower. In an open loop, only its latency shows that; the throughput stays
// the same.
func TestJudgeSlowingServer(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noise := func(us, share float64) func(int) float64 {
		return func(int) float64 { return us * math.Exp(share*random.NormFloat64()) }
	}
	slowing := func(from, to float64) func(int) float64 {
		return func(i int) float64 {
			return (from + (to-from)*float64(i)/39) * math.Exp(0.1*random.NormFloat64())
		}
	}
	for name, test := range map[string]struct {
		p50, p99 func(int) float64
		change   func(*results.Record)
		reason   string // "" means VALID
	}{
		"flat":                  {flat(200), flat(900), nil, ""},
		"noise of a third":      {noise(200, 0.3), noise(900, 0.3), nil, ""},
		"p50 doubles":           {slowing(200, 500), flat(900), nil, "p50 latency drifted from"},
		"p50 halves":            {slowing(500, 200), flat(900), nil, "p50 latency drifted from"},
		"p99 triples":           {flat(200), slowing(900, 3000), nil, "p99 latency drifted from"},
		"p99 rises by half":     {flat(200), slowing(900, 1350), nil, ""},
		"drift below the floor": {slowing(20, 80), flat(90), nil, ""},
		"a faster server takes over": {func(i int) float64 { return float64(2400 - 2000*(i/20) - i) }, flat(9000), func(rec *results.Record) {
			rec.Events = []results.Event{{Kind: "outage", Successor: "b:1", AtSeconds: rec.Intervals[20].AtSeconds}}
		}, ""},
		"one short spike": {func(i int) float64 {
			if i > 20 && i < 24 {
				return 9000
			}
			return 200
		}, flat(9000), nil, ""},
		"slow in an annotated event": {func(i int) float64 {
			if i >= 20 {
				return 900
			}
			return 200
		}, flat(900), func(r *results.Record) { r.Events = []results.Event{{AtSeconds: 5, Seconds: 5, Name: "stop"}} }, ""},
		"slow in a ramp": {slowing(200, 900), flat(900), func(r *results.Record) {
			r.Phases = []results.MeasuredPhase{{Name: "climb", Kind: "ramp", StartSeconds: 0, EndSeconds: 10, TargetPerSec: 1}}
		}, ""},
		"slow in a trace": {slowing(200, 900), flat(900), func(r *results.Record) {
			r.Phases = []results.MeasuredPhase{{Name: "trace", Kind: "trace", EndSeconds: 10}}
		}, ""},
		"slow in the second of two phases": {func(i int) float64 { return 200 + 60*math.Max(0, float64(i-20)) }, flat(9000), func(r *results.Record) {
			r.Phases = []results.MeasuredPhase{
				{Name: "low", Kind: "steady", StartSeconds: 0, EndSeconds: 5, TargetPerSec: 1},
				{Name: "high", Kind: "steady", StartSeconds: 5, EndSeconds: 10, TargetPerSec: 1},
			}
		}, `over the phase "high"`},
		"a different level in each phase": {func(i int) float64 { return 200 + 900*float64(i/20) }, flat(9000), func(r *results.Record) {
			setIntervals(r, 20, 40, 9000)
			r.Phases = []results.MeasuredPhase{
				{Name: "low", Kind: "steady", StartSeconds: 0, EndSeconds: 5, TargetPerSec: 1},
				{Name: "high", Kind: "steady", StartSeconds: 5, EndSeconds: 10, TargetPerSec: 1},
			}
		}, ""},
	} {
		rec := goodRecord()
		latencies(rec, test.p50, test.p99)
		if test.change != nil {
			test.change(rec)
		}
		for i := range rec.Phases {
			rec.Phases[i].Totals = results.Totals{OpsPerSec: 1, Seconds: 1}
		}
		for i := range rec.Phases {
			rec.Phases[i].Steadiness = Steadiness(rec, &rec.Phases[i])
		}
		got := Run(rec).Verdict
		want := results.Valid
		if test.reason != "" {
			want = results.Unsteady
		}
		if got.Status != want || test.reason != "" && !strings.Contains(got.Reasons[0], test.reason) {
			t.Errorf("%s: %+v, want %s %q", name, got, want, test.reason)
		}
		for _, p := range rec.Phases {
			steady := p.Kind == "steady"
			if (p.Steadiness != nil) != steady || steady && p.Steadiness.Steady != !strings.Contains(test.reason, p.Name) {
				t.Errorf("%s: phase %s: %+v", name, p.Name, p.Steadiness)
			}
		}
	}
}

func TestJudgePhasesThatWereNotReached(t *testing.T) {
	rec := goodRecord()
	rec.Phases = []results.MeasuredPhase{
		{Name: "low", Kind: "steady", TargetPerSec: 1000, Totals: results.Totals{Requests: 5000, OpsPerSec: 1000, Seconds: 5}},
		{Name: "peak", Kind: "ramp", TargetPerSec: 9000, Offered: 45_000, Totals: results.Totals{Requests: 45_000, OpsPerSec: 7000, Seconds: 5}},
	}
	rec.Totals.OpsPerSec = 4000 // the total is too low, but each phase is compared with its own rate
	if got := Run(rec).Verdict; got.Status != results.ShortOffered || len(got.Reasons) != 1 || !strings.Contains(got.Reasons[0], `phase "peak": throughput was 7000`) {
		t.Errorf("got %+v, want %s because of the peak phase only", got, results.ShortOffered)
	}
	rec.Phases[1].Totals.OpsPerSec = 8990
	if got := Run(rec).Verdict; got.Status != results.Valid {
		t.Errorf("with both rates reached: got %+v, want %s", got, results.Valid)
	}
}

// TestTrendErrors uses random series whose neighbouring values are correlated.
// It counts how often trendOf finds a trend in a series that has none, and how
// often it misses a real trend.
func TestTrendErrors(t *testing.T) {
	const runs, n = 500, 40
	random := rand.New(rand.NewPCG(7, 8))
	series := func(correlation, slope float64) []float64 {
		x, level := make([]float64, n), 0.0
		for i := range x {
			level = correlation*level + math.Sqrt(1-correlation*correlation)*random.NormFloat64()
			x[i] = 10 + level + slope*float64(i)
		}
		return x
	}
	found := func(correlation, slope float64) (share float64) {
		for range runs {
			if math.Abs(trendOf(series(correlation, slope)).Z) > trendDeviations {
				share += 1.0 / runs
			}
		}
		return share
	}
	for correlation, limit := range map[float64]float64{0: 0.006, 0.3: 0.01, 0.6: 0.03} {
		if share := found(correlation, 0); share > limit {
			t.Errorf("correlation of neighbours %g: a trend was found in %.2f %% of the series without one, want at most %.2f %%",
				correlation, 100*share, 100*limit)
		}
	}
	for correlation, least := range map[float64]float64{0: 0.97, 0.3: 0.75} {
		if share := found(correlation, 0.1); share < least {
			t.Errorf("correlation of neighbours %g: %.1f %% of the trends were found, want %.1f %%", correlation, 100*share, 100*least)
		}
	}
}

func TestTrendOfALine(t *testing.T) {
	x := make([]float64, 21)
	for i := range x {
		x[i] = 100 + 5*float64(i)
	}
	x[3], x[17] = 9000, 0 // outliers do not change the line
	got := trendOf(x)
	if math.Abs(got.First-100) > 2 || math.Abs(got.Last-200) > 2 || got.Z < trendDeviations {
		t.Errorf("%+v, want a line from 100 to 200", got)
	}
	if flat := trendOf([]float64{5, 5, 5, 5}); flat != (results.Trend{First: 5, Last: 5}) {
		t.Errorf("equal values: got %+v, want a flat line at 5", flat)
	}
}

func TestSettledAfter(t *testing.T) {
	warm := make([]float64, 40)
	for i := range warm {
		warm[i] = 100 + 20*float64(i%3) + 900*math.Exp(-float64(i)/3)
	}
	if first, ok := settledAfter(warm); !ok || first < 6 || first > 18 {
		t.Errorf("warm-up series: settledAfter = %d, %v; want 6 to 18, true", first, ok)
	}
	never := make([]float64, 40)
	for i := range never {
		never[i] = float64(i * i)
	}
	if first, ok := settledAfter(never); ok {
		t.Errorf("a growing series settled after %d values, want it never to settle", first)
	}
}
