// Package simulate runs server/sim with many seeds, and prints the first seed
// that broke an invariant.
package simulate

import (
	"context"
	"flag"
	"runtime"
	"runtime/debug"

	"slotbench/scripts/trials.d/trial"
	"slotbench/server/sim"
)

const simulateUsage = `scripts/trials simulate: clusters of the reference server's control plane in virtual time,
on a network, disks and clocks that fail.

  scripts/trials simulate                 10000 seeds
  scripts/trials simulate -seeds 100 -nodes 12
  scripts/trials simulate -seed 17        one seed again, with a transcript
  scripts/trials simulate -control raft   the same for clusters that agree by consensus

The seed determines everything, so it reproduces the same run. The first seed
that breaks an invariant is shown with its transcript, and the command exits with 1.

`

// gcPercent lets the garbage grow to many times the live memory. The simulated
// clusters need only a few megabytes, so by default the collector would run
// very often and take a tenth of the run time.
const gcPercent = 1000

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o simulateOptions
	flags.Uint64Var(&o.seeds, "seeds", 10_000, "number of seeds")
	flags.Uint64Var(&o.first, "first", 1, "the first seed")
	flags.IntVar(&o.nodes, "nodes", 0, "nodes of each cluster; 0: the seed decides, from 4 to 9")
	flags.IntVar(&o.workers, "workers", runtime.GOMAXPROCS(0), "clusters at once")
	flags.StringVar(&o.control, "control", "gossip", "control plane: gossip or raft")
	seed := flags.Uint64("seed", 0, "run only this seed, and print its transcript")
	return trial.New(simulateUsage, func(ctx context.Context) error {
		one := false
		flags.Visit(func(f *flag.Flag) { one = one || f.Name == "seed" })
		o.run = map[string]func(sim.Options) sim.Result{"gossip": sim.Run, "raft": sim.RunRaft}[o.control]
		if o.run == nil || o.workers < 1 || o.nodes != 0 && o.nodes < leastNodes {
			return trial.ErrUsage
		}
		if one {
			return o.show(ctx, *seed)
		}
		debug.SetGCPercent(gcPercent)
		return o.runAll(ctx)
	})
}
