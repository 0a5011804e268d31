package main

import (
	"cmp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/output"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/report"
)

// compareOptions holds the flags of the compare command.
type compareOptions struct {
	*program
	comparisonOptions
	format string
}

func newCompare(p *program) *cobra.Command {
	o := &compareOptions{program: p}
	cmd := &cobra.Command{
		Use:   "compare A B… | A1 A2… -- B1 B2… | FOLDER",
		Short: "Compare runs, and say how sure each difference is",
		Long: `compare reads run records and compares each candidate with the baseline, which
is the first system, and then the candidates with each other.

For each system, give a folder of runs, or several runs with -- before those of
the next system. A run is given as its folder or its run.json; quoted patterns
are expanded. A single folder may be one that "versus" wrote, or any folder of
runs, which are then grouped by configuration and system. Three or more single
runs without -- are grouped in the same way.

If the folders hold several tests, such as those of redis-benchmark or the
points of a sweep, each gets a row, the worst first. Gates must hold in each.

The comparison counts runs, not requests: intervals come from a bootstrap over
runs, and below 5 runs of each nothing is claimed. One primary metric decides
the conclusion (response p99 of an open loop, throughput of a closed loop, or
--primary). The p-values of the others are corrected for multiple comparisons
(Holm). If no difference is shown, the report gives the smallest difference that
these runs could have shown. "loadgen help methods" explains the statistics.

` + gateHelp,
		Example: `  # ten interleaved runs of each, compared at the end
  loadgen local:redis local:valkey --runs 10 --rate 20000

  # the same comparison again; two folders of runs; runs by name
  loadgen compare runs/20260102-150405-vs
  loadgen compare --name before --name 'with the patch' runs/a runs/b
  loadgen compare runs/a1 runs/a2 runs/a3 runs/a4 runs/a5 -- runs/b*

  # for a pipeline: fail if p99 rose by more than 5 %
  loadgen compare --gate 'p99 < +5%' --gate 'throughput > -3%' before after

  # one page for a browser, with pictures of the intervals
  loadgen compare --format html runs/20260102-150405-vs > comparison.html

  # for benchstat (golang.org/x/perf/cmd/benchstat)
  loadgen compare --format benchstat before after > bench.txt
  benchstat -col side bench.txt`,
		RunE: func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&o.format, "format", output.Table, "")
	offerFormats(f, versus.Formats)
	o.registerNames(f)
	f.StringVar(&o.primary, "primary", "", "`metric` that decides the conclusion; choose it before you see the results")
	o.gateOptions.register(f)
	return cmd
}

func (o *compareOptions) run(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return app.Usagef("compare wants runs: A B, A1 A2 -- B1 B2, or a folder that versus wrote (see loadgen compare --help)")
	}
	if err := cmp.Or(o.refuseSystems(cmd, args), o.parseComparison(o.format, true)); err != nil {
		return err
	}
	tests, warnings, err := storedTests(args, cmd.ArgsLenAtDash())
	if err != nil {
		return err
	}
	found, err := versus.CompareStored(tests, warnings, o.names, o.metric, o.gates)
	if err != nil {
		return err
	}
	if o.screenRows > 0 {
		err = found.WriteSummary(o.stdout, o.screenOptions(""))
	} else {
		err = o.write(found, o.format)
	}
	if err != nil {
		return err
	}
	return o.enforceCompared(o.program, o.format, found.Comparison.Gates)
}

// storedTests is versus.ReadTests, but also knows the folder of a sweep of several systems.
func storedTests(args []string, dash int) ([]compare.Test, notice.List, error) {
	if len(args) == 1 && dash < 0 {
		if tests, err := sweep.ReadTests(args[0]); err != nil || len(tests) > 0 {
			return tests, nil, err
		}
	}
	return versus.ReadTests(args, dash)
}

// comparisonOptions holds the flags of all commands that compare sides.
type comparisonOptions struct {
	gateOptions
	names   []string
	primary string
	metric  *assess.Metric // parsed from --primary; nil selects the default
}

func (o *comparisonOptions) registerNames(f *pflag.FlagSet) {
	f.StringArrayVar(&o.names, "name", nil, "`name` of a system in all output, such as 'Redis 8'; repeat the flag in the order of the systems")
}

// parseComparison checks the format of a comparison, and parses its gates and
// its primary metric. relative reports whether there are sides to compare.
func (o *comparisonOptions) parseComparison(format string, relative bool) (err error) {
	if err := report.CheckComparisonFormat(format); err != nil {
		return app.Usagef("--%w", err)
	}
	if err := o.parseGates(relative); err != nil || o.primary == "" {
		return err
	}
	if o.metric, err = compare.MetricNamed(o.primary); err != nil {
		return app.Usagef("--primary: %w", err)
	}
	return nil
}
