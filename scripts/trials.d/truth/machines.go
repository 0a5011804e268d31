package truth

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/host/hosttest"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

const (
	allMachines      = "2,16,64,192"
	machineTolerance = 0.1
	// ampleClients never make a request of the model wait.
	ampleClients = 10_000
)

// checkMachines lets loadgen choose its threads and connections as on each machine of a list.
// The truth does not depend on the machine.
func (b bench) checkMachines(ctx context.Context, list string, seed uint64) (failed error) {
	names := strings.Split(list, ",")
	if slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(hosttest.Names, name) }) {
		return fmt.Errorf("-machines %q: want some of %v: %w", list, hosttest.Names, trial.ErrUsage)
	}
	for _, name := range names {
		var err error
		if b.machine, err = hosttest.Env(b.dir, name); err != nil {
			return err
		}
		random := rand.New(rand.NewPCG(seed, uint64(slices.Index(hosttest.Names, name))))
		planted := behaviour{delay: distance, limit: float64(600 + random.IntN(600))}
		fmt.Printf("machine %s: %v\n", name, planted)
		err = errors.Join(b.checkLatency(ctx, planted, random), b.checkCapacity(ctx, planted, random), b.checkPeak(ctx))
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("machine %s: %w", name, err))
		}
	}
	return failed
}

// checkLatency makes the default run, and one at a rate that keeps half of the default
// connections busy.
func (b bench) checkLatency(ctx context.Context, planted behaviour, random *rand.Rand) (failed error) {
	for _, args := range [][]string{nil, {"--rate", fmt.Sprintf("%.0f", 25/planted.delay.Seconds())}} {
		var rec results.Record
		if err := b.askBehind(ctx, planted, &rec, "run", args...); err != nil {
			return err
		}
		truth := simulate(planted, load{ampleClients, rec.Config.RatePerSec, true}, longRun, random)
		at := fmt.Sprintf(" at %.0f/s, in ms", rec.Config.RatePerSec)
		failed = errors.Join(failed,
			near("  p50"+at, rec.Totals.Response.P50/1e3, 1e3*truth[p50], machineTolerance),
			near("  p99"+at, rec.Totals.Response.P99/1e3, 1e3*truth[p99], machineTolerance))
	}
	return failed
}

func (b bench) checkCapacity(ctx context.Context, planted behaviour, random *rand.Rand) error {
	objective := planted.delay * 3 / 2
	var found results.Capacity
	err := b.askBehind(ctx, planted, &found, "capacity", "--slo", "p99<"+objective.String(), "--searches", "1", "--curve", "0")
	if err != nil {
		return err
	}
	return near("  capacity", found.Idle.PerSec, highestRate(planted, ampleClients, objective, random), machineTolerance)
}

// checkPeak plants a limit that is four times what the default connections carry.
func (b bench) checkPeak(ctx context.Context) error {
	planted := behaviour{delay: 20 * time.Millisecond, limit: 10_000}
	var rec results.Record
	if err := b.askBehind(ctx, planted, &rec, "run", "--duration", "1s", "--warmup", "0s"); err != nil {
		return err
	}
	if rec.Probe == nil {
		return errors.New("the default run has no peak throughput")
	}
	what := fmt.Sprintf("  peak behind %v, with %d connections", planted.delay, rec.Config.Connections)
	return near(what, rec.Probe.OpsPerSec, planted.limit, machineTolerance)
}
