// Package balance runs "analyze balance" on a real cluster under load. Then it
// checks the result.
package balance

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"time"

	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
	launcher "slotbench/targets/redis"
)

const balanceUsage = `Starts a cluster of three nodes on free ports of this machine. Each node has the
same number of slots, but the first node has at least twice the mean memory, because a
few of its slots hold large values. Under load, the trial then checks that

  redis-cli --cluster rebalance does nothing,
  analyze balance --apply brings max/mean to 1.05 or to the floor that it prints,
  no key is lost, and
  with --max-latency 150%, the p99 of the load is at most 1.5 times that without moves.

  scripts/trials balance                                    redis-server from PATH
  scripts/trials balance -server /opt/valkey/valkey-server  Valkey
  scripts/trials balance -server reference                  the reference server
  scripts/trials balance -server dragonfly -kill 6          $DRAGONFLY, with two threads a node
  scripts/trials balance -kill 50                           kills the balancer 50 times

With -kill, the balancer is killed (kill -9) at a random moment again and again, and
resumes its work after each restart. Afterwards no slot may be open, no key lost, and
the audit log must be complete. On Dragonfly, the kills come in each state of a migration
in turn, and the nodes' used_memory must end within 5 % of the mean.

The exit code is 1 if any of these checks fails.

`

// balanceOptions holds the flags.
type balanceOptions struct {
	server    string
	megabytes int
	rate      int
	before    time.Duration
	kill      int
	seed      int64
	flags     string
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o balanceOptions
	flags.StringVar(&o.server, "server", "redis-server", "binary of redis-server or valkey-server, or reference, or dragonfly")
	flags.IntVar(&o.megabytes, "megabytes", 120, "size of the large values in MB")
	flags.IntVar(&o.rate, "rate", 1000, "requests per second of the load")
	flags.DurationVar(&o.before, "before", 10*time.Second, "time for measuring the load before each of the three rounds")
	flags.IntVar(&o.kill, "kill", 0, "number of times to kill the balancer")
	flags.Int64Var(&o.seed, "seed", time.Now().UnixNano(), "seed for the moments at which the balancer is killed")
	flags.StringVar(&o.flags, "flags", "", "more flags for analyze balance, separated by spaces")
	return trial.New(balanceUsage, func(ctx context.Context) error { return balanceTry(ctx, o) })
}

// launch starts three nodes of a server.
func launch(ctx context.Context, server string) (*trial.System, error) {
	if server == onDragonfly {
		return launchDragonfly(ctx)
	}
	return trial.Launch(ctx, trial.Server(server), launcher.LaunchOptions{Nodes: 3})
}

// balanceTry starts a cluster, balances it, and checks the result.
func balanceTry(ctx context.Context, o balanceOptions) error {
	if o.megabytes < 1 || o.rate < 1 || o.kill < 0 {
		return trial.ErrUsage
	}
	dir := trial.Folder()
	s, err := launch(ctx, o.server)
	if err != nil {
		return err
	}
	defer s.End()
	about, err := s.Describe(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("%s %s, %d nodes\n", about.Product, about.Version, len(s.Addrs))
	c := &balanceCluster{System: s, balanceOptions: o, analyze: trial.Program("analyze"), log: filepath.Join(dir, "balance.jsonl")}
	values, err := c.fill(o.megabytes)
	if err != nil {
		return err
	}
	if err := c.rebalanceByCount(ctx); err != nil {
		return err
	}
	l, err := ledger.StartLoad(ctx, s.Addrs, ledger.NewCounters("small:", 5000), o.rate)
	if err != nil {
		return err
	}
	if o.kill > 0 {
		err = c.balanceWithKills(ctx)
	} else {
		err = c.balanceInRounds(ctx, l)
	}
	if err := errors.Join(err, l.Check(ctx)); err != nil {
		return err
	}
	for key, want := range values {
		if c.Ask("GET", key).Text != want {
			return cmp.Or(c.Err(), fmt.Errorf("%s is lost or has changed", key))
		}
	}
	fmt.Printf("no key is lost or stale: %d large values, %v\n", len(values), l)
	return nil
}
