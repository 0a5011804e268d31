// Package copy kills loadgen copy at random moments while clients write to its
// source, and compares source and target at the end. With -speed, it measures
// loadgen copy and other ways to copy a Redis server; with -switch, the pause
// of a switch.
package copy

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const copyUsage = `Runs loadgen copy --follow while clients write to its source, kills it at random
moments, and starts it again each time. At the end, the trial compares the keys, their
values and expiry times of source and target, and checks the log of the copy.

  scripts/trials copy                                    50 kills of each pair of products
  scripts/trials copy -kills 10 -pairs redis7:valkey     one pair
  scripts/trials copy -pairs reference:redis7,redis7:reference -seed 7
  scripts/trials copy -speed -bytes 100mb                MB/s, keys/s and p99 of a copy, of
                                                         redis-cli --cluster import, and of
                                                         DUMP and RESTORE key by key
  scripts/trials copy -switch -bytes 100mb               time from pausing the source to the
                                                         all-clear, at 1,000 writes a second

Pairs whose servers are not installed are left out.
` + trial.ServerHelp

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	o := copyOptions{}
	flags.IntVar(&o.kills, "kills", 50, "number of times to kill the copy of each pair")
	flags.StringVar(&o.pairs, "pairs", "", "pairs source:target of products, separated by commas (default: all pairs of different products)")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the load and the moments of the kills")
	flags.BoolVar(&o.speed, "speed", false, "measure the speed instead")
	flags.BoolVar(&o.switches, "switch", false, "measure the pause of --switch instead")
	flags.StringVar(&o.size, "bytes", "100mb", "size of the data to copy with -speed or -switch, up to 1gb")
	return trial.New(copyUsage, func(ctx context.Context) error { return copyRun(ctx, o) })
}

// copyOptions holds the flags.
type copyOptions struct {
	kills    int
	pairs    string
	seed     uint64
	speed    bool
	switches bool
	size     string
}

func copyRun(ctx context.Context, o copyOptions) (err error) {
	if o.kills < 1 || o.speed && o.switches {
		return trial.ErrUsage
	}
	pairs, err := o.choose()
	if err != nil {
		return err
	}
	run := o.kill
	if o.speed {
		run = o.measure
	} else if o.switches {
		run = o.measureSwitch
	}
	for _, p := range pairs {
		if err := run(ctx, p); err != nil {
			return fmt.Errorf("%s to %s: %w", p[0], p[1], err)
		}
	}
	return nil
}

// choose returns the pairs of source and target whose servers are installed.
func (o *copyOptions) choose() (pairs [][2]string, err error) {
	asked := strings.Split(o.pairs, ",")
	if o.pairs == "" && (o.speed || o.switches) {
		asked = []string{"redis7:redis7"}
	} else if o.pairs == "" {
		asked = nil
		for _, from := range trial.Products {
			for _, to := range trial.Products {
				if from != to {
					asked = append(asked, from+":"+to)
				}
			}
		}
	}
	for _, pair := range asked {
		from, to, _ := strings.Cut(pair, ":")
		if !slices.Contains(trial.Products, from) || !slices.Contains(trial.Products, to) {
			return nil, fmt.Errorf("-pairs %s: want two of %s", pair, strings.Join(trial.Products, ", "))
		}
		if trial.Server(from) != nil && trial.Server(to) != nil {
			pairs = append(pairs, [2]string{from, to})
		} else {
			fmt.Printf("%s to %s: left out, because a server is not installed\n", from, to)
		}
	}
	return pairs, nil
}

// launch starts nodes of a product.
func (o *copyOptions) launch(ctx context.Context, product string, nodes int) (*trial.System, error) {
	s, err := trial.Launch(ctx, trial.Server(product), redis.LaunchOptions{Nodes: nodes, Args: []string{"--repl-diskless-sync-delay", "0"}})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", product, err)
	}
	return s, nil
}
