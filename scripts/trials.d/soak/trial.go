// Package soak runs a cluster of the reference server under a mixed load for a
// long time, while slots migrate. It compares every reply with a model, and
// watches the memory of the nodes.
package soak

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/reference"
)

const soakUsage = `Runs a reference cluster under a mixed load of all types while slots migrate,
checks every reply against a model, and watches memory.

  scripts/trials soak                   30 minutes
  scripts/trials soak -for 2m -seed 7

It fails if a reply is wrong. A trial of 10 minutes or more also fails if the resident
memory of the nodes at the end is 10 % larger than after 40 % of the trial.

`

// The limits of a soak.
const (
	slotsAtOnce   = 64 // the number of slots in one migration
	restBetween   = 2 * time.Second
	flatShare     = 1.10             // factor by which resident memory may grow after growingTenths
	growingTenths = 4                // collections may still grow during this many tenths of the trial
	flatFrom      = 10 * time.Minute // shorter trials skip the memory check, because the servers' heaps are still growing
	maxReported   = 20               // the largest number of wrong replies to print
)

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var (
		length  = flags.Duration("for", 30*time.Minute, "length of the trial")
		seed    = flags.Uint64("seed", 1, "seed for the commands")
		workers = flags.Int("workers", 16, "number of clients")
		nodes   = flags.Int("nodes", 3, "number of nodes")
	)
	return trial.New(soakUsage, func(ctx context.Context) error {
		if *workers < 1 || *nodes < 2 {
			return trial.ErrUsage
		}
		return soak(ctx, *length, *seed, *workers, *nodes)
	})
}

// soak runs the cluster, its clients and the migrations.
func soak(ctx context.Context, length time.Duration, seed uint64, workers, size int) error {
	cluster, err := reference.Launch(ctx, reference.Options{Command: []string{trial.Program("server")}, Nodes: size})
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close(context.WithoutCancel(ctx)) }()
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: cluster.Access().Addrs, MaxRedirects: 16, ReadTimeout: 30 * time.Second})
	defer client.Close()
	fmt.Printf("soak: %v, seed %d, %d workers, %d nodes, %d slots moving at once\n", length, seed, workers, size, slotsAtOnce)

	ended, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	w := &soakResults{cluster: cluster}
	var running sync.WaitGroup
	for i := range workers {
		running.Go(func() { newWorker(client, i, seed, w).run(ended, ctx) })
	}
	running.Go(func() { w.failed = w.migrate(ended, ctx) })
	w.memory(ended, length)
	running.Wait()
	return w.verdict(ctx, length)
}

// soakResults collects the results of the workers, the migrations and the
// memory measurements.
type soakResults struct {
	cluster targets.Cluster

	commands, wrong, migrations atomic.Int64

	failed      error // the error of a failed migration
	early, late int64 // resident bytes after growingTenths and at the end; set only by the memory method
}

// reportWrong counts a wrong reply. Only the first maxReported are printed.
func (w *soakResults) reportWrong(format string, args ...any) {
	if w.wrong.Add(1) <= maxReported {
		fmt.Printf("WRONG: "+format+"\n", args...)
	}
}

// migrate moves random slots between the nodes until ended.Done is closed. A
// migration that has begun is completed.
func (w *soakResults) migrate(ended, ctx context.Context) error {
	rnd := rand.New(rand.NewPCG(11, 12))
	for ended.Err() == nil {
		t, err := w.cluster.Topology(ctx)
		if err != nil {
			return err
		}
		n := len(t.Nodes)
		var moves []targets.Move
		for range slotsAtOnce {
			s := slot.Slot(rnd.IntN(int(t.Count())))
			if from := t.Owner(s); from >= 0 {
				moves = append(moves, targets.Move{Slot: s, From: from, To: (from + 1 + rnd.IntN(n-1)) % n})
			}
		}
		moved, err := w.cluster.Migrate(ctx, distinct(moves), targets.Migration{})
		w.migrations.Add(int64(len(moved)))
		if err != nil {
			return err
		}
		_ = await.Pause(ended, restBetween)
	}
	return nil
}

// memory prints the progress ten times in all, and records the resident memory
// of the nodes.
func (w *soakResults) memory(ended context.Context, length time.Duration) {
	began := time.Now()
	for tenth := 1; await.Pause(ended, length*time.Duration(tenth)/10-time.Since(began)) == nil; tenth++ {
		stats, err := w.cluster.Stats(context.WithoutCancel(ended))
		if err != nil {
			w.reportWrong("no statistics: %v", err)
			continue
		}
		rss := lists.SumOf(stats, func(s targets.NodeStats) int64 { return s.RSSBytes })
		keys := lists.SumOf(stats, func(s targets.NodeStats) int64 { return s.Keys })
		if tenth <= growingTenths {
			w.early = rss
		}
		w.late = rss
		fmt.Printf("%8v  %10d commands  %6d slots moved  %8d keys  %5d MB resident  %d wrong\n",
			time.Since(began).Round(time.Second), w.commands.Load(), w.migrations.Load(), keys, rss>>20, w.wrong.Load())
	}
}

// verdict returns an error if replies were wrong, a migration failed or the
// memory has grown.
func (w *soakResults) verdict(ctx context.Context, length time.Duration) error {
	err := w.failed
	if w.wrong.Load() > 0 {
		err = errors.Join(err, fmt.Errorf("%d of %d replies were wrong", w.wrong.Load(), w.commands.Load()))
	}
	if length >= flatFrom && w.early > 0 && float64(w.late) > flatShare*float64(w.early) {
		err = errors.Join(err, fmt.Errorf("memory is not flat: %d MB after 40 %% of the trial, %d MB at the end", w.early>>20, w.late>>20))
	}
	if err == nil && ctx.Err() == nil {
		fmt.Printf("all %d replies are right, %d slots moved, and memory changed by a factor of %.2f after the first 40 %% of the trial\n",
			w.commands.Load(), w.migrations.Load(), float64(w.late)/float64(max(w.early, 1)))
	}
	return errors.Join(err, ctx.Err())
}
