package harm

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial/ledger"
)

const (
	counterPrefix = "counter:"
	counterCount  = 300
)

func counterName(i int) string { return counterPrefix + strconv.Itoa(i) }

// count writes the counters in turn until ctx ends. It reads none, since some
// faults may lose writes.
func (r *round) count(ctx context.Context, _ int) error {
	const pause = time.Millisecond // leaves CPU time for the cluster
	client := resp.NewCluster(r.cluster.Addrs)
	defer client.Close()
	for i := 0; await.Pause(ctx, pause) == nil; i++ {
		r.writing.Lock()
		_ = r.counters[i%counterCount].Set(ctx, client) // a write may fail while a node is down
		r.writing.Unlock()
	}
	return nil
}

// checkCounters returns an error if a side lacks a write up to the mark.
func (r *round) checkCounters(ctx context.Context, s *side, least ledger.Mark) error {
	if err := r.counters.Check(ctx, s.Addrs, least); err != nil {
		return fmt.Errorf("in the %s, %w", s.name, err)
	}
	return nil
}
