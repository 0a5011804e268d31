// Package calibratecompare tests how well the comparison of runs works. It
// counts how often the comparison shows a difference between equal systems, and
// how often it finds a difference that was added on purpose. Some of the runs
// are simulated. Others are real runs of one system, which are divided into two
// sides at random, many times.
package calibratecompare

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"runtime"
	"slices"

	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

const calibrateCompareUsage = `Tests how far "loadgen compare" can be trusted.

  scripts/trials calibrate-compare                 simulates runs (a few minutes)
  scripts/trials calibrate-compare -methods        compares the methods for calculating intervals
  scripts/trials calibrate-compare FOLDER…         divides real runs of one system at random, many times;
                                                   this command makes such a folder:

    loadgen run --vs reference --runs 20 --rate 4000 --duration 1500ms --migrate 0

`

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	cases := flags.Int("cases", 1000, "number of simulated cases of each kind, or of draws from real runs")
	seed := flags.Uint64("seed", 1, "seed for all random choices")
	methods := flags.Bool("methods", false, "compare the methods for calculating intervals")
	return trial.WithArgs(calibrateCompareUsage, func(ctx context.Context, folders []string) error {
		err, ended := trial.Interruptible(ctx, func() error { return calibrateCompareRun(*cases, *seed, *methods, folders) })
		if !ended {
			return context.Cause(ctx)
		}
		return err
	})
}

func calibrateCompareRun(cases int, seed uint64, methods bool, folders []string) error {
	if cases < 1 {
		return fmt.Errorf("-cases %d: want 1 or more", cases)
	}
	switch {
	case methods:
		compareMethods(cases, seed)
		return nil
	case len(folders) == 0:
		return simulateWorlds(cases, seed)
	}
	for _, folder := range folders {
		if err := redraw(folder, cases, seed); err != nil {
			return err
		}
	}
	return nil
}

// columnsHelp explains the columns of the results.
const columnsHelp = `
same        how often the comparison shows a difference between equal systems
detectable  median of the smallest difference that it expects to find
planted     how often it shows a difference of that size
5 %         how often it shows a difference of 5 %
expected    how often it expects to show a difference of 5 %

`

// tally summarizes many comparisons. Shares are in percent.
type tally struct {
	primary    string  // name of the primary metric
	shown      float64 // share of the comparisons with a difference in the primary metric
	any        float64 // share of the comparisons with a difference in at least one metric
	expected   float64 // mean reported probability of detecting a difference of 5 %
	detectable float64 // median of the smallest detectable difference
}

// tallyOf compares the sides of each case as loadgen compare does, on all CPUs.
func tallyOf(cases [][]compare.Side) (t tally, err error) {
	all := make([]*compare.Comparison, len(cases))
	err = trial.Go(context.Background(), runtime.NumCPU(), func(_ context.Context, first int) (err error) {
		for i := first; i < len(cases) && err == nil; i += runtime.NumCPU() {
			all[i], err = compare.Compare(cases[i], compare.Options{})
		}
		return err
	}).Wait()
	if err != nil {
		return t, err
	}
	differs := func(c compare.Change) bool { return c.Outcome == compare.Better || c.Outcome == compare.Worse }
	each := 100 / float64(len(all))
	var detectable []float64
	for _, c := range all {
		primary := c.Against[0].Primary()
		if differs(*primary) {
			t.shown += each
		}
		if slices.ContainsFunc(c.Against[0].Changes, differs) {
			t.any += each
		}
		t.expected += *primary.Power5 * each
		detectable = append(detectable, *primary.Detectable)
	}
	slices.Sort(detectable)
	t.primary, t.detectable = all[0].Primary, 100*detectable[len(all)/2]
	return t, nil
}

// calibrate compares equal sides, sides with the smallest detectable difference,
// and sides that differ by 5 %. The function draw must return cases whose sides
// differ by the given factor.
func calibrate(seed uint64, draw func(seed uint64, factor float64) [][]compare.Side) (same, planted, five tally, err error) {
	same, errSame := tallyOf(draw(seed, 1))
	planted, errPlanted := tallyOf(draw(seed+1, 1+same.detectable/100))
	five, errFive := tallyOf(draw(seed+2, 1.05))
	return same, planted, five, cmp.Or(errSame, errPlanted, errFive)
}
