// Package cache holds the hit ratios that analyze cache computes against those of
// real servers under maxmemory.
package cache

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"slotbench/internal/app/analyze/cache"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

const usage = `Runs the same application on two servers for each case. It writes a key again after a
miss. One server is recorded with MONITOR; the other has a small maxmemory. From the log
of the first, analyze cache must predict the hit ratio of the second within 2 points.
All cases run at once, and slowly, because the LRU clock of Redis ticks in seconds.

  scripts/trials cache                                       twelve cases, five minutes
  scripts/trials cache -trace cloudPhysicsIO.oracleGeneral   two more, from a published trace
  scripts/trials cache -libraries                            eight cases with real libraries
  scripts/trials cache -speed                                100 million requests: time and memory

With -libraries, the applications use Django's cache, dogpile.cache, Symfony's tag cache,
RQ and BullMQ. Three in four predictions must be within 3 points, and the others must
begin with a warning. PYTHON, PHP and NODE name the interpreters. On Debian:

  apt-get install python3-django-redis python3-dogpile.cache python3-rq \
    php-cli php-redis php-symfony-cache
  npm install --prefix DIR bullmq ioredis
  PYTHON=/usr/bin/python3 NODE_PATH=DIR/node_modules scripts/trials cache -libraries

` + trial.ServerHelp + "\n"

// tolerance is how far a prediction may be from the measured hit ratio.
const tolerance = 0.02

type options struct {
	trace    string
	duration time.Duration
	rate     int
	seed     uint64
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	flags.StringVar(&o.trace, "trace", "", "a trace in the format oracleGeneral, not compressed")
	flags.DurationVar(&o.duration, "duration", 4*time.Minute, "length of each log")
	flags.IntVar(&o.rate, "rate", 500, "requests a second in each case")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the requests")
	libraries := flags.Bool("libraries", false, "instead of the cases, run applications that use real libraries")
	speed := flags.Bool("speed", false, "instead of the cases, measure the time and the memory for a long trace")
	trial.DefineCoarse(flags)
	return trial.New(usage, func(ctx context.Context) error {
		if o.rate < batchesPerSecond || o.duration < 10*time.Second {
			return trial.ErrUsage
		}
		if *speed {
			return measureSpeed(ctx, o)
		}
		if *libraries {
			return runLibraries(ctx, o, trial.Folder())
		}
		return runCases(ctx, o)
	})
}

func runCases(ctx context.Context, o options) error {
	all := cases(o)
	results := make([]*measurement, len(all))
	failures := make([]error, len(all))
	var running sync.WaitGroup
	for i := range all {
		running.Go(func() {
			results[i], failures[i] = measure(ctx, o, &all[i], filepath.Join(trial.Folder(), fmt.Sprint("case-", i+1)))
		})
	}
	running.Wait()
	table := trial.NewTable("\tserver\tpolicy\ttraffic\tinput\tmaxmemory\tkeys live\tmeasured\tpredicted\tpoints")
	defer table.Print()
	var sumPredicted, sumMeasured float64
	for i, c := range all {
		m, predicted, measured := results[i], 0.0, 0.0
		if failures[i] == nil {
			predicted, measured, failures[i] = predict(ctx, o, &c, m)
		}
		if failures[i] == nil {
			table.Cells(strconv.Itoa(i+1), c.product, c.policy, c.name, c.input, human.Bytes(m.maxmemory), fmt.Sprintf("%.0f s", m.lifeSeconds),
				human.Percent(measured), human.Percent(predicted), fmt.Sprintf("%+.1f", 100*(predicted-measured)))
			sumPredicted += predicted
			sumMeasured += measured
			if math.Abs(predicted-measured) > tolerance {
				failures[i] = trial.Verdict(errors.New("the prediction is off by more than 2 points"))
			}
		}
		if failures[i] != nil {
			failures[i] = fmt.Errorf("case %d: %w", i+1, failures[i])
		}
	}
	// A short log misleads in single cases. Cases without a figure count in neither sum.
	return errors.Join(append(failures, trial.Roughly("the sum of the hit ratios", sumPredicted, sumMeasured))...)
}

// predict runs analyze, and returns its hit ratio with the server's for the same reads.
func predict(ctx context.Context, o options, c *testCase, m *measurement) (predicted, measured float64, err error) {
	var r cache.Report
	err = analyzeInto(ctx, o, &r, append(m.files,
		"--policy", c.policy, "--server", m.server, "--maxmemory", fmt.Sprint(m.maxmemory), "--empty-server", fmt.Sprint(m.emptyBytes)))
	if err != nil {
		return 0, 0, err
	}
	counted := int(r.Traffic.CountedReads)
	if counted > len(m.hits) {
		return 0, 0, fmt.Errorf("analyze counts %d reads of %d", counted, len(m.hits))
	}
	measured = float64(countHits(m.hits[len(m.hits)-counted:])) / float64(counted)
	if len(r.Answers) != 1 || r.Answers[0].Hits == nil {
		return 0, 0, trial.Verdict(fmt.Errorf("analyze gives no figure, and the server %s", human.Percent(measured)))
	}
	return *r.Answers[0].Hits, measured, nil
}

// analyzeInto runs analyze cache, and leaves its command line next to the first input.
func analyzeInto(ctx context.Context, o options, r *cache.Report, args []string) error {
	line := append([]string{trial.Program("analyze"), "cache", "--format", "json"}, args...)
	if err := os.WriteFile(args[0]+".command", fmt.Appendln(nil, strings.Join(line, " ")), 0o644); err != nil {
		return err
	}
	_, err := trial.RunJSON(ctx, r, line...)
	return err
}
