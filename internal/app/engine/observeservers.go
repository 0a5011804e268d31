package engine

import (
	"context"

	"slotbench/results"
)

// observeReplication reads the lag of the replicas now and then.
func observeReplication(ctx context.Context, e *engine, m *measurement) (observer, error) {
	var end func() *results.Replication
	start := func() { end = e.target.WatchReplication(ctx, m.Before.Nodes) }
	stop := func() part {
		lag := end()
		return func(rec *results.Record) { rec.Replication = lag }
	}
	return observer{start: start, stop: stop}, nil
}

// observeMemory reads the servers' memory now and then, unless the run must send nothing but
// its load, or has no time axis of its own.
func observeMemory(ctx context.Context, e *engine, m *measurement) (observer, error) {
	if e.workload.Verbatim() || e.Participant != nil {
		return observer{}, nil
	}
	var end func() results.Memory
	start := func() { end = e.target.WatchMemory(ctx, m.Before.Nodes, m.intervals.addMemory) }
	stop := func() part {
		points := end()
		return func(rec *results.Record) { rec.Memory = points }
	}
	return observer{start: start, stop: stop}, nil
}
