package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/scripts/trials.d/trial"
	"slotbench/server/sim"
)

// leastNodes is the size of the smallest cluster that can lose a node.
const leastNodes = 3

type simulateOptions struct {
	seeds, first   uint64
	nodes, workers int
	control        string
	run            func(sim.Options) sim.Result // simulates the control plane
}

// totals holds the sums over all runs.
type totals struct {
	sim.Result       // its Violation comes from the lowest failing seed
	runs             int
	broken           uint64 // the lowest seed that broke an invariant
	began, printedAt time.Time
}

// errInvariant means that a cluster broke an invariant.
var errInvariant = errors.New("an invariant is broken")

// show runs one seed, and prints its transcript. It returns errInvariant if the
// run broke an invariant.
func (o *simulateOptions) show(ctx context.Context, seed uint64) error {
	result, ended := trial.Interruptible(ctx, func() sim.Result { return o.run(sim.Options{Seed: seed, Nodes: o.nodes, Record: true}) })
	if !ended {
		return ctx.Err()
	}
	fmt.Printf("seed %d: %s", seed, result.Transcript)
	if result.Violation != nil {
		return errInvariant
	}
	fmt.Println("all invariants hold")
	return nil
}

// runAll runs all seeds, but stops when one breaks an invariant. It then returns
// errInvariant.
func (o *simulateOptions) runAll(ctx context.Context) error {
	t := totals{began: time.Now(), printedAt: time.Now()}
	var mu sync.Mutex // guards t
	var begun atomic.Uint64
	_ = trial.Go(ctx, o.workers, func(running context.Context, _ int) error {
		for n := begun.Add(1); n <= o.seeds && running.Err() == nil; n = begun.Add(1) {
			seed := o.first + n - 1
			result, ended := trial.Interruptible(ctx, func() sim.Result { return o.run(sim.Options{Seed: seed, Nodes: o.nodes}) })
			if !ended {
				break
			}
			mu.Lock()
			t.add(seed, result)
			t.progress(o.seeds)
			mu.Unlock()
			if result.Violation != nil {
				return errInvariant // stops the other workers
			}
		}
		return nil
	}).Wait()
	t.print(o.control)
	if t.Violation == nil {
		return context.Cause(ctx)
	}
	fmt.Println()
	err := o.show(ctx, t.broken)
	again := fmt.Sprintf("scripts/trials simulate -control %s -seed %d", o.control, t.broken)
	if o.nodes != 0 {
		again += fmt.Sprintf(" -nodes %d", o.nodes)
	}
	fmt.Println("to see it again:", again)
	return err
}

func (t *totals) add(seed uint64, r sim.Result) {
	t.runs++
	t.Promotions += r.Promotions
	t.Votes += r.Votes
	t.Length += r.Length
	t.Messages += r.Messages
	t.Decisions += r.Decisions
	t.Elections += r.Elections
	t.Written += r.Written
	t.Lost += r.Lost
	t.Takeovers = append(t.Takeovers, r.Takeovers...)
	t.Successions = append(t.Successions, r.Successions...)
	t.Settled = append(t.Settled, r.Settled...)
	if r.Violation != nil && (t.Violation == nil || seed < t.broken) {
		t.broken, t.Violation = seed, r.Violation
	}
}

// progressEvery is the interval between progress lines.
const progressEvery = 10 * time.Second

func (t *totals) progress(seeds uint64) {
	if time.Since(t.printedAt) < progressEvery {
		return
	}
	t.printedAt = time.Now()
	fmt.Fprintf(os.Stderr, "%d of %d seeds in %v\n", t.runs, seeds, time.Since(t.began).Round(time.Second))
}

func (t *totals) print(control string) {
	fmt.Printf("%d seeds in %v: %v of virtual time, %d messages", t.runs, time.Since(t.began).Round(100*time.Millisecond), t.Length.Round(time.Second), t.Messages)
	switch {
	case control != "raft":
		fmt.Printf("\n%d replicas became primaries, by %d votes\n", t.Promotions, t.Votes)
	case t.Violation == nil:
		fmt.Printf(", %d elections\n%d replicas became primaries, %d decisions were reported as made, and none was lost\n", t.Elections, t.Promotions, t.Decisions)
	default:
		fmt.Println()
	}
	if t.Written > 0 {
		fmt.Printf("%d of %d acknowledged writes were lost (%.3f %%)\n", t.Lost, t.Written, 100*float64(t.Lost)/float64(t.Written))
	}
	printSpread("from a fault until all slots were served again", t.Takeovers)
	printSpread("from the loss of a leader until the others followed a new one and served", t.Successions)
	printSpread("from the last fault until all nodes agreed", t.Settled)
	if t.Violation == nil {
		fmt.Println("all invariants hold")
	} else {
		fmt.Printf("BROKEN by seed %d: %s\n", t.broken, cmp.Or(string(t.Violation.Invariant), t.Violation.Text))
	}
}

func printSpread(what string, d []time.Duration) {
	if len(d) == 0 {
		return
	}
	at := func(percent float64) time.Duration { return trial.Percentile(d, percent).Round(10 * time.Millisecond) }
	fmt.Printf("%s: median %v, 99 %% within %v, at most %v\n", what, at(50), at(99), at(100))
}
