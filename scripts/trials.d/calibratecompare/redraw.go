package calibratecompare

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

// slowdown returns a copy of a record that is slower by factor: its latencies
// are multiplied and its throughput is divided.
func slowdown(rec *results.Record, factor float64) *results.Record {
	slow := *rec
	slow.Totals.OpsPerSec /= factor
	for _, l := range []*results.Latency{&slow.Totals.Response, &slow.Totals.Service} {
		for _, x := range []*float64{&l.P50, &l.P90, &l.P99, &l.P999} {
			*x *= factor
		}
	}
	return &slow
}

// redraw divides real runs of one system into two sides at random, many times,
// and prints how often the comparison shows a difference.
func redraw(folder string, cases int, seed uint64) error {
	paths, err := filepath.Glob(filepath.Join(folder, "[0-9]*", results.RunFile))
	if err != nil {
		return err
	}
	var runs []compare.Run
	for _, path := range paths {
		rec, err := results.ReadRun(path)
		if err != nil {
			return err
		}
		runs = append(runs, compare.Run{Path: path, Record: rec})
	}
	if len(runs) < 2*compare.MinRuns {
		return fmt.Errorf("%s: %d runs, want %d or more", folder, len(runs), 2*compare.MinRuns)
	}
	fmt.Printf("%s: %d real runs of one system, %d draws each\n%s", folder, len(runs), cases, columnsHelp)
	table := trial.LiveTable("runs\tprimary   \tsame  \tany   \tdetectable\tplanted\t5 %   \texpected")
	for _, n := range []int{5, 7, 10, 15} {
		if 2*n > len(runs) {
			break
		}
		same, planted, five, err := calibrate(seed, func(seed uint64, factor float64) [][]compare.Side { return draws(runs, n, cases, seed, factor) })
		if err != nil {
			return err
		}
		table.Row("%d\t%s\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%", n, same.primary, same.shown, same.any,
			same.detectable, planted.shown, five.shown, five.expected)
	}
	return nil
}

// draws returns cases of two sides, each with n runs drawn at random.
// The second side is slower by factor.
func draws(runs []compare.Run, n, cases int, seed uint64, factor float64) (all [][]compare.Side) {
	random := rand.New(rand.NewPCG(seed, uint64(n)))
	shuffled := slices.Clone(runs)
	slow := func(run compare.Run) compare.Run {
		return compare.Run{Path: run.Path, Record: slowdown(run.Record, factor)}
	}
	for range cases {
		random.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
		all = append(all, []compare.Side{{Name: "A", Runs: slices.Clone(shuffled[:n])}, {Name: "B", Runs: lists.Map(shuffled[n:2*n], slow)}})
	}
	return all
}
