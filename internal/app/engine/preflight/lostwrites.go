package preflight

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/app/lostwrites"
	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
)

// An application can use a cluster that holds none of its keys at one moment: it has just started
// along with the run, or its keys are the short-lived ones of queues and locks. So a run counts
// the keys for a second before it takes a cluster for its own.
const (
	keyCounts     = 20
	keyCountPause = 50 * time.Millisecond
)

// checkLostWrites refuses migrations that can lose the writes of other clients.
func (s *Statement) checkLostWrites(ctx context.Context) {
	r := s.run
	if len(s.Exposure.Losses()) == 0 || r.AllowLostWrites {
		return
	}
	check := func() error {
		return lostwrites.Check(ctx, r.Target.Cluster.Access(), r.Target.Topology, s.pace(false))
	}
	var refusal error
	if s.Shared && !s.ofBenchmarks {
		refusal = check()
	}
	keys := targetstate.TotalKeys(r.Target.Before)
	for i := 0; i < keyCounts && refusal == nil && await.Pause(ctx, keyCountPause) == nil; i++ {
		stats, err := r.Target.Cluster.Stats(ctx)
		now := targetstate.TotalKeys(stats)
		if err != nil || now > keys {
			refusal = check()
		}
		keys = now
	}
	if refusal != nil {
		s.need(AllowLostWrites, refusal.Error(), lostwrites.Remedy)
	}
}

// RefusesLosses reports whether one of Needs says that the migrations can lose writes.
func (s *Statement) RefusesLosses() bool {
	return slices.ContainsFunc(s.Needs, func(n Need) bool { return n.Flag == AllowLostWrites })
}

// LossWarnings returns the warning for migrations that can lose writes and yet need no consent:
// no key shows an application now, but one may begin to write during the run.
func (s *Statement) LossWarnings() notice.List {
	if s.run.AllowLostWrites || s.RefusesLosses() {
		return nil
	}
	return s.Exposure.Losses()
}
