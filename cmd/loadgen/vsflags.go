package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
)

// versusOptions holds the flags that turn one run into several, for example to
// compare systems.
type versusOptions struct {
	comparisonOptions
	systems     []string // the arguments or --target, if they name more than a target without flags
	versus      []string
	versusFlags []string
	runs        int
	turns       time.Duration // length of a turn, if the systems are loaded in turns; 0: runs are not split into turns
	seedStep    *uint64       // nil unless the runs repeat another program's line
	suite       *lineSuite    // nil unless the comparison is one test of several
	test        *versus.Test  // as in versus.Experiment
	// compared, if not nil, gets a comparison before it is printed.
	compared func(*versus.Report)
}

// defaultRuns is the number of runs for each side if the user does not give
// --runs.
const defaultRuns = 10

// maxRunsPerSide is the largest value of --runs.
const maxRunsPerSide = 300

func (o *versusOptions) register(f *pflag.FlagSet) {
	f.StringArrayVar(&o.versus, "vs", nil, "`system` to compare with, with its own flags, such as 'local:redis --binary /opt/redis-server'; may be repeated")
	f.StringArrayVar(&o.versusFlags, "vs-flag", nil, "compare with the same system under other `flags`, such as '--pipeline 16'; may be repeated")
	f.IntVar(&o.runs, "runs", defaultRuns, "number of runs of each system, in random order; 5 or more show which differences are real "+
		fmt.Sprintf("(default: one run; %d with a relative --gate; %d with --vs)", compare.MinRuns, defaultRuns))
	o.registerComparison(f)
}

// registerComparison adds the flags of a comparison, except for those that name
// its sides.
func (o *versusOptions) registerComparison(f *pflag.FlagSet) {
	o.registerNames(f)
	f.DurationVar(&o.turns, "turns", 0, "interleave several systems in time slices of this length, such as 50ms, so that the machine's noise affects all systems alike (default: whole runs alternate)")
	f.StringVar(&o.primary, "primary", "", "the `metric` that decides a comparison (default: p99 of an open loop, throughput of a closed one, or a metric of the events if they decide the length of the runs)")
	o.gateOptions.register(f)
}

// comparing reports whether several sides are compared.
func (o *versusOptions) comparing() bool {
	return len(o.systems) > 1 || len(o.versus)+len(o.versusFlags) > 0
}

// several reports whether the command makes more than one run.
func (o *versusOptions) several(given func(string) bool) bool { return o.comparing() || given("runs") }

func (o *versusOptions) checkVersus(given func(string) bool) error {
	switch {
	case !o.comparing() && given("primary"):
		return app.Usagef("--primary: only with --vs, --vs-flag or several systems")
	case !o.comparing() && o.turns != 0:
		return app.Usagef("--turns: only with --vs, --vs-flag or several systems")
	case !o.several(given) && given("name"):
		return app.Usagef("--name: only with --vs, --vs-flag, --runs or several systems")
	}
	return checkRunCount(o.runs)
}

func checkRunCount(runs int) error {
	if runs < 1 || runs > maxRunsPerSide {
		return app.Usagef("--runs %d: want 1 to %d", runs, maxRunsPerSide)
	}
	return nil
}

// runsForGates returns the fewest runs of each system with which the gates can be decided.
func runsForGates(gates []compare.Gate) int {
	if slices.ContainsFunc(gates, func(g compare.Gate) bool { return g.Relative }) {
		return compare.MinRuns
	}
	return 1
}

// runSeveral makes the comparison of "run A B", "run --vs" or "run --runs".
func (o *runCommand) runSeveral(cmd *cobra.Command) error {
	e, err := o.newComparison(cmd)
	if err != nil {
		return err
	}
	return o.runComparison(cmd, e)
}

// newComparison returns the experiment of runSeveral, without its gates.
func (o *runCommand) newComparison(cmd *cobra.Command) (*versus.Experiment, error) {
	sides, err := o.parseSides()
	if err != nil {
		return nil, err
	}
	sideBySide := len(o.systems) > 1 // "A B" treats each system as a single run does, unlike "A --vs B"
	e := &versus.Experiment{
		Sides: sides, Runs: o.runs, Turns: o.turns, Test: o.test,
		GatesJudgeFirst: sideBySide, SparesCrowdedMachine: sideBySide, RepeatsMigration: sideBySide,
	}
	if slices.ContainsFunc(sides, func(side *versus.Side) bool { return side.Options.System.Attached() }) {
		e.SeedStep = o.seedStep // only an existing server still has the keys of earlier runs
	}
	if sideBySide && !cmd.Flags().Changed("runs") {
		gates, _ := compare.ParseGates(o.gateFlags.Texts) // runComparison reports a gate that is invalid
		e.Runs = runsForGates(gates)
	}
	if sideBySide && e.Runs == 1 && e.Turns == 0 { // nothing is concluded, so each system migrates if it can
		versus.EqualThreads(sides)
	} else {
		versus.Align(sides, e.Turns != 0)
	}
	return e, nil
}

// addGates gives a comparison its gates and its primary metric.
func (o *runCommand) addGates(e *versus.Experiment) error {
	if err := o.parseComparison(cmp.Or(o.format, output.Table), o.comparing()); err != nil {
		return err
	}
	e.Primary = o.metric
	e.Gates = o.gates
	e.Format = o.format
	e.UndecidedPasses = o.undecidedPasses()
	return nil
}

// runComparison runs all sides, and prints their comparison. The spellings of a
// comparison differ only in the defaults that they have put into e.
func (o *runCommand) runComparison(cmd *cobra.Command, e *versus.Experiment) error {
	if err := o.addGates(e); err != nil {
		return err
	}
	versus.ShareDefaultSlots(versus.OptionsOf(e.Sides))
	if o.dryRun {
		return o.printOutline(cmd, e)
	}
	if o.canAsk() {
		e.Confirm = o.confirm
	}
	found, stopped := experiment.Run(cmd.Context(), o.runner, o.out, e)
	if found == nil {
		return stopped
	}
	compared := found.Failed
	if found.Comparison != nil {
		compared = errors.Join(compared, o.suite.noteResult())
		if o.compared != nil {
			o.compared(found)
		}
		if !o.suite.printsTable() {
			compared = errors.Join(compared, o.presentComparison(found, cmp.Or(o.format, output.Table)))
		}
	}
	o.printLeftBehind()
	if stopped != nil {
		return stopped
	}
	if found.Partial > 0 {
		fmt.Fprintf(o.stderr, "loadgen: %s ended early or had errors; the records say why\n", human.Counted(found.Partial, "run"))
		return errReported
	}
	if found.Failed != nil || found.Comparison == nil {
		return compared
	}
	return cmp.Or(o.failIfUnsent(found.Unsent, found.Comparison.Gates), compared)
}

// presentComparison prints a comparison, and enforces its gates.
func (o *runCommand) presentComparison(found *versus.Report, format string) error {
	return errors.Join(o.printComparison(found, format), o.enforceCompared(o.program, format, found.Comparison.Gates))
}

// printComparison prints the summary of a comparison, or the report that the user asked for.
func (o *runCommand) printComparison(found *versus.Report, format string) error {
	if o.format == "" && !o.details {
		return found.WriteSummary(o.stdout, o.screenOptions(""))
	}
	return o.write(found, format)
}

// parseSides returns all sides: the arguments or else --target, each --vs, and each --vs-flag.
func (o *runCommand) parseSides() ([]*versus.Side, error) {
	described, err := splitEach(o.systems)
	if err != nil {
		return nil, err
	}
	if len(described) == 0 {
		described = [][]string{targetOf(o.options)}
	}
	others, err := splitEach(o.versus)
	if err != nil {
		return nil, app.Usagef("--vs %w; to compare settings of the same system use --vs-flag", err)
	}
	described = append(described, others...)
	names := map[int]string{}
	for _, text := range o.versusFlags {
		words := run.Words(text)
		name := endpoint.RemoveSecrets(strings.Join(shell.WithoutSecrets(words), " "), words)
		names[len(described)] = name
		switch {
		case len(words) == 0 || !strings.HasPrefix(words[0], "-"):
			return nil, app.Usagef("--vs-flag %q: want flags, such as '--pipeline 16'", name)
		case words[0] == "--target" && len(words) > 1:
			described = append(described, slices.Concat(systemWords(words[1]), words[2:]))
		default:
			described = append(described, slices.Concat(described[0], words))
		}
	}
	all, err := systemsOf(o.options, described)
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		all[i].name = name
	}
	if client := o.options.Client; client.External() {
		all[0].name += " --driver " + client.Driver
	}
	if err := rename(all, o.names); err != nil {
		return nil, err
	}
	return lists.Map(all, func(s namedSystem) *versus.Side { return &versus.Side{Name: s.name, Options: s.options} }), nil
}

// ownFlags returns the flags that one of several systems may have.
func ownFlags(o *run.Options) *pflag.FlagSet {
	f := pflag.NewFlagSet("side", pflag.ContinueOnError)
	f.Usage = func() {}
	registerTarget(f, &o.System)
	registerRun(f, o)
	if len(o.Replay.Files) > 0 {
		registerTrace(f, &o.Replay)
	}
	return f
}

// change applies further flags to the options of a run.
func change(o *run.Options, words []string) error {
	f := ownFlags(o)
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
		return cli.FlagError(f, err)
	}
	if rest := f.Args(); len(rest) > 0 {
		return fmt.Errorf("%q is not a flag", rest[0])
	}
	return nil
}
