package noise

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// printCost makes pairs of open loops against one redis-server, with and without a
// part of the run that a flag --no-PART turns off. For each rate it prints the medians,
// their ratio, and the quartiles of the pairs' ratios.
func printCost(ctx context.Context, loadgen, dir, part string, rates []string, pairs int) error {
	table := trial.LiveTable("rate  \tmetric\twithout\twith   \tratio (quartiles of single rounds)")
	for _, rate := range rates {
		var sides [2][]results.Latency // without the part, and with it
		for i := range 2 * pairs {
			side := (i + i/2) % 2 // the sides take turns at being first
			response, err := briefOpenLoop(ctx, loadgen, filepath.Join(dir, fmt.Sprintf("%s-%d", rate, i)), rate, fmt.Sprintf("--no-%s=%t", part, side == 0))
			if err != nil {
				return err
			}
			sides[side] = append(sides[side], response)
		}
		printRatios(table, rate, "p50", sides, func(l results.Latency) float64 { return l.P50 })
		printRatios(table, rate, "p99", sides, func(l results.Latency) float64 { return l.P99 })
	}
	return nil
}

// briefOpenLoop returns the response times of one run.
func briefOpenLoop(ctx context.Context, loadgen, out, rate, flag string) (results.Latency, error) {
	run, err := trial.Start(ctx, loadgen, "run", "--target", "local:redis", "--nodes", "1", "--keys", "5000", "--migrate", "0",
		"--rate", rate, "--warmup", "200ms", "--duration", "2s", "--files=false", "--out", out, flag)
	if err != nil {
		return results.Latency{}, err
	}
	defer run.Kill()
	if run.Code() != 0 {
		return results.Latency{}, errors.New(run.String())
	}
	rec, err := results.ReadRun(filepath.Join(out, results.RunFile))
	if err != nil {
		return results.Latency{}, err
	}
	return rec.Totals.Response, nil
}

func printRatios(table *trial.Table, rate, name string, sides [2][]results.Latency, figure func(results.Latency) float64) {
	without := lists.Map(sides[0], figure)
	with := lists.Map(sides[1], figure)
	ratios := make([]float64, len(with))
	for i := range ratios {
		ratios[i] = with[i] / without[i]
	}
	slices.Sort(ratios)
	quarter := len(ratios) / 4
	table.Row("%s\t%s\t%s\t%s\t%.2f (%.2f to %.2f)", rate, name, human.Micros(lists.Median(without)), human.Micros(lists.Median(with)),
		lists.Median(with)/lists.Median(without), ratios[quarter], ratios[len(ratios)-1-quarter])
}
