package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/trend"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/output"
	"slotbench/results/compare"
)

// trendOptions holds the flags of the trend command.
type trendOptions struct {
	*program
	gateOptions
	metrics []string
	format  string
	out     string
}

func newTrend(p *program) *cobra.Command {
	o := &trendOptions{program: p}
	cmd := &cobra.Command{
		Use:   "trend RUN…",
		Short: "Find since when stored runs are better or worse",
		Long: `trend reads stored runs, follows each metric over time, and says where it
changed and what else changed in the records there. Name runs, or folders of
runs.

Runs that differ in workload, product or kind of machine form separate series.
So do systems and labels that stay different. The runs of one night are a batch,
and count as one observation. A value that errors or noise have spoiled is left
out. "loadgen run --label commit=…" stores a commit with a run.
"loadgen help methods" explains the statistics.

A gate compares the newest batch of each series with the baseline of up to 20
batches before it, and needs 5. 'p99 < +10%' passes if the batch is within the
limit. It fails (exit code 3) if the batch is beyond the limit and the normal
range, and noise does not explain that. In between it cannot tell (exit code 3
too, or that of --cannot-tell-exit).
"loadgen help metrics" lists the metrics.`,
		Example: `  loadgen trend runs/nightly/*
  loadgen trend runs/nightly --gate 'p99 < +10%' --gate 'errors < 0.1%'
  loadgen trend runs/nightly --out trend    # a page, and Markdown with pictures`,
		RunE: func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringSliceVar(&o.metrics, "metric", nil, "`names` of the metrics to follow, such as p99,cpu (default: the main ones)")
	o.gateOptions.register(f)
	f.StringVar(&o.format, "format", output.Table, "")
	offerFormats(f, trend.Formats)
	f.StringVar(&o.out, "out", "", "`folder` for the page, Markdown with pictures, CSV and JSON (default: none)")
	return cmd
}

func (o *trendOptions) run(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return app.Usagef("trend wants runs or a folder of runs, such as runs/nightly (see loadgen trend --help)")
	}
	options, err := o.parse()
	if err != nil {
		return err
	}
	stored, err := o.read(cmd.Context(), args)
	if err != nil {
		return err
	}
	history := trend.Analyse(stored, options)
	var unwritten error
	if o.out != "" {
		unwritten = history.Keep(o.out)
	}
	if err := errors.Join(unwritten, o.write(history, o.format)); err != nil {
		return err
	}
	for _, text := range history.Omissions(o.format) {
		fmt.Fprintln(o.stderr, "loadgen:", human.Clean(text))
	}
	if history.Unfit && o.undecidedPasses() {
		o.gateFlags.CannotTellExit = exitGate // the flag lets noise pass, but no failed or unreadable run
	}
	if o.format == output.Table { // it begins with the gates
		return o.enforce(io.Discard, history.Gates)
	}
	return o.enforce(o.stderr, history.Gates)
}

func (o *trendOptions) parse() (options trend.Options, err error) {
	if err := checkFormat(o.format, trend.Formats...); err != nil {
		return options, err
	}
	if err := o.parseGates(true); err != nil {
		return options, err
	}
	options.Gates = o.gates
	for _, name := range o.metrics {
		m, err := compare.MetricNamed(name)
		if err != nil {
			return options, app.Usagef("--%w", err)
		}
		options.Metrics = append(options.Metrics, m)
	}
	if o.out != "" {
		err = trend.CheckFolder(o.out)
	}
	return options, err
}

// read reads the runs, and shows its progress.
func (o *trendOptions) read(ctx context.Context, words []string) (trend.Stored, error) {
	defer o.progress.End()
	return trend.Read(ctx, words, func(share float64) { o.progress.Watch(live.Part("reading the runs", share)) })
}
