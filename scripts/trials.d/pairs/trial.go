// Package pairs runs the features of the reference server two at a time, since
// its faults lie where two of them meet.
package pairs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const usage = `Draws pairs of features, and runs each pair on new servers with 1 and with 8 event loops,
while further clients increment counters. It checks that

  every confirmed write is there, once, unless it has expired or was evicted,
  no client stays blocked while its data is there,
  no request stalls, or gets an error that the pair does not explain,
  in a round of 10 minutes or more, resident memory grows by at most 10 % after the
  first 40 % of the time, unless the pair restarts servers or has a replica.

  scripts/trials pairs                              for 20 minutes
  scripts/trials pairs -for 0                       every pair once
  scripts/trials pairs -features scripts,slot-moves -loops 8 -seed 7 -for 1m
  scripts/trials pairs -features types,slot-moves -loops 8 -for 0 -round 30m
                                                    before a release
  PROGRAMS=/old/bin scripts/trials pairs            another build of the server
  scripts/trials pairs -rate 500                    next to other work

Each round prints a line. The exit code is 1 if there was a fault. The features:

`

// options holds the flags.
type options struct {
	server []string // command line
	seed   uint64
	total  time.Duration
	round  time.Duration
	stall  time.Duration
	rate   int
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	names := flags.String("features", "", "features from which pairs are drawn, separated by commas (default: all)")
	loops := flags.String("loops", "1,8", "numbers of event loops, separated by commas")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the order of the pairs, the requests and the faults; their timing differs between runs")
	flags.DurationVar(&o.total, "for", 20*time.Minute, "duration of the trial; 0: every pair once")
	flags.DurationVar(&o.round, "round", 3*time.Second, "duration of the load in each round")
	flags.DurationVar(&o.stall, "stall", 30*time.Second, "time after which a request counts as stalled")
	flags.IntVar(&o.rate, "rate", 2000, "most operations per second, of all clients together")
	return trial.New(usage+describeFeatures(), func(ctx context.Context) error {
		draws, err := allDraws(*names, *loops)
		if err == nil && o.rate < 1 {
			err = errors.New("-rate must be 1 or more")
		}
		if err != nil {
			return fmt.Errorf("%w: %w", err, trial.ErrUsage)
		}
		o.server = trial.Server(trial.Reference)
		return try(ctx, o, draws, os.Stdout)
	})
}

// draw says what a round runs.
type draw struct {
	pair  [2]*feature
	loops int
}

func (d draw) names() string { return d.pair[0].name + "," + d.pair[1].name }

// has reports whether one of the named features is in the pair.
func (d draw) has(names ...string) bool {
	return slices.Contains(names, d.pair[0].name) || slices.Contains(names, d.pair[1].name)
}

// allDraws returns every pair of the named features with every number of loops.
func allDraws(names, loops string) (draws []draw, err error) {
	chosen, err := findFeatures(names)
	if err != nil {
		return nil, err
	}
	for word := range strings.SplitSeq(loops, ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n < 1 {
			return nil, fmt.Errorf("-loops: %q is no positive number", word)
		}
		for i, first := range chosen {
			for _, second := range chosen[i+1:] {
				draws = append(draws, draw{[2]*feature{first, second}, n})
			}
		}
	}
	if len(draws) == 0 {
		return nil, errors.New("-features must name two features or more")
	}
	return draws, nil
}

// try runs rounds until the time is over. No draw is repeated before all have run.
func try(ctx context.Context, o options, draws []draw, out io.Writer) error {
	random := rand.New(rand.NewPCG(o.seed, 0))
	began := time.Now()
	rounds, faults := 0, 0
	for ; time.Since(began) < o.total || (o.total == 0 && rounds < len(draws)); rounds++ {
		if rounds%len(draws) == 0 {
			random.Shuffle(len(draws), func(i, j int) { draws[i], draws[j] = draws[j], draws[i] })
		}
		d := draws[rounds%len(draws)]
		r := &round{options: o, draw: d}
		r.seed += uint64(rounds) // so that a trial with this seed begins with the same requests
		err := r.run(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		verdict := "ok"
		if err != nil {
			verdict = "FAULT"
			faults++
		}
		fmt.Fprintf(out, "%-5s -features %-23s -loops %d -seed %-4d %6d replies, %3d events\n",
			verdict, d.names(), d.loops, r.seed, r.replies.Load(), r.events.Load())
		if err != nil {
			fmt.Fprintf(out, "      %s\n", strings.ReplaceAll(err.Error(), "\n", "\n      "))
		}
	}
	if faults > 0 {
		return fmt.Errorf("%d of %d rounds had a fault", faults, rounds)
	}
	fmt.Fprintf(out, "No fault in %d rounds.\n", rounds)
	return nil
}
