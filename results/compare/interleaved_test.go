package compare

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/tables"
)

// Parameters of the simulated turns. Each group of runs has random noise that
// both sides share. Each newly started server has a random speed of its own.
const (
	sharedScatter = 0.30
	startScatter  = 0.01
	ownScatter    = 0.018
	groups        = 11
)

// turnGroups returns random throughputs of two sides. b is faster by the given
// share.
func turnGroups(r *rand.Rand, faster float64) (a, b []*results.Record) {
	one := func(noise, speed float64) *results.Record {
		speed *= math.Exp(noise + startScatter*r.NormFloat64() + ownScatter*r.NormFloat64())
		return &results.Record{Totals: results.Totals{Requests: 1, Seconds: 1.5, OpsPerSec: speed}}
	}
	for range groups {
		noise := sharedScatter * r.NormFloat64()
		a, b = append(a, one(noise, 20_000)), append(b, one(noise, 20_000*(1+faster)))
	}
	return a, b
}

// burstGroups returns the random results of two equal sides. On their machine,
// another program takes most of a CPU now and then, for longer than a turn
// lasts.
func burstGroups(r *rand.Rand) (a, b []*results.Record) {
	const turn, burst, pause, taken, turns = 0.05, 0.3, 5.7, 0.9, 40
	busy, left := false, pause*r.ExpFloat64()
	served := func() (seconds float64) { // CPU time that the server gets in one turn
		for at := 0.0; at < turn; {
			for left <= 0 {
				busy = !busy
				left = r.ExpFloat64() * map[bool]float64{true: burst, false: pause}[busy]
			}
			step := min(left, turn-at)
			at, left = at+step, left-step
			if busy {
				step *= 1 - taken
			}
			seconds += step
		}
		return seconds
	}
	for range groups {
		var sums [2]float64
		for range turns {
			for _, side := range r.Perm(len(sums)) {
				sums[side] += served()
			}
		}
		for side, records := range []*[]*results.Record{&a, &b} {
			speed := sums[side] * math.Exp(startScatter*r.NormFloat64())
			*records = append(*records, &results.Record{Totals: results.Totals{Requests: 1, Seconds: turn * turns, OpsPerSec: speed}})
		}
	}
	return a, b
}

// TestTurnsAreCalibrated checks how often equal systems seem to differ, and how
// often a real difference is detected.
func TestTurnsAreCalibrated(t *testing.T) {
	m, err := MetricNamed("throughput")
	if err != nil {
		t.Fatal(err)
	}
	const trials = 300
	for _, c := range []struct{ faster, least, most float64 }{{0, 0.01, 0.09}, {0.03, 0.80, 1}} {
		random := rand.New(rand.NewPCG(1, 2))
		apart := 0
		for i := range trials {
			a, b := turnGroups(random, c.faster)
			x, errX := poolOf(m, a)
			y, errY := poolOf(m, b)
			if errX != nil || errY != nil {
				t.Fatal(errX, errY)
			}
			if s := together(x, y, groups, uint64(i)); !s.interval.Holds(0) {
				apart++
			}
		}
		if share := float64(apart) / trials; share < c.least || share > c.most {
			t.Errorf("a difference of %g is shown in %g of the cases, want %g to %g", c.faster, share, c.least, c.most)
		}
	}
}

// TestEarlyEnds checks that ending comparisons early hardly raises the rate of
// false positives.
func TestEarlyEnds(t *testing.T) {
	testkit.Long(t)
	for name, draw := range map[string]func(*rand.Rand) (a, b []*results.Record){
		"steady noise": func(r *rand.Rand) (a, b []*results.Record) { return turnGroups(r, 0) }, "bursts": burstGroups,
	} {
		t.Run(name, func(t *testing.T) { t.Parallel(); checkEarlyEnds(t, draw) })
	}
}

func checkEarlyEnds(t *testing.T, draw func(*rand.Rand) (a, b []*results.Record)) {
	m, _ := MetricNamed("throughput")
	const trials = 150
	random := rand.New(rand.NewPCG(3, 4))
	apart, runs := 0, 0
	for i := range trials {
		a, b := draw(random)
		for n := MinRuns; n <= groups; n++ {
			x, _ := poolOf(m, a[:n])
			y, _ := poolOf(m, b[:n])
			s := together(x, y, n, uint64(i))
			if n < groups && s.p > clearP && s.detectable() > fineEnough && s.outlook(n, groups) > leastOutlook {
				continue
			}
			if !s.interval.Holds(0) {
				apart++
			}
			runs += n
			break
		}
	}
	if share := float64(apart) / trials; share > 0.11 {
		t.Errorf("false positive rate is %g, want at most 0.11", share)
	}
	if mean := float64(runs) / trials; mean > groups-0.5 {
		t.Errorf("on average %g of %d groups were measured; want comparisons to end earlier", mean, groups)
	}
}

// TestTurnWarnings expects three warnings: for a disturbed machine, for a
// system that works in the turns of others, and for processes that were never
// restarted.
func TestTurnWarnings(t *testing.T) {
	side := func(name string, away float64, launched bool) Summary {
		rec := &results.Record{Turns: &results.Turns{AwayCPUs: away}, Target: results.Target{Launched: launched}}
		return Summary{Name: name, runs: []Run{{Record: rec}, {Record: rec}}}
	}
	c := &Comparison{Sides: []Summary{side("quiet", 0.01, true), side("saving", 0.3, true), side("theirs", 0, false)}}
	for _, run := range c.Sides[0].runs {
		run.Record.Totals.Response = results.Latency{Count: 1000, P99: 400}
		run.Record.Verdict.Status = results.Valid
		noisy(2)(run.Record)
	}
	warnings := c.turnWarnings()
	if len(warnings) != 3 || !states(warnings[0], tables.SlicesDisturbed, "20 %") {
		t.Fatalf("warnings = %v, want 3, the first about other processes", warnings)
	}
	if warnings = warnings[1:]; !states(warnings[0], busyBetweenSlices, "saving", "30 %") || !states(warnings[1], neverRestarted, "theirs") {
		t.Errorf("remaining warnings = %v, want one about CPU use out of turn and one about a process that was never restarted", warnings)
	}
}

// TestDisturbedTurnsOfAClosedLoop checks the warning for turns without wakers.
func TestDisturbedTurnsOfAClosedLoop(t *testing.T) {
	rec := &results.Record{Turns: &results.Turns{}, Environment: results.Environment{NoWakers: results.NoWakersClosedLoop, StealShare: 0.18}}
	rec.Totals = results.Totals{Requests: 1000, OpsPerSec: 1000, AtSaturation: true}
	c := &Comparison{Sides: []Summary{{runs: []Run{{Record: rec}}}}}
	if got, want := c.disturbance(), "18 %"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWarningAboutForks(t *testing.T) {
	side := func(name string, forks int64) Summary {
		rec := &results.Record{Turns: &results.Turns{Forks: forks}, Target: results.Target{Launched: true}}
		return Summary{Name: name, runs: []Run{{Record: rec}, {Record: rec}}}
	}
	c := &Comparison{Sides: []Summary{side("quiet", 0), side("saving", 3)}}
	if warnings := c.turnWarnings(); len(warnings) != 1 || !states(warnings[0], forkedInSlices, "saving", "6") {
		t.Errorf("warnings = %v, want one about the forks of both runs of saving", warnings)
	}
}

// timedRun returns a run whose requests have the given latencies. All requests
// count as undisturbed.
func timedRun(t *testing.T, nanos []int64) *results.Record {
	t.Helper()
	h := hdrhistogram.New(1, 1e10, 3) // exact up to 2000 ns
	for _, one := range nanos {
		if err := h.RecordValue(one); err != nil {
			t.Fatal(err)
		}
	}
	text, err := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	if err != nil {
		t.Fatal(err)
	}
	return &results.Record{Totals: results.Totals{ResponseHDR: string(text)}, Undisturbed: &results.Undisturbed{ResponseHDR: string(text)}}
}

// TestPooledQuantile compares the quantiles of bootstrap samples with those
// of a sorted list of all their latencies.
func TestPooledQuantile(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	nanos, runs := make([][]int64, 6), make([]*results.Record, 6)
	for i := range runs {
		for range 200 + random.IntN(900) {
			nanos[i] = append(nanos[i], 1+random.Int64N(300*int64(i+1)))
		}
		runs[i] = timedRun(t, nanos[i])
	}
	for name, share := range map[string]float64{"p50": 0.5, "p90": 0.9, "p99.9": 0.999, "undisturbed.p99": 0.99} {
		m, err := MetricNamed(name)
		if err != nil {
			t.Fatal(err)
		}
		quantile, err := poolOf(m, runs)
		if err != nil {
			t.Fatal(err)
		}
		random := rand.New(rand.NewPCG(7, 8))
		for range 20 {
			times := make([]int, len(runs))
			draw(times, random)
			var all []int64
			for i, n := range times {
				all = append(all, slices.Repeat(nanos[i], n)...)
			}
			slices.Sort(all)
			want := float64(all[int(math.Round(float64(len(all))*share))-1]) / 1e3
			if got := quantile(times); got != want {
				t.Fatalf("%s of the runs %v is %g µs, want %g", name, times, got, want)
			}
		}
	}
}
