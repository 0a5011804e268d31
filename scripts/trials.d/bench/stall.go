//go:build linux

package bench

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// The stall to measure: a server is suspended for one second in the middle of a
// ten-second open-loop run.
const (
	fullRate     = 5000.0
	quickRate    = 500.0 // which a busy machine sustains too, as the formula assumes
	stallSeconds = 10.0
	stallFor     = time.Second
	stallAfter   = 5 * time.Second // after loadgen's start; the run has no warm-up
)

// benchStall suspends the server for a second under an open-loop load. It
// compares the latency that loadgen reports with the calculated latency. Let S
// be the length of the stall in seconds. The run has N requests at the rate λ,
// and the server then works off its backlog at the rate C. The 99th percentile
// of the response time is S - 0.01·N·(1/λ - 1/C).
func benchStall(ctx context.Context, o benchOptions) error {
	s, err := o.start(ctx, o.servers[1])
	if err != nil {
		return err
	}
	defer s.stop()
	stallRate := fullRate
	if o.quick {
		stallRate = quickRate
	}
	runAt := func(rate float64) (results.Record, error) {
		return o.runLoadgen(ctx, clientPort{port: fmt.Sprint(s.Node.Port)}, "--workload", "uniform", "--keys", "10000", "--rate", fmt.Sprint(rate),
			"--duration", fmt.Sprintf("%.0fs", stallSeconds), "--connections", "50", "--pipeline", "1")
	}
	capacity, err := runAt(0)
	if err != nil {
		return err
	}
	fmt.Printf("A stall: %s stopped for %v in %.0f s of %.0f requests/s, 50 connections, pipeline 1; it serves %.0f/s at most\n",
		s.name, stallFor, stallSeconds, stallRate, capacity.Totals.OpsPerSec)
	for range o.rounds {
		stalls := make(chan time.Duration, 1)
		time.AfterFunc(stallAfter, func() { stalls <- s.stall() })
		run, err := runAt(stallRate)
		stopped := <-stalls
		if err != nil {
			return err
		}
		n := float64(run.Totals.Requests)
		theory := stopped.Seconds() - 0.01*n*(1/stallRate-1/capacity.Totals.OpsPerSec)
		measured := run.Totals.Response.P99 / 1e6
		fmt.Printf("  stopped %.1f ms: response p99 %.1f ms, by the formula %.1f ms (%+.2f %%); service p99 %.2f ms; %d errors\n",
			1e3*stopped.Seconds(), 1e3*measured, 1e3*theory, 100*(measured/theory-1), run.Totals.Service.P99/1e3, run.Totals.Errors)
		if err := trial.Roughly("p99 in seconds", measured, theory); err != nil {
			return err
		}
	}
	return nil
}

// stall suspends the server's process for about stallFor, and returns the exact
// length of the pause.
func (s *benchServer) stall() time.Duration {
	_ = syscall.Kill(s.PID(), syscall.SIGSTOP) // sent directly, because the process that guards the servers would delay the signal
	began := time.Now()
	time.Sleep(stallFor)
	_ = syscall.Kill(s.PID(), syscall.SIGCONT)
	return time.Since(began)
}
