package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/docs"
	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/capacity"
	"slotbench/internal/app/experiment/migrate"
	"slotbench/internal/app/experiment/operate"
	"slotbench/internal/app/experiment/rehearse"
	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/app/experiment/trend"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/workloads"
)

const rootExamples = `  loadgen                                  # how fast is a cluster here?
  loadgen redis://HOST:PORT                # how fast is my server or cluster?
  loadgen reference redis://HOST:PORT      # both, side by side
  loadgen versus local:redis local:valkey -P 8  # which is better?
  loadgen capacity local:redis             # which rate keeps p99 below 2 ms?
  loadgen rehearse redis://HOST --to 4     # what will resharding cost?
  loadgen --replicas 1 --event 'at=3s kill node=0'  # how long is a failover?`

// doing names the work of each command that can take long, for the live line.
var doing = map[string]string{
	"loadgen": "benchmarking", "run": "benchmarking", "memtier": "benchmarking", "redis-benchmark": "benchmarking",
	"capacity": "finding the capacity", "replay": "replaying", "versus": "comparing", "sweep": "sweeping",
	"report": "making the report", "compare": "comparing the runs", "trend": "looking for changes",
	"rehearse": "rehearsing", "migrate": "benchmarking", "copy": "copying",
	"up": "starting the servers", "calibrate": "calibrating", "repair": "rolling back",
	"operate": "operating a cluster", "gossip": "measuring the cluster bus",
}

// newRoot returns the root command. Without a subcommand, it does the same as
// run.
func newRoot(p *program) *cobra.Command {
	o := &runCommand{program: p}
	root := &cobra.Command{
		Use:   "loadgen [SYSTEM…]",
		Short: "Benchmark Redis, Valkey or Dragonfly, also while slots migrate",
		Long: `loadgen benchmarks Redis, Valkey or Dragonfly, single servers or clusters:
throughput, p99, migration time and slot skew, as a table, Markdown or CSV.

Without a subcommand it does the same as "loadgen run": it starts 3 nodes of the
built-in server on this machine, fills them, finds their peak throughput,
measures latency in an open loop at a lower target rate, migrates 100 slots
midway, and stops the cluster. Several systems get a column each.

--connections and --requests are totals of the run, not of a thread or a client.`,
		Example:       rootExamples,
		Version:       buildinfo.Version(),
		Args:          p.onlySystems,
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) {
			if !cmd.Flags().Changed("format") && !cmd.Flags().Changed("details") {
				p.screenRows = human.ScreenOf(p.stdout).Height
			}
			if !cmd.DisableFlagParsing { // otherwise it is the line of another program
				common := givenFlags(cmd.Flags(), p.args, false)
				p.warnOfWorkloads(common)
				p.runner.Flags = func(o run.Options) []results.Flag {
					return slices.Concat(common, givenFlags(ownFlags(&o), o.SystemFlags, true))
				}
			}
			p.progress.SetCommand(doing[cmd.Name()])
			if p.progress.quiet {
				p.progress.Mute()
			}
		},
		PersistentPostRun: p.hintAtFile,
		RunE:              o.runSystems,
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return app.Usage(p.flagError(cmd, err)) })
	root.SuggestionsMinimumDistance = human.MaxTypos
	o.register(root.Flags())
	cli.AddCommands(root, "Benchmark", newRun(p), newCapacity(p), newReplay(p), newMemtier(p), newRedisBenchmark(p))
	cli.AddCommands(root, "Compare", newVersus(p), newSweep(p))
	cli.AddCommands(root, "Read stored runs", newReport(p), newCompare(p), newTrend(p))
	cli.AddCommands(root, "Move slots and keys", newRehearse(p), newMigrate(p), newCopy(p))
	cli.AddCommands(root, "Set up and clean up", newUp(p), newWorkloads(p), newDrivers(p), newAgent(p), newCalibrate(p), newRepair(p), newVersion(p))
	cli.AddCommands(root, "Studies", newOperate(p), newGossip(p))
	acceptTargets(root)
	docs.AddTopics(root, app.Usagef)
	cli.AddMan(root, app.Usagef)
	cli.AddHelp(root, shortHelp(root.Flags()))
	cli.Complete(root, "workload", workloads.Names()...)
	cli.Complete(root, "primary", lists.Map(assess.Metrics, func(m *assess.Metric) string { return m.Name })...)
	root.CompletionOptions.HiddenDefaultCmd = true
	return root
}

// noArgs returns an error for any argument, which is often a misspelt subcommand.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if w := cmd.Flags().Lookup("workload"); w != nil {
		if err := cli.MissingDash(cmd.Flags(), w, w.Value.String()); err != nil {
			return app.Usage(err)
		}
	}
	if hint := cli.HintForCommand(args[0]); hint != nil && !cmd.HasParent() {
		return app.Usage(hint)
	}
	return app.Usagef("unknown command or argument %q for %q%s (see %s --help)", args[0], cmd.CommandPath(), human.SuggestCommand(cmd.SuggestionsFor(args[0])), cmd.CommandPath())
}

func newVersion(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(p.stdout, "loadgen", buildinfo.Version())
			return err
		},
	}
}

// shortHelp chooses what --help lists. An option of run that is in no group
// appears only in --help-all.
func shortHelp(shared *pflag.FlagSet) cli.Help {
	return cli.Help{
		Shared: shared,
		Groups: []cli.Group{
			{Title: "System", Flags: []string{"target", "nodes", "cores", "replicas", "binary", "server-arg", "allow-data", "dry-run"}},
			{Title: "A running server", Flags: []string{"host", "port", "user", "password-file"}},
			{Title: "Workload", Flags: []string{"workload", "command", "keys", "value-size", "ratio"}},
			{Title: "Load", Flags: []string{"rate", "connections", "wait-time", "pipeline", "duration", "requests"}},
			{Title: "Changes during the load", Flags: []string{"migrate", "event"}},
			{Title: "Comparison", Flags: []string{"runs", "name", "gate"}},
			{Title: "Output", Flags: []string{"out", "format"}},
		},
		Rare: []string{"curve", "assume", "without", "snapshot", "undo", "arrival"},
	}
}

// readers lists the experiments that keep a folder, for loadgen report.
var readers = []experiment.Reader{
	versus.Reader, sweep.Reader, capacity.Reader, migrate.Reader, operate.Reader, rehearse.Reader, trend.Reader, versus.SuiteReader,
}
