// Package noise counts how many runs are VALID, also while other processes use
// the CPUs.
package noise

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/await"
	"slotbench/internal/base/host"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

const noiseUsage = `Repeats loadgen's default run, and prints the verdict of each, and p99 and p99.9 of all
requests and of the undisturbed time. It fails if the share of VALID runs is below -valid.

  scripts/trials noise                        on a quiet machine, 9 of 10 should be VALID
  scripts/trials noise -neighbours 0.08 -valid 0.8    beside processes of real-time
                                              priority that take 8 % of each CPU (as root)
  scripts/trials noise -neighbours 0.08 -stall 300ms  also pauses a server, which both values of
                                              p99.9 must show
  scripts/trials noise -- --rate 200          passes flags to loadgen
  scripts/trials noise -above ...             the run itself has real-time priority, so that
                                              ordinary processes do not count (as root)
  scripts/trials noise -cost 2000,5000        instead measures what the wakers cost p50 and p99
                                              at these rates, in -runs pairs of runs;
                                              with -of diagnosis, what the diagnosis costs
  scripts/trials noise -nightly -runs 20      instead runs the nightly job of docs/reference/trends.md next
                                              to a busy process: -runs times unchanged, and half as
                                              often with 30 % more CPU time (needs valkey-server and
                                              cc; half a minute a job)

`

// The real-time priorities of a run with -above, and of the neighbours: the
// processes that take CPU time from the run.
const (
	abovePriority     = 1
	neighbourPriority = 50
)

// longStall is a stall beside which the delays of a busy machine are small.
const longStall = time.Second

// noiseTrial holds the flags.
type noiseTrial struct {
	args       []string // for loadgen
	runs       int
	valid      float64
	neighbours float64
	burst      time.Duration
	stall      time.Duration
	above      bool
	cost, of   string
	nightly    bool
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var n noiseTrial
	beNeighbour := flags.Bool("be-neighbour", false, "only use CPU time, as -neighbours and -burst specify")
	flags.IntVar(&n.runs, "runs", 10, "number of runs")
	flags.Float64Var(&n.valid, "valid", 0.9, "smallest permitted share of VALID runs, or of unchanged jobs that pass")
	flags.Float64Var(&n.neighbours, "neighbours", 0, "share of each CPU that neighbours take in bursts")
	flags.DurationVar(&n.burst, "burst", 3*time.Millisecond, "mean length of a burst")
	flags.DurationVar(&n.stall, "stall", 0, "stop a server for this time in each run")
	flags.BoolVar(&n.above, "above", false, "give the run real-time priority")
	flags.StringVar(&n.cost, "cost", "", "compare runs with and without wakers at these `rates`, separated by commas")
	flags.StringVar(&n.of, "of", "wakers", "the `part` of a run whose cost -cost measures: wakers or diagnosis")
	flags.BoolVar(&n.nightly, "nightly", false, "count how often the documented nightly job passes")
	trial.DefineCoarse(flags)
	return trial.WithArgs(noiseUsage, func(ctx context.Context, args []string) error {
		n.args = args
		switch {
		case n.runs < 1 || n.neighbours < 0 || n.neighbours >= 1 || n.burst <= 0:
			return trial.ErrUsage
		case *beNeighbour:
			return n.takeTime(ctx)
		}
		return n.run(ctx)
	})
}

// takeTime burns CPU time in bursts of random length, at random intervals.
func (n *noiseTrial) takeTime(ctx context.Context) error {
	if n.neighbours == 0 {
		return trial.ErrUsage
	}
	pause := float64(n.burst) * (1 - n.neighbours) / n.neighbours
	for ctx.Err() == nil {
		time.Sleep(time.Duration(rand.ExpFloat64() * pause))
		for end := time.Now().Add(time.Duration(rand.ExpFloat64() * float64(n.burst))); time.Now().Before(end); {
		}
	}
	return nil
}

// run starts the neighbours, performs the runs, and prints their verdicts.
func (n *noiseTrial) run(ctx context.Context) error {
	dir := trial.Folder()
	if n.nightly {
		return tryNightlyJob(ctx, trial.Program("loadgen"), dir, n.runs, n.valid)
	}
	if n.cost != "" {
		return printCost(ctx, trial.Program("loadgen"), dir, n.of, strings.Split(n.cost, ","), n.runs)
	}
	if n.neighbours > 0 {
		for cpu := range runtime.NumCPU() {
			neighbour, err := trial.Start(ctx, "chrt", "-f", strconv.Itoa(neighbourPriority), "taskset", "-c", strconv.Itoa(cpu),
				trial.Self(), "noise", "-be-neighbour", "-neighbours", fmt.Sprint(n.neighbours), "-burst", n.burst.String())
			if err != nil {
				return err
			}
			defer neighbour.Kill()
		}
	}
	valid := 0
	var faults []error
	table := trial.LiveTable("verdict      \tp99    \tp99.9  \tundisturbed: share, p99, p99.9, loadgen's lag")
	for i := range n.runs {
		rec, err := n.measure(ctx, filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			return err
		}
		all, calm := rec.Totals.Response, cmp.Or(rec.Undisturbed, &results.Undisturbed{})
		table.Row("%s\t%s\t%s\t%.0f %%, %s, %s, %s", rec.Verdict.Status, human.Micros(all.P99), human.Micros(all.P999),
			100*calm.Share, human.Micros(calm.Response.P99), human.Micros(calm.Response.P999), human.Micros(calm.Lag.P99))
		for _, reason := range rec.Verdict.Reasons {
			fmt.Println("  " + reason)
		}
		if rec.Verdict.Status == results.Valid {
			valid++
		}
		if least := float64(n.stall.Microseconds()) / 2; min(all.P999, calm.Response.P999) < least {
			faults = append(faults, trial.Verdict(fmt.Errorf("run %d hides the stall of %s", i+1, n.stall)))
		}
		if n.stall >= longStall {
			faults = append(faults, trial.Roughly("the longest latency in seconds", all.Max/1e6, n.stall.Seconds()))
		}
	}
	fmt.Printf("%d of %d runs are VALID\n", valid, n.runs)
	if float64(valid) < n.valid*float64(n.runs) {
		faults = append(faults, fmt.Errorf("too few runs are VALID, want %.0f %%", 100*n.valid))
	}
	return errors.Join(faults...)
}

// measure performs one run. With -stall, it suspends a server for part of the run.
func (n *noiseTrial) measure(ctx context.Context, out string) (*results.Record, error) {
	command := append([]string{trial.Program("loadgen"), "--out", out}, n.args...)
	if n.above {
		command = append([]string{"chrt", "-r", strconv.Itoa(abovePriority)}, command...)
	}
	run, err := trial.Start(ctx, command[0], command[1:]...)
	if err != nil {
		return nil, err
	}
	defer run.Kill()
	if n.stall > 0 {
		if err := n.stop(ctx, run); err != nil {
			return nil, err
		}
	}
	if code := run.Code(); code != 0 {
		return nil, errors.New(run.String())
	}
	return results.ReadRun(filepath.Join(out, "run.json"))
}

// stop suspends one of the run's servers for n.stall in the middle of the
// measurement.
func (n *noiseTrial) stop(ctx context.Context, run *trial.Command) error {
	const middle = 2 * time.Second
	if err := run.AwaitPrinted(ctx, time.Minute, progress.Measuring); err != nil {
		return err
	}
	if err := await.Pause(ctx, middle); err != nil {
		return err
	}
	servers := serversOf(run.PID())
	if len(servers) == 0 {
		return fmt.Errorf("no server found among the descendants of process %d", run.PID())
	}
	if err := syscall.Kill(servers[0], syscall.SIGSTOP); err != nil {
		return err
	}
	defer func() { _ = syscall.Kill(servers[0], syscall.SIGCONT) }()
	return await.Pause(ctx, n.stall)
}

// serversOf returns the descendants of a process that were started with --port.
func serversOf(pid int) (found []int) {
	for _, child := range host.Local().Descendants(pid) {
		if strings.Contains(strings.Join(host.Local().Title(child), " "), "--port") {
			found = append(found, child)
		}
	}
	return found
}
