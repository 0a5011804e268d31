// Package benchanalyze measures how fast analyze reads key lines and RDB
// files, with different numbers of threads. It compares analyze with wc -l. The trial
// unfriendly checks its time and memory on keys that are hard to group.
package benchanalyze

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

const analyzeUsage = `Measures how fast analyze reads files, with one thread and with more.

  scripts/trials bench-analyze                     200 and 1000 MB of key lines, RDB files of a local redis-server
  scripts/trials bench-analyze -mb 200 -rounds 3   smaller, faster
  scripts/trials bench-analyze FILE…               your own files: keys, dumps, logs

Each row is the median of interleaved rounds. MB are 10^6 bytes of the file. The
column "wc time / time" is the throughput relative to wc -l on the same file.
The trial creates its files in TMPDIR, and deletes them afterwards.

`

type analyzeOptions struct {
	megabytes []int
	rounds    int
	threads   int
	seed      uint64
	server    string
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o analyzeOptions
	sizes := flags.String("mb", "200,1000", "sizes of the files of key lines, in MB")
	flags.IntVar(&o.rounds, "rounds", 7, "number of rounds; the medians are printed")
	flags.IntVar(&o.threads, "threads", runtime.NumCPU(), "largest number of threads; also measures 1, 2, 4 and so on")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the keys")
	flags.StringVar(&o.server, "server", "redis-server", "server that creates the RDB files; if it is not installed, RDB files are skipped")
	return trial.WithArgs(analyzeUsage, func(ctx context.Context, files []string) error {
		for text := range strings.SplitSeq(*sizes, ",") {
			n, err := strconv.Atoi(text)
			if err != nil || n < 1 {
				return fmt.Errorf("-mb %s: want sizes such as 200,1000: %w", *sizes, trial.ErrUsage)
			}
			o.megabytes = append(o.megabytes, n)
		}
		if o.rounds < 1 || o.threads < 1 {
			return fmt.Errorf("-rounds and -threads: want 1 or more: %w", trial.ErrUsage)
		}
		return analyzeRun(ctx, &o, files)
	})
}

// analyzeRun prints a table with the measurements of the given files. If no
// files are given, it creates some.
func analyzeRun(ctx context.Context, o *analyzeOptions, files []string) (err error) {
	folder := trial.Folder()
	analyze := trial.Program("analyze")
	inputs := lists.Map(files, func(file string) input { return input{filepath.Base(file), file} })
	if len(files) == 0 {
		if inputs, err = o.makeInputs(ctx, folder); err != nil {
			return err
		}
	}
	table := trial.NewTable("file\tMB\t\tthreads\tMB/s\twc time / time\tspeedup\tCPU s\tpeak MB")
	for _, in := range inputs {
		if err := o.measure(ctx, analyze, in, table); err != nil {
			return fmt.Errorf("%s: %w", in.name, err)
		}
	}
	table.Print()
	return nil
}
