package truth

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

func TestJudgeFigure(t *testing.T) {
	const truth = 100
	for name, test := range map[string]struct {
		stated stated
		doubt  string
		want   outcome
	}{
		"near":                    {exactly(104.9), "", right},
		"far":                     {exactly(105.1), "", wrong},
		"far, and says so":        {exactly(200), "UNSTEADY", doubted},
		"near, but not trusted":   {exactly(100), "UNSTEADY", doubted},
		"within its interval":     {stated{110, 99, 120}, "", right},
		"beside its interval":     {stated{110, 101, 120}, "", wrong},
		"an interval of anything": {stated{80, 20, 140}, "", doubted},
		"not a number":            {exactly(math.NaN()), "", wrong},
	} {
		if got := judgeFigure(reading{stated: map[string]stated{p99: test.stated}, doubt: test.doubt}, p99, truth); got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
	if got := judgeFigure(reading{}, p99, truth); got != wrong {
		t.Errorf("a missing figure is %v", got)
	}
}

func TestOutcomeOfADraw(t *testing.T) {
	for name, test := range map[string]struct {
		figure        string
		truth, stated float64
		doubt         string
		want          outcome
	}{
		"unnamed errors":               {errorsNamed, 1, 0, "ERRORS", wrong},
		"a gate holds despite a stall": {gateHolds, 0, 1, "UNSTEADY", wrong},
		"a gate notices a stall":       {gateHolds, 0, 0, "", right},
		"the proxy was late":           {p99, 0.060, 0.065, "", doubted},
		"later than the proxy":         {p99, 0.060, 0.070, "", wrong},
	} {
		r := result{
			situation: &situation{truth: figures{test.figure: test.truth}},
			reading:   reading{stated: map[string]stated{test.figure: exactly(test.stated)}, doubt: test.doubt},
			proxyLate: 4 * time.Millisecond,
		}
		if got := r.outcome(); got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}

func TestTally(t *testing.T) {
	for draws, passes := range map[tally]bool{{right: 5, doubted: 2}: true, {right: 4, doubted: 3}: false, {right: 99, wrong: 1}: false} {
		if err := draws.check(); (err == nil) != passes {
			t.Errorf("%v: %v", draws, err)
		}
	}
}

func TestModelAgreesWithArithmetic(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		planted behaviour
		load    load
		figure  string
		want    float64
	}{
		"clients over delay": {behaviour{delay: 100 * ms}, load{clients: 10}, throughput, 100},
		"Little's law":       {behaviour{limit: 200}, load{clients: 50}, p50, 50.0 / 200},
		"overload":           {behaviour{limit: 75}, load{clients: 50, rate: 100}, throughput, 75},
		"slow share":         {behaviour{delay: 50 * ms, slow: 500 * ms, slowShare: 0.1}, load{clients: 10}, throughput, 100},
		"stalls by the work": {behaviour{limit: 100, workStall: 500 * ms, workEvery: 100}, load{clients: 5}, throughput, 100 / 1.5},
		// The slowest 1 % are due in the first 40 ms of a stall.
		"stalls by the clock": {behaviour{clockStall: 500 * ms, clockPeriod: 4000 * ms}, load{50, 200, true}, p99, 0.460},
	} {
		got := simulate(test.planted, test.load, longRun, rand.New(rand.NewPCG(1, 1)))[test.figure]
		if math.Abs(got-test.want) > 0.01*test.want {
			t.Errorf("%s: %s is %g, want %g", name, test.figure, got, test.want)
		}
	}
}
