package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/run"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/targets/products"
)

// versusOptions holds the flags that turn one run into several, for example to
// compare systems.
type versusOptions struct {
	comparisonOptions
	versus      []string
	versusFlags []string
	runs        int
	turns       time.Duration // length of a turn, if the systems are loaded in turns; 0: runs are not split into turns
	adapts      bool          // turns that prove too short give way to longer ones, or to whole runs
	most        time.Duration // time budget, after which no new run starts; 0: no limit
	common      *run.Options  // base options that each --vs side extends; nil: use the first side's options
}

// defaultRuns is the number of runs for each side if the user does not give
// --runs.
const defaultRuns = 10

// maxRunsPerSide is the largest value of --runs.
const maxRunsPerSide = 300

func (o *versusOptions) register(f *pflag.FlagSet) {
	f.StringArrayVar(&o.versus, "vs", nil, "`target` to compare with, with its own flags, such as 'local:redis --binary /opt/redis-server'; may be repeated")
	f.StringArrayVar(&o.versusFlags, "vs-flag", nil, "compare with the same target under other `flags`, such as '--pipeline 16'; may be repeated")
	f.IntVar(&o.runs, "runs", defaultRuns, "number of runs, saved in one folder for loadgen compare; with --vs, runs per system, interleaved in random order "+
		fmt.Sprintf("(default: one run; %d with --vs)", defaultRuns))
	o.registerComparison(f)
}

// registerComparison adds the flags of a comparison, except for those that name
// its sides.
func (o *versusOptions) registerComparison(f *pflag.FlagSet) {
	o.registerNames(f)
	f.DurationVar(&o.turns, "turns", 0, "with --vs, interleave the systems in time slices of this length, such as 50ms, so that the machine's noise affects all systems alike (default: whole runs alternate)")
	f.StringVar(&o.primary, "primary", "", "with --vs, the `metric` that decides the conclusion (default: p99 of an open loop, throughput of a closed one)")
	o.gateOptions.register(f)
}

// comparing reports whether several sides are compared.
func (o *versusOptions) comparing() bool { return len(o.versus)+len(o.versusFlags) > 0 }

// several reports whether the command makes more than one run.
func (o *versusOptions) several(given func(string) bool) bool { return o.comparing() || given("runs") }

func (o *versusOptions) checkVersus(given func(string) bool) error {
	switch {
	case !o.comparing() && given("primary"):
		return app.Usagef("--primary: only with --vs or --vs-flag")
	case !o.comparing() && o.turns != 0:
		return app.Usagef("--turns: only with --vs or --vs-flag")
	case !o.several(given) && given("name"):
		return app.Usagef("--name: only with --vs, --vs-flag or --runs")
	case o.runs < 1 || o.runs > maxRunsPerSide:
		return app.Usagef("--runs %d: want 1 to %d", o.runs, maxRunsPerSide)
	}
	return nil
}

// runVersus runs all sides, and prints their comparison.
func (o *runCommand) runVersus(cmd *cobra.Command) error {
	format := cmp.Or(o.format, output.Table)
	if err := o.parseComparison(format, o.comparing()); err != nil {
		return err
	}
	sides, err := o.parseSides()
	if err != nil {
		return err
	}
	e := &versus.Experiment{
		Sides: sides, Runs: o.runs, Turns: o.turns, Adapts: o.adapts, Most: o.most, Primary: o.metric, Gates: o.gates,
		UndecidedPasses: o.undecidedPasses(),
	}
	if o.dryRun {
		return o.printOutline(cmd, e)
	}
	found, stopped := experiment.Run(cmd.Context(), o.runner, o.out, e)
	if found == nil {
		return stopped
	}
	compared := found.Failed
	if c := found.Comparison; c != nil {
		compared = errors.Join(compared, o.printComparison(found, format), o.enforceCompared(o.program, format, c.Gates))
	}
	if found.Longer != "" {
		o.progress.Say("loadgen: %s", found.Longer)
	}
	o.printLeftBehind()
	if stopped != nil {
		return stopped
	}
	if found.Partial > 0 {
		fmt.Fprintf(o.stderr, "loadgen: %s ended early or had errors; the records say why\n", human.Counted(found.Partial, "run"))
		return errReported
	}
	return compared
}

// printComparison prints the summary of a comparison, or the report that the user asked for.
func (o *runCommand) printComparison(found *versus.Report, format string) error {
	if o.format == "" && !o.details {
		options := o.screenOptions("")
		if options.Height > 0 && found.Longer != "" { // that message follows on the same screen
			options.Height = max(1, options.Height-len(human.Wrap("loadgen: "+found.Longer, options.Width)))
		}
		return found.WriteSummary(o.stdout, options)
	}
	return o.write(found, format)
}

// parseSides returns all sides. The first one is the run that the command line
// describes. Each --vs and --vs-flag changes that description for another side.
func (o *runCommand) parseSides() ([]*versus.Side, error) {
	first := &versus.Side{Name: endpoint.Redacted(cmp.Or(o.options.System.Target, products.Reference)), Options: o.options}
	if client := o.options.Client; client.External() {
		first.Name += " --driver " + client.Driver
	}
	all := []*versus.Side{first}
	common := run.ValueOr(o.common, o.options)
	for _, text := range o.versus {
		words := run.Words(text)
		if len(words) == 0 || strings.HasPrefix(words[0], "-") {
			return nil, app.Usagef("--vs %q: want a target first; to compare settings of the same target use --vs-flag", text)
		}
		side := common.WithTarget(words[0])
		if err := change(&side, words[1:]); err != nil {
			return nil, app.Usagef("--vs %s: %w", endpoint.RemoveSecrets(text, words), err)
		}
		words[0] = endpoint.Redacted(cmp.Or(side.System.Target, products.Reference))
		all = append(all, &versus.Side{Name: strings.Join(words, " "), Options: side})
	}
	for _, text := range o.versusFlags {
		words := run.Words(text)
		if len(words) == 0 || !strings.HasPrefix(words[0], "-") {
			return nil, app.Usagef("--vs-flag %q: want flags, such as '--pipeline 16'", text)
		}
		side, flags := o.options, words
		if words[0] == "--target" && len(words) > 1 {
			side, flags = side.WithTarget(words[1]), words[2:]
		}
		if err := change(&side, flags); err != nil {
			return nil, app.Usagef("--vs-flag %s: %w", endpoint.RemoveSecrets(text, words), err)
		}
		all = append(all, &versus.Side{Name: endpoint.RemoveSecrets(strings.Join(words, " "), words), Options: side})
	}
	for _, c := range all {
		if s := &c.Options.System; o.common != nil && s.Nodes == 0 && !s.Attached() {
			s.Nodes = 1
		}
	}
	return all, versus.Align(all, o.turns != 0, o.names)
}

// change applies further flags to the options of a run.
func change(o *run.Options, words []string) error {
	f := pflag.NewFlagSet("side", pflag.ContinueOnError)
	f.Usage = func() {}
	registerTarget(f, &o.System)
	registerRun(f, o)
	if len(o.Replay.Files) > 0 {
		registerTrace(f, &o.Replay)
	}
	f.VisitAll(func(flag *pflag.Flag) {
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			for _, text := range list.GetSlice() {
				_ = list.(pflag.Value).Set(text) // without this, the first new value would replace the whole list
			}
		}
	})
	if err := f.Parse(words); err != nil {
		if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && newRun(newProgram(nil, nil)).Flags().Lookup(unknown.GetSpecifiedName()) != nil {
			return fmt.Errorf("--%s applies to the whole comparison, not to one system", unknown.GetSpecifiedName())
		}
		return human.SuggestFlag(f, err)
	}
	if rest := f.Args(); len(rest) > 0 {
		return fmt.Errorf("%q is not a flag", rest[0])
	}
	return nil
}
