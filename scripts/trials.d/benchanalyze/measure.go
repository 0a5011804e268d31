package benchanalyze

import (
	"context"
	"os"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

// cost holds the time and memory that one run of a program took.
type cost struct {
	wall, cpu time.Duration
	peak      int64 // bytes of memory
}

// measure prints the table rows of one input file.
func (o *analyzeOptions) measure(ctx context.Context, analyze string, in input, table *trial.Table) error {
	info, err := os.Stat(in.path)
	if err != nil {
		return err
	}
	megabytes := float64(info.Size()) / 1e6
	counts := trial.Doublings(o.threads)
	lines := [][]string{{"wc", "-l", in.path}}
	for _, threads := range counts {
		lines = append(lines, []string{"env", "GOMAXPROCS=" + strconv.Itoa(threads), analyze, "keys", in.path})
	}
	runs := make([][]trial.Result, len(lines))
	for range 1 + o.rounds {
		for i, line := range lines {
			r, err := trial.Run(ctx, line...)
			if err != nil {
				return err
			}
			runs[i] = append(runs[i], r)
		}
	}
	costs := lists.Map(runs, func(all []trial.Result) cost { return medianCost(all[1:]) }) // the first round only fills the page cache
	wc, one := costs[0], costs[1]
	table.Row("%s\t%.0f\twc -l\t1\t%.0f\t\t\t%.2f\t%.0f", in.name, megabytes, megabytes/wc.wall.Seconds(), wc.cpu.Seconds(), float64(wc.peak)/1e6)
	for i, threads := range counts {
		took := costs[1+i]
		table.Row("\t\tanalyze\t%d\t%.0f\t%.2f\t%.2f\t%.2f\t%.0f", threads, megabytes/took.wall.Seconds(),
			wc.wall.Seconds()/took.wall.Seconds(), one.wall.Seconds()/took.wall.Seconds(), took.cpu.Seconds(), float64(took.peak)/1e6)
	}
	return nil
}

// medianCost returns the median of each field over all runs.
func medianCost(runs []trial.Result) cost {
	return cost{
		lists.Median(lists.Map(runs, func(r trial.Result) time.Duration { return r.Wall })),
		lists.Median(lists.Map(runs, func(r trial.Result) time.Duration { return r.CPU })),
		lists.Median(lists.Map(runs, trial.Result.PeakBytes)),
	}
}
