package compare

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

var simulatedSuites = flag.Int("suites", 20, "number of suites of each kind in TestSimulatedSuites")

// noisyTests returns tests of equal systems in a closed loop, whose throughput scatters by a share.
func noisyTests(r *rand.Rand, tests, runs int, noise float64) (all []Test) {
	for i := range tests {
		t := Test{Name: fmt.Sprint("t", i), Sides: []Side{side("A", runs, 1), side("B", runs, 1)}}
		for _, run := range slices.Concat(t.Sides[0].Runs, t.Sides[1].Runs) {
			run.Record.Target.Launched = true // existing servers must differ by more
			run.Record.Totals.AtSaturation = true
			run.Record.Totals.OpsPerSec = float64(1000*(i+1)) * math.Exp(noise*r.NormFloat64())
		}
		all = append(all, t)
	}
	return all
}

func scale(s Side, factor float64) {
	for _, run := range s.Runs {
		run.Record.Totals.OpsPerSec *= factor
	}
}

func suiteOf(t *testing.T, tests []Test, gateTexts ...string) *Comparison {
	t.Helper()
	gates, err := ParseGates(gateTexts)
	if err != nil {
		t.Fatal(err)
	}
	c, err := Suite(tests, Options{OnlyPrimary: true, Gates: gates})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSimulatedSuites(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const tests, runs, noise = 20, 10, 0.02
	r := rand.New(rand.NewPCG(1, 1))
	var uncorrected, alarms, found int
	for i := range *simulatedSuites {
		changes := lists.Map(suiteOf(t, noisyTests(r, tests, runs, noise)).Tests, func(c *Comparison) *Change { return c.Against[0].Primary() })
		if slices.ContainsFunc(changes, func(c *Change) bool { return *c.P < 1-Confidence }) {
			uncorrected++
		}
		if slices.ContainsFunc(changes, func(c *Change) bool { return c.Outcome == Better || c.Outcome == Worse }) {
			alarms++
		}
		planted := noisyTests(r, tests, runs, noise)
		scale(planted[i%tests].Sides[1], 0.9)
		if c := suiteOf(t, planted); c.Test == planted[i%tests].Name && c.Against[0].Primary().Outcome == Worse {
			found++
		}
	}
	n := *simulatedSuites
	t.Logf("of %d suites: %d equal ones show a difference (%d without the correction); the slower test is found in %d", n, alarms, uncorrected, found)
	mostAlarms := 0.05*float64(n) + 2*math.Sqrt(0.05*0.95*float64(n)) // a sample scatters around the true share
	if float64(alarms) > mostAlarms || 100*found < 95*n || 100*uncorrected < 20*n {
		t.Errorf("want at most %.1f (20 %% or more without the correction), and at least 95 %%", mostAlarms)
	}
}

func TestChangeWithoutScatterIsFoundInALongSuite(t *testing.T) {
	tests := noisyTests(rand.New(rand.NewPCG(1, 2)), 8, MinRuns, 0)
	scale(tests[5].Sides[1], 0.5)
	if c := suiteOf(t, tests); c.Test != "t5" || c.Against[0].Primary().Outcome != Worse {
		t.Errorf("the worst test is %s: %+v", c.Test, c.Against[0].Primary())
	}
}

func TestGatesOfASuite(t *testing.T) {
	interrupt := func(sides ...Side) {
		for _, s := range sides {
			for _, run := range s.Runs {
				run.Record.Partial = "interrupted"
			}
		}
	}
	for _, test := range []struct {
		name  string
		plant func(sides []Side)
		want  string // the outcomes of the relative and the absolute gate
	}{
		{"equal", func([]Side) {}, "held, held"},
		{"slow", func(s []Side) { scale(s[1], 0.1) }, "broken, broken"},
		{"lost", func(s []Side) { s[1].Runs = nil }, "cannot tell, cannot tell"},
		{"new and slow", func(s []Side) { s[0].Runs = nil; scale(s[1], 0.1) }, "broken"},
		{"failed baseline", func(s []Side) { s[0] = Side{Name: "A", Failure: "it crashed"} }, "cannot tell, held"},
		{"partial baseline", func(s []Side) { interrupt(s[0]) }, "cannot tell, held"},
		{"partial on all sides", func(s []Side) { interrupt(s...) }, "cannot tell, cannot tell"},
		{"never begun", func(s []Side) { s[0].Runs, s[1].Runs = nil, nil }, "cannot tell, cannot tell"},
		{"one run", func(s []Side) { s[1].Runs = s[1].Runs[:1] }, "cannot tell, held"},
	} {
		tests := noisyTests(rand.New(rand.NewPCG(1, 3)), 2, MinRuns, 0.01)
		test.plant(tests[1].Sides)
		c := suiteOf(t, tests, "throughput > -25%", "throughput > 500")
		if got := strings.Join(lists.Map(c.Gates, func(g gate.Result) string { return g.Outcome }), ", "); got != "held, held, "+test.want {
			t.Errorf("%s: got %s, want the second test to have %s", test.name, got, test.want)
		}
		if g := c.Gates[2]; g.Test != "t1" || g.Side != "B" || strings.Contains(g.Why, "--runs") != (test.name == "one run") {
			t.Errorf("%s: %+v", test.name, g)
		}
	}
}

func TestSuiteComparesThePeaksOfProbedRuns(t *testing.T) {
	tests := noisyTests(rand.New(rand.NewPCG(1, 4)), 2, MinRuns, 0.01)
	for i, probe := range []*results.Phase{{}, nil} {
		for _, run := range slices.Concat(tests[i].Sides[0].Runs, tests[i].Sides[1].Runs) {
			run.Record.Totals.AtSaturation = false
			run.Record.Config.RatePerSec = 500
			run.Record.Probe = probe
		}
	}
	if c := suiteOf(t, tests); c.Tests[0].Primary != "throughput" || c.Tests[1].Primary != "p99" {
		t.Errorf("the primary metric is %s at a probed rate, and %s at a given one", c.Tests[0].Primary, c.Tests[1].Primary)
	}
}
