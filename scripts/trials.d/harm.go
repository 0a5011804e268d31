package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trial"
)

const harmUsage = `Each round starts a cluster with known keys on free ports of this machine, and performs
two actions on it, the second at a random moment of the first: loadgen copy, run --migrate
or repair, analyze balance --apply, redis-cli --cluster reshard or rebalance, a failover, a
node that is killed, paused or full, or a signal to the first program. Then it runs the
commands that the programs recommend for repairs, and checks that

  every key exists with its value, and no other keys do,
  every slot is served, and none is open,
  every program with exit code 0 has done its work, and
  no program waits forever.

  scripts/harm                               half an hour, with all installed products
  scripts/harm -server valkey -rounds 20 -seed 7
  scripts/harm -seed 7 -first 12 -rounds 1   repeats one round

The same seed gives the same actions, moments and keys; the state of the programs at these
moments depends on the machine. The nodes write append-only files, and a primary is killed
only when its replica has all of its data. So the servers themselves lose no keys.

` + trial.ServerHelp + "\n"

// harmOptions holds the flags.
type harmOptions struct {
	servers string
	length  time.Duration
	rounds  int // 0: as many as fit into length
	first   int
	seed    uint64
	only    string
	verbose bool

	dir string // folder of the programs
	out io.Writer
}

// harmMain performs two actions on a cluster at the same time, for example a
// copy and the kill of a node. The keys of the cluster are known. At the end,
// harmMain checks that none of them was lost.
func harmMain() {
	o := harmOptions{out: os.Stdout}
	flag.StringVar(&o.servers, "server", strings.Join(trial.Products, ","), "products, separated by commas")
	flag.DurationVar(&o.length, "for", 30*time.Minute, "length of the trial")
	flag.IntVar(&o.rounds, "rounds", 0, "number of rounds, instead of -for")
	flag.IntVar(&o.first, "first", 1, "number of the first round")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().Unix()), "seed for the choice of actions and moments")
	flag.StringVar(&o.only, "only", "", "actions to choose from, separated by commas (default all): "+strings.Join(actionNames(), ", "))
	flag.BoolVar(&o.verbose, "v", false, "print the output of the programs for rounds without a fault too")
	flag.StringVar(&o.dir, "programs", "", "folder with loadgen, analyze and server (default: built from this repository)")
	trial.Main("harm", harmUsage, func(ctx context.Context) (err error) {
		if o.dir == "" {
			dir, remove, err := trial.Programs(ctx, "slotbench/cmd/loadgen", "slotbench/cmd/analyze", "slotbench/cmd/server")
			if err != nil {
				return err
			}
			defer remove()
			o.dir = dir
		}
		o.dir, err = filepath.Abs(o.dir)
		return errors.Join(err, o.run(ctx))
	})
}

// run runs the rounds, cycling through the products. It returns
// an error if a round found a fault.
func (o harmOptions) run(ctx context.Context) error {
	products := slices.DeleteFunc(strings.Split(o.servers, ","), func(name string) bool {
		missing := trial.Server(o.dir, name) == nil
		if missing {
			fmt.Fprintf(o.out, "%s is left out, because its server is not installed\n", name)
		}
		return missing
	})
	choice, err := chooseActions(o.only)
	if err != nil {
		return err
	}
	if len(products) == 0 || o.first < 1 {
		return trial.ErrUsage
	}
	fmt.Fprintf(o.out, "seed %d\n", o.seed)
	var broken []string
	began := time.Now()
	for n := o.first; ctx.Err() == nil && (o.rounds > 0 && n < o.first+o.rounds || o.rounds == 0 && time.Since(began) < o.length); n++ {
		r := newRound(o, n, products[n%len(products)], choice)
		err := r.run(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			broken = append(broken, fmt.Sprint(n))
			fmt.Fprintf(o.out, "FAULT in round %d: %v\n%s\nagain: scripts/harm -server %s -seed %d -first %d -rounds 1\n\n", n, err, r.transcript(), o.servers, o.seed, n)
			continue
		}
		fmt.Fprintf(o.out, "round %d: %s: no fault\n", n, r.title())
		if o.verbose {
			fmt.Fprintln(o.out, r.transcript())
		}
	}
	if len(broken) > 0 {
		return fmt.Errorf("faults in the rounds %s of seed %d", strings.Join(broken, ", "), o.seed)
	}
	return errors.Join(context.Cause(ctx))
}
