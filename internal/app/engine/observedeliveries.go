package engine

import (
	"context"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/results"
)

// observeDeliveries records which messages the workload's receivers get.
func observeDeliveries(ctx context.Context, e *engine, _ *measurement) (observer, error) {
	if e.receivers == nil {
		return observer{}, nil
	}
	fill := func(rec *results.Record) {
		ctx, cancel := cleanup.Within(ctx, await.Limit(ctx, targetstate.StatsTimeout))
		defer cancel()
		deliveries, notices := e.receivers.Deliveries(ctx, rec.Totals.RateSeconds())
		rec.Deliveries = append(rec.Deliveries, deliveries...)
		rec.Notify(notices...)
		if e.coordinator != nil && len(deliveries) > 0 {
			rec.Notify(deliveryClockOffset.Newf("agents sent the messages, and this machine received them: delivery latencies may be off by %.0f µs, "+
				"the error of the agents' clocks", e.coordinator.ClockErrorMicros()))
		}
	}
	stop := func() part {
		e.receivers.Await(ctx)
		return fill
	}
	return observer{stop: stop}, nil
}
