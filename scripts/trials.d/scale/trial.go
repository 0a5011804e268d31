// Package scale checks that the cost of a command follows its job, and not the size
// of the cluster or the distance to it.
package scale

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

const usage = `scale runs the programs against large and distant Redis servers, and holds what
that costs against a goal. With -older, it runs another build beside them.
`

// situation is a row of the table.
type situation struct {
	name, goal string
	// run starts the servers, and calls try with each measurement.
	run func(ctx context.Context, s sizes, try func(measurement)) error
}

// measurement runs the programs in a folder. It returns what it has found, and whether
// that meets the goal.
type measurement func(programs string) (found string, met bool, err error)

var situations = []situation{
	{"distant-run", "at most 15 s besides the load", distantRun},
	{"distant-scan", "10,000 keys/s, at most 25 %", distantScan},
	{"small-run", "under 0.2 s of the server", smallRun},
	{"wide-scan", "under 400 MB", wideScan},
	{"failover", "lost writes equal DBSIZE's", failover},
}

// sizes holds the sizes of the largest servers.
type sizes struct{ nodes, keys int }

// Define defines the trial's flags.
func Define(flags *flag.FlagSet) trial.Trial {
	var s sizes
	flags.IntVar(&s.nodes, "nodes", 100, "primaries of a large cluster")
	flags.IntVar(&s.keys, "keys", 10_000_000, "keys of a large server; the other situations take a share")
	older := flags.String("older", "", "a `folder` with other programs, which are not judged")
	only := flags.String("only", "", "the `names` of the situations, with commas; default: all")
	trial.DefineCoarse(flags)
	return trial.New(usage, func(ctx context.Context) error {
		chosen := slices.DeleteFunc(slices.Clone(situations), func(one situation) bool {
			return *only != "" && !slices.Contains(strings.Split(*only, ","), one.name)
		})
		if len(chosen) <= strings.Count(*only, ",") {
			return trial.ErrUsage
		}
		return run(ctx, chosen, s, *older)
	})
}

func run(ctx context.Context, chosen []situation, s sizes, older string) error {
	table := trial.LiveTable(fmt.Sprintf("%-12s\t%-30s\t%-34s\tolder", "situation", "goal", "found"))
	var failures, misses []error
	for _, one := range chosen {
		err := one.run(ctx, s, func(measure measurement) {
			found, met, err := measure(filepath.Dir(trial.Program("loadgen")))
			if err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", one.name, err))
			} else if !met {
				misses = append(misses, fmt.Errorf("%s: %s; want %s", one.name, found, one.goal))
			}
			before := "-"
			if older != "" {
				before, _, _ = measure(older)
			}
			table.Cells(one.name, one.goal, cmp.Or(found, "fails"), cmp.Or(before, "fails"))
		})
		if err != nil {
			return fmt.Errorf("%s: %w", one.name, err)
		}
	}
	return errors.Join(append(failures, trial.Verdict(errors.Join(misses...)))...)
}
