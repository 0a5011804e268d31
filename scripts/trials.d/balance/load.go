package balance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

// The size of the load.
const (
	balanceWorkers = 16
	smallKeys      = 20_000
	reads          = 2 // reads per write
)

// balanceLoad reads and writes small keys of all slots at a fixed rate.
type balanceLoad struct {
	*trial.Workers
	client *redis.ClusterClient
	every  time.Duration // the interval between two requests of a worker
	keys   []trial.VersionedKey

	phase  atomic.Int64 // 0 during a pause, 1 while the balancer works
	failed atomic.Int64
	took   [2][balanceWorkers][]time.Duration // the latency of each request, by phase and worker
}

func beginBalanceLoad(ctx context.Context, client *redis.ClusterClient, rate int) *balanceLoad {
	l := &balanceLoad{client: client, every: balanceWorkers * time.Second / time.Duration(rate), keys: trial.VersionedKeys("small:", smallKeys)}
	l.Workers = trial.Go(ctx, balanceWorkers, l.work)
	return l
}

// work sends requests at their due times. A request that is sent late, because
// the previous request was slow, is still measured from its due time.
func (l *balanceLoad) work(ctx context.Context, worker int) error {
	due := time.Now().Add(l.every * time.Duration(worker) / balanceWorkers)
	for turn := 0; ctx.Err() == nil && await.Pause(ctx, time.Until(due)) == nil; turn++ {
		took := &l.took[l.phase.Load()][worker]
		k := &l.keys[(turn*7919%(smallKeys/balanceWorkers))*balanceWorkers+worker]
		var err error
		if turn%(reads+1) == 0 {
			err = k.Write(func(version string) error {
				return l.client.Set(ctx, k.Name, strings.Repeat("x", 100)+version, 0).Err()
			})
		} else {
			err = l.client.Exists(ctx, k.Name).Err()
		}
		if err != nil && ctx.Err() == nil {
			l.failed.Add(1)
		}
		*took = append(*took, time.Since(due))
		due = due.Add(l.every)
	}
	return nil
}

// p99 returns the 99th percentile of a phase's latencies. Call it after the
// load has ended.
func (l *balanceLoad) p99(phase int) time.Duration {
	return trial.Percentile(slices.Concat(l.took[phase][:]...), 99)
}

// check reads the large values and the keys of the load, and returns an error
// if a write is missing.
func (l *balanceLoad) check(ctx context.Context, values map[string]string) error {
	var missing []string
	for key, want := range values {
		if got, err := l.client.Get(ctx, key).Result(); err != nil || got != want {
			missing = append(missing, key)
		}
	}
	written := slices.DeleteFunc(l.keys, func(k trial.VersionedKey) bool { return k.Acknowledged == 0 })
	for _, k := range written {
		if got, err := l.client.Get(ctx, k.Name).Result(); err != nil || k.Check(strings.TrimLeft(got, "x")) != nil {
			missing = append(missing, k.Name)
		}
	}
	fmt.Printf("%d keys: %d lost or stale; %d requests failed\n", len(values)+len(written), len(missing), l.failed.Load())
	if len(missing) > 0 {
		return fmt.Errorf("keys are lost or stale: %s …", strings.Join(missing[:min(len(missing), trial.ShownKeys)], ", "))
	}
	return nil
}
