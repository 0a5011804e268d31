// Package harm checks that no program of slotbench loses a key, or calls
// unfinished work done, whatever happens to the servers meanwhile.
//
//	draw ──▶ a task ──▶ loadgen or analyze ──▶ front ──▶ the cluster, the target of a copy
//	  │                                          ▲            ▲               │
//	  └────▶ a condition and a fault ────────────┴────────────┘               ▼
//	                                                                        oracle
//
// The oracle reads the servers directly. It believes nothing that a program
// prints or logs, except its exit code and the commands that it recommends.
package harm

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const usage = `Each round starts a cluster with known keys on free ports of this machine, and a task on
it. At a random moment, a second task or a fault follows. Half of the rounds also have a
condition that holds from their start.

  tasks       loadgen copy, copy --switch, run --migrate, a run that needs more memory than
              a cache has, repair, and analyze balance --apply; as "gather", that has
              several slots open at two sources when the second action follows
              run --command with growing keys, large values, scripts or FUNCTION LOAD;
              run --keep and --reuse; loadgen memtier and redis-benchmark. Some of these
              name the known keys or the cluster's function library. Their flags of
              consent are random, but never permit a lasting change to either
  faults      redis-cli --cluster reshard or rebalance; a signal to the program; connections
              that are cut at a random byte; on the cluster or the target of a copy: a
              failover, or a node that is killed, paused or full, or that restarts empty
              or from older files, or that cannot save; a port that leads to the wrong
              node; FLUSHALL on a node of the target
  conditions  a command is forbidden; INFO lacks a field or a section; a second database
              has keys (Valkey); a port leads to the wrong node; a node cannot save

Then the round runs the commands that the programs recommend, repeats a copy, and reads
the servers to check that

  every key exists with its value and expiry, and no other keys do, except those that
    a run was told to keep,
  every primary has the cluster's function library and no other (except on reference,
    which has no functions),
  the target of a copy keeps the last copies of keys that the cluster has lost,
  every slot is served, and none is open,
  every program with exit code 0 has done its work, and
  no program waits forever.

  scripts/trials harm                               half an hour, with all installed products
  scripts/trials harm -server valkey -rounds 20 -seed 7
  scripts/trials harm -seed 7 -first 12 -rounds 1   repeats one round

The same seed gives the same actions, moments and keys; the state of the programs at these
moments depends on the machine. The nodes write append-only files, and a primary is killed
only when its replica has all of its data. So the cluster itself loses keys only when a
node restarts empty or from older files, and the round notes which ones.

` + readersUsage + trial.ServerHelp + "\n"

// options holds the flags.
type options struct {
	servers    string
	length     time.Duration
	rounds     int // 0: as many as fit into length
	firstRound int
	seed       uint64
	only       string
	verbose    bool
	readers    bool

	out io.Writer
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	o := options{out: os.Stdout}
	flags.StringVar(&o.servers, "server", strings.Join(trial.Products, ","), "products, separated by commas")
	flags.DurationVar(&o.length, "for", 30*time.Minute, "length of the trial")
	flags.IntVar(&o.rounds, "rounds", 0, "number of rounds, instead of -for")
	flags.IntVar(&o.firstRound, "first", 1, "number of the first round")
	flags.Uint64Var(&o.seed, "seed", uint64(time.Now().Unix()), "seed for the choice of actions and moments")
	flags.StringVar(&o.only, "only", "", "what to choose from, separated by commas (default all): "+strings.Join(everything().names(), ", "))
	flags.BoolVar(&o.verbose, "v", false, "print the output of the programs for rounds without a fault too")
	flags.BoolVar(&o.readers, "readers", false, "try the commands that only read, on nearly full servers behind slow links")
	return trial.New(usage, func(ctx context.Context) error { return o.run(ctx) })
}

// run runs the rounds, cycling through the products. It returns an error if a
// round found a fault.
func (o options) run(ctx context.Context) error {
	if o.readers {
		return o.runReaders(ctx)
	}
	products := o.installed()
	from, err := choose(o.only)
	if err != nil {
		return err
	}
	if len(products) == 0 || o.firstRound < 1 {
		return trial.ErrUsage
	}
	fmt.Fprintf(o.out, "seed %d\n", o.seed)
	var broken []string
	began := time.Now()
	for n := o.firstRound; o.goesOn(n, time.Since(began)); n++ {
		r := newRound(o, from.draw(o.seed, n, products[n%len(products)]))
		err := r.run(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			broken = append(broken, fmt.Sprint(n))
			fmt.Fprintf(o.out, "FAULT in round %d: %v\n%s\nagain: %s\n\n", n, err, r.transcript(), o.repeat(n))
			continue
		}
		fmt.Fprintf(o.out, "round %d: %s: no fault (exit codes %v)\n", n, r.title(), r.exitCodes())
		if o.verbose {
			fmt.Fprintln(o.out, r.transcript())
		}
	}
	if len(broken) > 0 {
		return fmt.Errorf("faults in the rounds %s of seed %d", strings.Join(broken, ", "), o.seed)
	}
	return context.Cause(ctx)
}

// installed returns the products whose servers are installed, and names the
// others.
func (o options) installed() []string {
	return slices.DeleteFunc(strings.Split(o.servers, ","), func(name string) bool {
		missing := trial.Server(name) == nil
		if missing {
			fmt.Fprintf(o.out, "%s is left out, because its server is not installed\n", name)
		}
		return missing
	})
}

// goesOn reports whether round n is part of the trial.
func (o options) goesOn(n int, passed time.Duration) bool {
	if o.rounds > 0 {
		return n < o.firstRound+o.rounds
	}
	return passed < o.length
}

// repeat returns the command that repeats round n.
func (o options) repeat(n int) string {
	line := fmt.Sprintf("scripts/trials harm -server %s -seed %d -first %d -rounds 1", o.servers, o.seed, n)
	if o.only != "" {
		line += " -only " + o.only
	}
	return line
}
