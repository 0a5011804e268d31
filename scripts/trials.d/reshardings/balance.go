package reshardings

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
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

// balanceCluster is a cluster of three nodes, with the flags of the trial.
type balanceCluster struct {
	*cluster
	balanceOptions
	analyze, log string // paths of the program and of its audit log
}

// DefineBalance defines the flags of the trial balance, and returns it.
func DefineBalance(flags *flag.FlagSet) trial.Trial {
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

// launchNamed starts three nodes of a server.
func launchNamed(ctx context.Context, server string) (*cluster, error) {
	if server == onDragonfly {
		return launchDragonfly(ctx)
	}
	return launch(ctx, trial.Server(server), 0)
}

// balanceTry starts a cluster, balances it, and checks the result.
func balanceTry(ctx context.Context, o balanceOptions) error {
	if o.megabytes < 1 || o.rate < 1 || o.kill < 0 {
		return trial.ErrUsage
	}
	dir := trial.Folder()
	s, err := launchNamed(ctx, o.server)
	if err != nil {
		return err
	}
	defer s.End()
	about, err := s.Describe(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("%s %s, %d nodes\n", about.Product, about.Version, len(s.Addrs))
	c := &balanceCluster{cluster: s, balanceOptions: o, analyze: trial.Program("analyze"), log: filepath.Join(dir, "balance.jsonl")}
	values := largeValues{}
	if _, err := fill(ctx, s, values.write, int64(o.megabytes)*megabyte, 1); err != nil {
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

// rebalanceByCount shows that redis-cli's own rebalancing, which counts slots,
// does not change this cluster.
func (c *balanceCluster) rebalanceByCount(ctx context.Context) error {
	if c.server == onDragonfly { // redis-cli cannot manage it
		return nil
	}
	r, err := manage(ctx, "rebalance", c.Addrs[0])
	if err != nil {
		return err
	}
	const nothing = "No rebalancing needed"
	if !strings.Contains(string(r.Stdout), nothing) {
		return fmt.Errorf("redis-cli --cluster rebalance should not change anything:\n%s", r.Stdout)
	}
	fmt.Printf("redis-cli --cluster rebalance: %s\n", nothing)
	return nil
}
