// Package histories checks that a cluster of the reference server is
// linearizable while slots move and replicas take over. It records all
// operations of clients on registers and counters, and checks the histories
// with Porcupine.
package histories

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/scripts/trials.d/trial"
)

const historiesUsage = `Starts a cluster of the reference server on free ports of this machine. Clients read
and write the same registers and counters while the slots of these keys move, replicas
take over by CLUSTER FAILOVER, and primaries are killed. For each key, the trial then
prints whether its history is linearizable, and if not, the shortest part that is wrong.
It also checks that each slot has one owner at a time.

A kill may lose writes that were acknowledged just before it, since a replica receives
each write a little later than its primary. On one machine this hardly ever happens;
-lag imitates the delay of a network between machines. Such losses are expected: the
trial checks the histories before and after a kill separately, and counts the lost writes.

  scripts/trials histories                          20 seconds
  scripts/trials histories -lag 20ms                a killed primary has 20 ms of writes that no replica has
  scripts/trials histories -lag 20ms -wait          the same, and a replica has to confirm each write
  scripts/trials histories -kill=false              without kills
  scripts/trials histories -for 2m -seed 7
  SLOTBENCH_LOOPS=8 scripts/trials histories        each node has 8 active event loops
  scripts/trials histories -server redis-server     the same with a real server
  scripts/trials histories -control raft            nodes agree by consensus, and every second primary is cut off, not killed
  scripts/trials histories -strategy atomic         all slots move atomically, none key by key
  scripts/trials histories -planted lost-tail       with a fault that the trial must find: atomic migrations lose
                                                    writes; with lost-writes, migrations key by key do

`

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o historiesOptions
	flags.DurationVar(&o.length, "for", 20*time.Second, "time for which the clients work")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the operations and events; their times differ from run to run")
	flags.IntVar(&o.clients, "clients", max(8, peer.Loops()), "number of clients")
	flags.IntVar(&o.keys, "keys", 16, "number of registers and counters")
	flags.BoolVar(&o.kill, "kill", true, "kill primaries too")
	flags.BoolVar(&o.wait, "wait", false, "send WAIT 1 with each write, and count the write as acknowledged only if a replica has it")
	flags.DurationVar(&o.lag, "lag", 0, "time for which a primary is cut off from its replica before it is killed")
	flags.DurationVar(&o.nodeTimeout, "node-timeout", 3*time.Second, "cluster-node-timeout, after which a replica replaces a killed node")
	flags.StringVar(&o.control, "control", "gossip", "control plane of the nodes: gossip or raft")
	flags.StringVar(&o.strategy, "strategy", "both", "way in which slots move: key-by-key, atomic, or both in turn")
	flags.StringVar(&o.planted, "planted", "", "build a server with a fault, and fail if the trial does not find it: lost-tail or lost-writes")
	return trial.New(historiesUsage, func(ctx context.Context) error {
		if !o.valid() {
			return trial.ErrUsage
		}
		var err error
		if o.server, err = trial.PlantedServer(ctx, o.planted); err != nil {
			return err
		}
		err = historiesRun(ctx, o, os.Stdout)
		switch {
		case o.planted == "":
		case errors.Is(err, errBroken):
			fmt.Println("The planted fault was found.")
			err = nil
		case err == nil:
			err = errors.New("the planted fault was not found")
		}
		return err
	})
}

// valid reports whether the flags have permitted values.
func (o historiesOptions) valid() bool {
	if o.strategies() == nil || (o.control != "gossip" && o.control != "raft") {
		return false
	}
	return o.clients >= 1 && o.keys >= 1 && o.length > 0 && o.lag >= 0 && o.nodeTimeout >= time.Millisecond
}
