package search

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

func TestParseObjectives(t *testing.T) {
	got, _, err := ParseObjectives("p99<2ms, max <= 1s")
	if err != nil || !slices.Equal(got, []Objective{{"p99", 2 * time.Millisecond, false}, {"max", time.Second, true}}) {
		t.Errorf("%v, %v", got, err)
	}
	for _, text := range []string{"", "p99", "p99>2ms", "p98<2ms", "p99<2", "p99<-2ms", "p99<2h", "p99<2ms,"} {
		if got, _, err := ParseObjectives(text); err == nil {
			t.Errorf("ParseObjectives(%q) = %v; want an error", text, got)
		}
	}
}

func FuzzParseObjectives(f *testing.F) {
	f.Add("p99<2ms,max<=1s")
	f.Fuzz(func(t *testing.T, text string) {
		all, _, err := ParseObjectives(text)
		for _, o := range all {
			if !slices.Contains(assess.Quantiles, o.Metric) || o.Limit <= 0 || o.Limit > maxObjective || err != nil {
				t.Errorf("%q: %v, %v", text, all, err)
			}
		}
	})
}

func TestJudgeTrial(t *testing.T) {
	plan := Plan{Objectives: []Objective{{"p99", 2 * time.Millisecond, false}}, MaxErrorShare: DefaultMaxErrorShare}
	good := results.Totals{Requests: 1000, Seconds: 1, OpsPerSec: 1000, Response: results.Latency{P99: 1999}}
	pacing := results.Pacing{Offered: 1000, Sent: 1000}
	for name, test := range map[string]struct {
		change func(*results.Totals, *results.Pacing)
		want   string
	}{
		"good":        {func(*results.Totals, *results.Pacing) {}, ""},
		"slow":        {func(r *results.Totals, _ *results.Pacing) { r.Response.P99 = 2000 }, "p99 of 2.00 ms misses"},
		"errors":      {func(r *results.Totals, _ *results.Pacing) { r.Errors = 10 }, "10 of 1000 requests failed"},
		"rare errors": {func(r *results.Totals, _ *results.Pacing) { r.Errors = 2 }, ""},
		"lower bound": {func(r *results.Totals, _ *results.Pacing) { r.Response.LowerBounds = 1500 }, "p99 is at least"},
		"unsent":      {func(_ *results.Totals, p *results.Pacing) { p.Sent = 999 }, "999 of 1000"},
		"nothing":     {func(r *results.Totals, _ *results.Pacing) { r.Requests = 0 }, "no request"},
	} {
		totals, p := good, pacing
		test.change(&totals, &p)
		if got, _ := plan.judge(&results.Result{Totals: totals, Pacing: &p}); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// TestSearchFindsTheLimit checks that a search finds a sharp capacity limit to
// within its resolution, regardless of the starting rate.
func TestSearchFindsTheLimit(t *testing.T) {
	for _, limit := range []float64{60, 777, 12_345, 999_999} {
		for _, guess := range []float64{0, 50, 12_345, 1e6} {
			for _, resolution := range []float64{0.2, 0.05, 0.01} {
				s := newSearch(guess, 1.5, resolution)
				for rate, ok := s.next(); ok; rate, ok = s.next() {
					s.tell(rate, rate <= limit)
				}
				if s.passed > limit || s.passed < limit/(1+resolution) || s.trials >= maxTrials {
					t.Errorf("limit %g, initial guess %g: found %g after %d trials", limit, guess, s.passed, s.trials)
				}
			}
		}
	}
}

func TestSearchFindsTheLimitOfATargetThatIsSlowWhenIdle(t *testing.T) {
	for _, guess := range []float64{0, 5000} {
		s := newSearch(guess, 1.1, 0.05)
		s.peak = 10_000
		for rate, ok := s.next(); ok; rate, ok = s.next() {
			s.tell(rate, rate >= 7000 && rate <= 9500)
		}
		if s.passed > 9500 || s.passed < 9500/1.05 {
			t.Errorf("initial guess %g: found %g, want about 9500", guess, s.passed)
		}
	}
}

func TestSearchEnds(t *testing.T) {
	for name, passes := range map[string]bool{"never met": false, "always met": true} {
		s := newSearch(1000, 1.5, 0.05)
		for rate, ok := s.next(); ok; rate, ok = s.next() {
			s.tell(rate, passes)
		}
		if passes && s.passed != engine.MaxRate || !passes && s.passed != 0 || s.trials > maxTrials {
			t.Errorf("%s: %g after %d trials", name, s.passed, s.trials)
		}
	}
}

// TestMedianIntervalCovers checks that the confidence interval contains the
// true median as often as it claims, for samples of several sizes.
func TestMedianIntervalCovers(t *testing.T) {
	const times = 4000
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{2, 5, 6, 10, 25} {
		held, claimed := 0, 0.0
		for range times {
			values := make([]float64, n)
			for i := range values {
				values[i] = math.Exp(random.NormFloat64()) // the distribution's median is 1
			}
			low, high, confidence := medianInterval(values)
			claimed = confidence
			if low <= 1 && 1 <= high {
				held++
			}
		}
		if share := float64(held) / times; math.Abs(share-claimed) > 0.02 {
			t.Errorf("%d values: %.3f of the intervals contain the median, want %.3f", n, share, claimed)
		}
	}
}

// noisyServer returns a trialFunc for a simulated target with the given
// capacities and noise.
func noisyServer(idle, during, noise float64) trialFunc {
	random := rand.New(rand.NewPCG(7, 7))
	return func(_ context.Context, rate float64, migrating bool) (results.CapacityTrial, error) {
		limit := idle
		if migrating {
			limit = during
		}
		limit *= 1 + noise*random.NormFloat64()
		return results.CapacityTrial{During: migrating, RatePerSec: rate, Passed: rate <= limit, MovedSlots: 10}, nil
	}
}

func TestCapacityAndTax(t *testing.T) {
	plan := Plan{Resolution: 0.02, Searches: 9, Migrate: 10, Objectives: []Objective{{"p99", time.Millisecond, false}}}
	out := &results.Capacity{TrialSeconds: 2}
	if err := plan.searchAll(t.Context(), out, 10_000, noisyServer(40_000, 30_000, 0.01)); err != nil {
		t.Fatal(err)
	}
	near := func(got, want, share float64) bool { return math.Abs(got-want) <= share*want }
	if !near(out.Idle.PerSec, 40_000, 0.04) || !near(out.During.PerSec, 30_000, 0.04) || !near(out.Tax.Share, 0.25, 0.2) ||
		out.Idle.Low > out.Idle.PerSec || out.Idle.High < out.Idle.PerSec || out.Tax.SlotsPerSec != 5 {
		t.Errorf("idle %+v, during %+v, tax %+v", out.Idle, out.During, out.Tax)
	}
	if text := TaxSentence(out); !strings.Contains(text, "Resharding costs 2") {
		t.Error(text)
	}
	same := &results.Capacity{TrialSeconds: 2}
	if err := plan.searchAll(t.Context(), same, 10_000, noisyServer(40_000, 40_000, 0.02)); err != nil {
		t.Fatal(err)
	}
	if text := TaxSentence(same); !strings.HasPrefix(text, "No cost") {
		t.Error(text)
	}
}

// TestCapacityKeepsWhatItFound checks that the results before an error are
// kept.
func TestCapacityKeepsWhatItFound(t *testing.T) {
	plan := Plan{Resolution: 0.05, Searches: 5, Objectives: []Objective{{"p99", time.Millisecond, false}}}
	server, trials := noisyServer(1000, 0, 0), 0
	out := &results.Capacity{}
	err := plan.searchAll(t.Context(), out, 900, func(ctx context.Context, rate float64, during bool) (results.CapacityTrial, error) {
		trials++
		if trials > 8 {
			return results.CapacityTrial{}, errPlanned
		}
		return server(ctx, rate, during)
	})
	if !errors.Is(err, errPlanned) || len(out.Idle.Searches) == 0 || len(out.Trials) != 8 {
		t.Errorf("%v, %+v", err, out)
	}
}

var errPlanned = errors.New("planned")

func TestGatesOfAFinding(t *testing.T) {
	plan := Plan{Objectives: []Objective{{"p99", 2 * time.Millisecond, true}}}
	trials := []results.CapacityTrial{
		{RatePerSec: 100, Passed: true, Response: results.Latency{P99: 500}},
		{RatePerSec: 900, Passed: true, Response: results.Latency{P99: 2000}},
		{RatePerSec: 950, Response: results.Latency{P99: 2001}},
		{RatePerSec: 50, During: true, Why: "requests failed", Response: results.Latency{P99: 400}},
	}
	for _, test := range []struct {
		perSec, micros float64
		during         bool
		want           string
	}{{940, 2000, false, gate.Held}, {0, 2001, false, gate.Broken}, {0, 400, true, gate.CannotTell}} {
		if got := plan.gatesAt(test.perSec, trials, test.during)[0]; got.Outcome != test.want || *got.Value != test.micros {
			t.Errorf("%+v: %s", test, gate.Text(got))
		}
	}
}
