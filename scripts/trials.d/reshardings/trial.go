// Package reshardings holds the trials that move slots on a real cluster of three nodes:
//
//   - reshardings compares the predictions of loadgen rehearse with real reshardings.
//   - movers races analyze balance against other movers.
//   - balance runs analyze balance under load, and kills it.
//   - bystander lets others move slots during a run, and checks what the run reports.
//
// They ask the servers themselves what has moved, and what is lost.
package reshardings

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const usage = `Fills a cluster of three nodes, and lets loadgen rehearse predict the way to four nodes
with a tenth of the memory. Then it adds a node, and reshards under load: with the command
that the rehearsal prints and, from the same keys, with redis-cli --cluster rebalance.

  scripts/trials reshardings                  two products and three keyspaces of 1 GB
  scripts/trials reshardings -products valkey -keyspaces mixed -megabytes 200 -cli=false

The keyspaces:

  strings      values of 20 to 300 bytes, a fifth of them with a TTL
  collections  hashes, sets, sorted sets and lists of 4 to 5,000 elements
  mixed        both, some heavy hash tags, and four big keys for each GB or part of it:
               a hash of 200 MB, a string of 100, a sorted set of 80 and a list of 50.
               Below 1 GB they shrink with the keyspace. No even cluster is possible
               unless one of them moves.

What is measured, and how close the prediction must be:

  bytes  MEMORY USAGE of all keys in the slots that changed owner      5 %
  time   from the start of the command to its end                      30 %
  pause  the longest wait of a probe that each node gets every 10 ms   a factor of 2
  key    the big key that SLOWLOG shows during that pause, if any      the same key

Pauses are not judged if the predicted and the true one are both below -noise. The exit
code is 1 if a prediction misses, or if a key or an acknowledged write is lost.

` + trial.ServerHelp

// options holds the flags.
type options struct {
	products  string
	keyspaces string
	megabytes int64
	seed      uint64
	rate      int
	cli       bool
	flags     string
	noise     time.Duration
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	trial.DefineCoarse(flags)
	flags.StringVar(&o.products, "products", "redis7,valkey", "servers to test, separated by commas; not the reference server")
	flags.StringVar(&o.keyspaces, "keyspaces", "strings,collections,mixed", "keyspaces to test, separated by commas")
	flags.Int64Var(&o.megabytes, "megabytes", 1000, "size of a keyspace in MB of used_memory")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the keyspaces")
	flags.IntVar(&o.rate, "rate", 1000, "requests per second of the load")
	flags.BoolVar(&o.cli, "cli", true, "reshard with redis-cli too")
	flags.StringVar(&o.flags, "flags", "", "more flags for loadgen rehearse, quoted as in a shell")
	flags.DurationVar(&o.noise, "noise", 50*time.Millisecond, "the longest pause that this machine may cause by itself")
	return trial.New(usage, o.run)
}

// run tries every keyspace on every product, and prints the table.
func (o *options) run(ctx context.Context) error {
	rounds, err := o.rounds()
	if err != nil {
		return err
	}
	var outcomes []outcome
	var failures []error
	for _, r := range rounds {
		result, err := r.try(ctx)
		if result != nil {
			outcomes = append(outcomes, *result)
			err = errors.Join(err, trial.Roughly("the prediction of bytes", result.predicted.bytes, float64(result.ours.bytes)))
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", r.name(), err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	misses := printTable(outcomes, o.noise)
	return errors.Join(append(failures, trial.Verdict(misses))...)
}

// rounds checks the flags, and returns a round for each product and keyspace.
func (o *options) rounds() (rounds []*round, err error) {
	if o.megabytes < 1 || o.rate < 1 {
		return nil, fmt.Errorf("-megabytes and -rate must be at least 1: %w", trial.ErrUsage)
	}
	for product := range strings.SplitSeq(o.products, ",") {
		if rehearsedOn[product] == "" {
			return nil, fmt.Errorf("-products %s: want redis7, redis8 or valkey: %w", product, trial.ErrUsage)
		}
		server := trial.Server(product)
		if server == nil {
			return nil, fmt.Errorf("%s is not installed: see scripts/trials reshardings -help", product)
		}
		for keyspace := range strings.SplitSeq(o.keyspaces, ",") {
			if keyspaces[keyspace] == nil {
				return nil, fmt.Errorf("-keyspaces %s: want strings, collections or mixed: %w", keyspace, trial.ErrUsage)
			}
			rounds = append(rounds, &round{options: o, product: product, server: server, keyspace: keyspace})
		}
	}
	return rounds, nil
}
