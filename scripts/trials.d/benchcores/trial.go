// Package benchcores measures how the reference server, real servers and
// loadgen use more and more cores. Every figure comes from a run of loadgen.
package benchcores

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

const usage = `Measures GET and SET in a closed loop, with 1, 2, 4 … cores:

  server    throughput of one node of the reference server, and of redis-server,
            valkey-server and dragonfly if they are in PATH (also REDIS_SERVER,
            REDIS8_SERVER, VALKEY_SERVER, DRAGONFLY), each with a thread for each
            core. The node gets up to half of the CPUs, and loadgen the others.
  loadgen   throughput of loadgen's threads against responders that do no work.
  loops     the reference server's CPU time for a request, by its number of event
            loops. It shares all CPUs with loadgen, so two cores are enough.

  scripts/trials bench-cores
  scripts/trials bench-cores -only loops -pipeline 1
  taskset -c 0-31 scripts/trials bench-cores      on these CPUs only

CPUs are given out in the order of their numbers. If two numbers are threads of
one core, name one of each pair with taskset.

`

// options holds the flags, and what the parts have in common.
type options struct {
	rounds, connections, pipeline int
	length                        time.Duration

	cpus []int // that this program may use
}

var parts = map[string]func(context.Context, options) error{"server": benchServers, "loadgen": benchLoadgen, "loops": benchLoops}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o options
	only := flags.String("only", "server,loadgen,loops", "parts to measure, separated by commas")
	flags.IntVar(&o.rounds, "rounds", 3, "number of interleaved rounds; the medians are printed")
	flags.IntVar(&o.connections, "connections", 256, "number of connections")
	flags.IntVar(&o.pipeline, "pipeline", 16, "requests in flight on a connection")
	flags.DurationVar(&o.length, "for", 2*time.Second, "length of one measurement")
	return trial.New(usage, func(ctx context.Context) error {
		wanted := strings.Split(*only, ",")
		unknown := slices.ContainsFunc(wanted, func(part string) bool { return parts[part] == nil })
		if unknown || min(o.rounds, o.connections, o.pipeline) < 1 || o.length <= 0 {
			return trial.ErrUsage
		}
		return run(ctx, o, wanted)
	})
}

func run(ctx context.Context, o options, wanted []string) error {
	o.cpus = host.Actual().Affinity()
	if len(o.cpus) < 2 {
		return errors.New("needs Linux, to pin processes, and at least two CPUs")
	}
	fmt.Printf("%d CPUs, %d connections, pipeline %d; medians of %d rounds of %v\n", len(o.cpus), o.connections, o.pipeline, o.rounds, o.length)
	for _, part := range wanted {
		if err := parts[part](ctx, o); err != nil {
			return err
		}
	}
	return nil
}

// cpuList returns CPUs in the form that loadgen's flags take.
func cpuList(cpus []int) string { return strings.Join(lists.Map(cpus, strconv.Itoa), ",") }

// figure is the result of one measurement.
type figure struct {
	perSecond   float64
	cpuMicros   float64 // CPU time of the measured program for a request
	limitedElse bool    // the other side was the limit, so perSecond is a lower bound
}

// interleave makes each of n measurements once in every round, and returns their
// medians. Each round begins with another one.
func interleave(rounds, n int, measure func(i int) (figure, error)) ([]figure, error) {
	all := make([][]figure, n)
	for round := range rounds {
		for i := range n {
			which := (i + round) % n
			f, err := measure(which)
			if err != nil {
				return nil, err
			}
			all[which] = append(all[which], f)
		}
	}
	return lists.Map(all, func(fs []figure) figure {
		return figure{
			perSecond:   lists.Median(lists.Map(fs, func(f figure) float64 { return f.perSecond })),
			cpuMicros:   lists.Median(lists.Map(fs, func(f figure) float64 { return f.cpuMicros })),
			limitedElse: slices.ContainsFunc(fs, func(f figure) bool { return f.limitedElse }),
		}
	}), nil
}

// growth returns the throughput in thousands, and as a multiple of a first one.
func (f figure) growth(first figure) string {
	mark := ""
	if f.limitedElse {
		mark = "≥ "
	}
	return fmt.Sprintf("%s%.0f (%.1f×)", mark, f.perSecond/1000, f.perSecond/first.perSecond)
}
