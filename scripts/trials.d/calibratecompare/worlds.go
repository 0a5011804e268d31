package calibratecompare

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"

	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

// scatter is the standard deviation of the logarithm of a run's result in the
// simulated worlds.
const scatter = 0.05

// world simulates runs on a machine with one kind of noise. Its draw function
// returns the logarithms of n results for each of two equal systems. Each block
// contains one run of each system.
type world struct {
	name string
	draw func(r *rand.Rand, n int) (a, b []float64)
}

var worlds = []world{
	{"lognormal", independent(func(r *rand.Rand) float64 { return scatter * r.NormFloat64() })},
	{"outliers", independent(func(r *rand.Rand) float64 { // in one run out of ten, another program slows the machine down
		x := scatter * r.NormFloat64()
		if r.Float64() < 0.1 {
			x += 0.5 * r.Float64()
		}
		return x
	})},
	{"heavy", independent(func(r *rand.Rand) float64 { // large deviations are almost as frequent as in a Cauchy distribution
		return scatter / 2 * r.NormFloat64() / max(0.05, math.Abs(r.NormFloat64()))
	})},
	{"bimodal", independent(func(r *rand.Rand) float64 { // fast and slow placements of processes on the CPUs
		x := scatter * r.NormFloat64()
		if r.Float64() < 0.4 {
			x += 4 * scatter
		}
		return x
	})},
	{"skewed", independent(func(r *rand.Rand) float64 { return 1.5 * scatter * r.ExpFloat64() })},
	{"drift", drift},
	{"unequal", func(r *rand.Rand, n int) (a, b []float64) { // the results of b have three times the standard deviation
		for range n {
			a = append(a, scatter*r.NormFloat64())
			b = append(b, 3*scatter*r.NormFloat64())
		}
		return a, b
	}},
}

func independent(one func(*rand.Rand) float64) func(*rand.Rand, int) (a, b []float64) {
	return func(r *rand.Rand, n int) (a, b []float64) {
		for range n {
			a, b = append(a, one(r)), append(b, one(r))
		}
		return a, b
	}
}

// drift simulates a machine whose speed changes slowly, so that each block
// resembles the previous block.
func drift(r *rand.Rand, n int) (a, b []float64) {
	state := 0.0
	for range n {
		state = 0.8*state + 0.8*scatter*r.NormFloat64()
		a = append(a, state+scatter*r.NormFloat64())
		b = append(b, state+scatter*r.NormFloat64())
	}
	return a, b
}

// runCounts holds the numbers of runs per side to test.
var runCounts = []int{5, 7, 10, 20}

// mostFalseAlarms is in percent. It is twice what comparisons promise; 10 cases of each kind give 6.8.
const mostFalseAlarms = 10

// simulateWorlds prints how often the comparison shows a difference in each world.
func simulateWorlds(cases int, seed uint64) error {
	fmt.Printf("%d cases each\n%s", cases, columnsHelp)
	table := trial.LiveTable("world    \truns\tsame  \tdetectable\tplanted\t5 %   \texpected")
	var falseAlarms, found, expected float64 // means over all rows, in percent
	rows := float64(len(worlds) * len(runCounts))
	for _, w := range worlds {
		for _, n := range runCounts {
			same, planted, five, err := calibrate(seed, func(seed uint64, factor float64) [][]compare.Side { return w.cases(n, cases, seed, factor) })
			if err != nil {
				return err
			}
			table.Row("%s\t%d\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%", w.name, n, same.shown, same.detectable, planted.shown, five.shown, five.expected)
			falseAlarms += same.shown / rows
			found += five.shown / rows
			expected += five.expected / rows
		}
	}
	fmt.Printf("mean: same %.1f%%, 5 %% %.1f%%, expected %.1f%%\n", falseAlarms, found, expected)
	err := trial.Roughly("the expected share of detections", expected, found)
	if falseAlarms > mostFalseAlarms {
		err = errors.Join(err, fmt.Errorf("%.1f %% of the comparisons show a difference between equal systems", falseAlarms))
	}
	return err
}

// cases returns pairs of simulated sides with n runs each. The results of the
// second side are higher by factor.
func (w world) cases(n, cases int, seed uint64, factor float64) (all [][]compare.Side) {
	for i := range cases {
		a, b := w.draw(rand.New(rand.NewPCG(seed, uint64(i))), n)
		all = append(all, []compare.Side{syntheticSide("A", a, 1), syntheticSide("B", b, factor)})
	}
	return all
}

// syntheticSide returns a side whose records hold only a throughput.
func syntheticSide(name string, logarithms []float64, factor float64) compare.Side {
	side := compare.Side{Name: name}
	for i, x := range logarithms {
		side.Runs = append(side.Runs, compare.Run{Path: fmt.Sprint(name, i), Record: &results.Record{
			Schema:  results.Schema,
			Verdict: results.Verdict{Status: results.Valid},
			Totals:  results.Totals{Requests: 1, Succeeded: 1, OpsPerSec: 1000 * factor * math.Exp(x), AtSaturation: true},
		}})
	}
	return side
}
