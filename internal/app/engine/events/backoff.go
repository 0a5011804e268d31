package events

import (
	"context"
	"time"

	"slotbench/internal/app/engine/events/account"
	"slotbench/internal/base/await"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
)

// A replica that has just stood for election cannot take over again until its back-off has ended.
// The cluster would wait by itself, but that time must not count as a part of the event.

// electing is a cluster that knows these back-offs. targets/redis describes the method.
type electing interface {
	ElectionWait(ctx context.Context, node int) (replica slot.Node, wait time.Duration)
}

// AwaitBackoffs waits until the elections of earlier runs can make no failover late.
func (t *Timeline) AwaitBackoffs(ctx context.Context, tell func(string)) error {
	cluster, knows := t.target.Cluster.(electing)
	for _, s := range t.steps {
		if !knows || s.Kind != timeline.Failover {
			continue
		}
		replica, wait := cluster.ElectionWait(ctx, s.NodeIndex)
		if at, _ := s.Due(t.Duration()); wait > at {
			tell(product.BackoffText(replica.Addr(), wait-at))
			if err := await.Pause(ctx, wait-at); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitBackoff delays a step that is due, if it is a failover to a replica in its back-off. It
// returns false if the load or ctx ends first.
func (r *Runner) awaitBackoff(ctx context.Context, start time.Time, s *step) bool {
	cluster, knows := r.target.Cluster.(electing)
	if !knows || s.Kind != timeline.Failover {
		return true
	}
	replica, wait := cluster.ElectionWait(ctx, r.nodes.Slots.PrimaryOf(r.numbers.actual(s.NodeIndex)))
	if wait == 0 {
		return true
	}
	s.Backoff = &account.Backoff{Replica: replica.Addr(), Wait: wait, Until: time.Since(start) + wait}
	r.setup.Tell(product.BackoffText(replica.Addr(), wait))
	r.Wait(ctx, wait)
	return r.GoesOn(ctx)
}
