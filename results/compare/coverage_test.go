package compare

import (
	"math"
	"math/rand/v2"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/assess"
)

// TestIntervalsCoverDespiteEarlyEnds counts how often the interval at which a
// comparison ends holds the true difference.
func TestIntervalsCoverDespiteEarlyEnds(t *testing.T) {
	testkit.Long(t)
	const trials = 600
	m := knownMetric("throughput")
	for _, faster := range []float64{0, 0.03, 0.06, 0.2} {
		random := rand.New(rand.NewPCG(9, 10))
		covered, shown := 0, 0
		for i := range trials {
			a, b := turnGroups(random, faster)
			var s shift
			for n := MinRuns; n <= groups; n++ {
				x, _ := poolOf(m, a[:n])
				y, _ := poolOf(m, b[:n])
				s = together(x, y, n, uint64(i))
				if s.p <= clearP || s.detectable() <= fineEnough || s.outlook(n, groups) <= leastOutlook {
					break
				}
			}
			if s.interval.Holds(math.Log1p(faster)) {
				covered++
			}
			if !s.interval.Holds(0) {
				shown++
			}
		}
		t.Logf("a difference of %g: covered in %d and shown in %d of %d", faster, covered, shown, trials)
		if least := Confidence - 2*math.Sqrt(Confidence*(1-Confidence)/trials); float64(covered)/trials < least {
			t.Errorf("a difference of %g is covered in %d of %d comparisons", faster, covered, trials)
		}
	}
}

// TestGateJudgesThePrintedFigure has a stall in one run of five. It decides the
// p99 of all requests, but not that of the median run.
func TestGateJudgesThePrintedFigure(t *testing.T) {
	side := Summary{Name: "only", Runs: MinRuns}
	for i := range MinRuns {
		nanos := []int64{100, 100, 100, 100}
		if i == 0 {
			nanos[3] = 1900
		}
		rec := timedRun(t, nanos)
		rec.Config.Seed = uint64(i)
		rec.Turns = &results.Turns{}
		rec.Verdict.Status = results.Valid
		rec.Totals.Response = results.Latency{Count: 4, P99: float64(nanos[3]) / 1e3}
		side.runs = append(side.runs, Run{Record: rec})
	}
	side.figures([]*assess.Metric{knownMetric("p99")}, 0)
	c := &Comparison{Sides: []Summary{side}}
	gates, err := ParseGates([]string{"p99 < 1us"})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := *c.Judge(gates)[0].Value, side.Figure("p99").Center; got != want {
		t.Errorf("the gate judged %g µs, the table shows %g", got, want)
	}
	if c.GatesDecided(gates) {
		t.Error("a gate whose limit lies in the interval counts as decided")
	}
}

func TestMemoryPerKeyLeavesOutTheEmptyProcess(t *testing.T) {
	node := results.Node{Keys: 1000, RSSBytes: new(int64(10_200_000)), Growth: &results.Growth{Keys: 1000, Bytes: 200_000}}
	if got, _ := knownMetric("memory.key").Value(&results.Record{Nodes: []results.Node{node}}); got != 200 {
		t.Errorf("%g bytes a key, want 200", got)
	}
}

func TestLaunchWarnings(t *testing.T) {
	side := func(product, mode string) Summary {
		rec := &results.Record{Target: results.Target{Product: product, Mode: mode, Launched: true}, Nodes: make([]results.Node, 1)}
		return Summary{Name: product, runs: []Run{{Record: rec}}}
	}
	c := &Comparison{Sides: []Summary{side("redis", "standalone"), side("dragonfly", "cluster")}}
	if got := c.launchWarnings(); len(got) != 1 || !states(got[0], launchDiffers, "dragonfly", "proactor_threads", "cluster") {
		t.Errorf("warnings %v", got)
	}
	c.Sides[0] = c.Sides[1]
	if got := c.launchWarnings(); got != nil {
		t.Errorf("equal sides: warnings %v", got)
	}
}
