package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"slotbench/internal/app/connflags"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/migrate"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/output"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

func newMigrate(p *program) *cobra.Command {
	e := &migrate.Experiment{}
	var out, format string
	var systems []string
	var gates gateOptions
	cmd := &cobra.Command{
		Use:   "migrate [SYSTEM…]",
		Short: "Measure how long it takes to move slots",
		Long: `migrate fills one slot, or --slots, with keys, sends a steady load to these and
other slots, and moves them to another node. For each size it prints the table
of a comparison, with a column for each system and strategy. For the resharding
of your own keys, see loadgen rehearse.

A system is a URL, or a local server such as local:redis, and may have flags of
its own in quotes. The folder of each run has its workload and its record. With
--runs, the columns alternate, and the table shows which differences from the
first are real. A gate must hold for each size.

Slots of a running cluster return to their nodes. If that cluster holds keys,
migrate asks once, or needs --allow-data. The exit code is 1 if a move failed,
keys were lost, or a slot did not return.`,
		Example: `  loadgen migrate
  loadgen migrate local:redis local:valkey --bytes 20mb --slots 1000
  loadgen migrate local:redis 'local:redis --binary FILE' --sizes 100,10k
  loadgen migrate local:valkey --bytes 100mb --slots 1000 --runs 5
  loadgen migrate local:valkey --strategy atomic --gate 'pause < 100ms'
  loadgen migrate --server-arg 'cluster-slot-migration-max-rate 100mb'`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkFormat(format, output.WithTables(tables.SheetName)...); err != nil {
				return err
			}
			if err := cmp.Or(gates.parseGates(true), checkRunCount(e.Runs)); err != nil {
				return err
			}
			e.Gates = gates.gates
			e.UndecidedPasses = gates.undecidedPasses()
			if !cmd.Flags().Changed("runs") {
				e.Runs = runsForGates(e.Gates)
			}
			if !cmd.Flags().Changed("rate") && e.PreloadRate == nil {
				e.PreloadRate = new(float64) // the default rate is no limit of the user's
			}
			e.DefaultSizes = !cmd.Flags().Changed("sizes")
			if cmd.Flags().Changed("bytes") && e.DefaultSizes {
				e.Sizes = nil
			}
			described, err := splitEach(systems)
			if err != nil {
				return err
			}
			e.Systems = lists.Map(described, migrateSystem)
			if p.dryRun {
				return p.printOutline(cmd, e)
			}
			if p.canAsk() {
				e.Confirm = p.confirm
			}
			found, err := experiment.Run(cmd.Context(), p.runner, out, e)
			if found == nil {
				return err
			}
			if p.printLeftBehind() && err == nil {
				err = errReported
			}
			err = errors.Join(err, p.write(found, format))
			return cmp.Or(err, gates.enforceCompared(p, format, found.Gates()))
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.Var(newSystemList(&systems), "target", "`systems` under test, as in loadgen run, separated by commas")
	f.StringSliceVar(&e.Strategies, "strategy", nil, "how slots move, separated by commas (default: every strategy of the system)")
	f.StringSliceVar(&e.Sizes, "sizes", []string{"100", "1k", "10k", "100k"}, "numbers of `keys` in the slot, such as 100 or 10k")
	f.StringSliceVar(&e.Bytes, "bytes", nil, "total `bytes` of the slot's values, such as 10mb or 1gb, in place of the default --sizes")
	f.StringVar(&e.ValueSize, "value-size", "1024", "`bytes` of a value that moves, such as 100 or 16kb")
	f.IntVar(&e.Slots, "slots", 1, "number of slots that hold the keys and move")
	rateVar(f, &e.Rate, "rate", migrate.DefaultRate, "requests per second while the slot moves, a tenth of them to the keys that move (0: a closed loop, as fast as possible)")
	f.IntVar(&e.Runs, "runs", 1, "number of runs of each system and strategy, in random order; 5 or more show which differences are real "+
		fmt.Sprintf("(default: one run; %d with a relative --gate)", compare.MinRuns))
	gates.gateFlags.Register(f, "migration < 2s")
	registerPauseProbes(f, &e.PauseProbes)
	f.IntVar(&e.Nodes, "nodes", 3, "number of nodes to launch")
	f.IntVar(&e.Replicas, "replicas", 0, "number of replicas of each local node")
	f.StringVar(&e.Binary, "binary", "", "`path` of the server to launch, if there is only one local system")
	registerServerArgs(f, &e.ServerArgs)
	registerAdminOffset(f, &e.AdminOffset)
	connflags.RegisterCredentials(f, &e.Credentials)
	f.StringVar(&out, "out", "", "`folder` of the records (default: runs/TIME-migrate)")
	f.StringVar(&format, "format", output.Table, "")
	offerFormats(f, output.WithTables(tables.SheetName))
	p.progress.register(f)
	p.registerDryRun(f)
	f.BoolVar(&e.AllowData, "allow-data", false, "run although the system holds keys; the run does not touch them")
	registerPreloadRate(f, &e.PreloadRate)
	registerAllowEviction(f, &e.AllowEviction)
	registerAllowLostWrites(f, &e.AllowLostWrites)
	return cmd
}

// migrateSystem returns the system that a target and its flags describe.
func migrateSystem(words []string) migrate.System {
	target, flags := endpoint.AddScheme(words[0]), words[1:]
	return migrate.System{
		Name: typedName(target, flags), Target: target,
		Change: func(o *run.Options) error {
			o.SystemFlags = flags
			return change(o, flags)
		},
	}
}
