// Package fuzz is the trial that runs Go's fuzzer on one fuzz target after the
// other. "go test -fuzz" itself takes only one target.
package fuzz

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"runtime"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const usage = `scripts/trials fuzz [FLAG…] [PACKAGE…]

Fuzzes the targets of these packages (default ./...) in turn. They share the
time equally. If it is too short for all, the date chooses some, so that a daily
run with the same flags continues where the last one stopped.

Go saves a failing input in the package's testdata/fuzz, where "go test" runs it
from then on. The trial goes on with the next target, and fails at the end.

`

// Define defines the flags of the trial.
func Define(flags *flag.FlagSet) trial.Trial {
	total := flags.Duration("for", time.Hour, "the `time` of all targets together, without compiling")
	least := flags.Duration("each", 20*time.Second, "the least `time` for one target")
	match := flags.String("match", "", "only the targets whose names match this regular `expression`")
	workers := flags.Int("workers", runtime.GOMAXPROCS(0), "`number` of processes that fuzz a target")
	return trial.WithArgs(usage, func(ctx context.Context, packages []string) error {
		if *total <= 0 || *least <= 0 || *workers <= 0 {
			return trial.ErrUsage
		}
		names, err := regexp.Compile(*match)
		if err != nil {
			return fmt.Errorf("-match: %w", err)
		}
		if len(packages) == 0 {
			packages = []string{"./..."}
		}
		all, err := findTargets(ctx, packages, names)
		if err != nil {
			return err
		}
		chosen := turnOf(time.Now(), all, int(*total / *least))
		each := *total / time.Duration(len(chosen))
		fmt.Printf("Fuzzing %d of %d targets, each for %v.\n\n", len(chosen), len(all), each.Round(time.Second))
		return fuzzInTurn(ctx, chosen, each, *workers)
	})
}

// fuzzInTurn fuzzes each target, prints a row for it, and returns all failures.
func fuzzInTurn(ctx context.Context, targets []target, each time.Duration, workers int) error {
	var failures []error
	table := trial.LiveTable("result\tinputs    \ttarget")
	for _, t := range targets {
		inputs, err := t.fuzz(ctx, each, workers)
		if ctx.Err() != nil {
			failures = append(failures, errors.New("interrupted"))
			break
		}
		result := "ok"
		if err != nil {
			result = "FAIL"
			failures = append(failures, fmt.Errorf("%v: %w", t, err))
		}
		table.Row("%s\t%d\t%v", result, inputs, t)
	}
	return errors.Join(failures...)
}
