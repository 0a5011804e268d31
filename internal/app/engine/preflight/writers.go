package preflight

import (
	"context"
	"errors"
	"slices"

	"slotbench/internal/app/engine/writers"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
)

// findWriters looks for other clients whose writes a failover by Sentinel would lose.
func (s *Statement) findWriters(ctx context.Context) {
	r := s.run
	if !r.Target.WatchesWriters {
		return
	}
	_, isTrace := r.Demand.(OfTrace)
	o := writers.Options{
		KeyNames:     r.KeyNames,
		Prefix:       r.Prefix,
		Unconfined:   s.Writes && (r.Unprefixed || r.Prefix == "" || len(r.doubts(ctx, r.Workload.Reach())) > 0),
		SharedPrefix: r.GivenPrefix,
		UsesGroups:   (isTrace && s.Writes) || writers.UsesGroups(slices.Concat(r.Workload.Commands(), r.Workload.Scripts(), r.EventWords)),
		KeysVanish:   r.LosesKeys || r.AllowEviction,
		AllowUnknown: r.Overwrite,
		LockWrites:   r.LockWrites,
	}
	s.Writers = writers.NewGuard(r.Target, o)
	err := s.Writers.Survey(ctx)
	evicts := func(node serverinfo.Stats) bool { return node.LimitBytes != 0 && mayEvict(node) }
	if err == nil && !o.Unconfined && r.AllowEviction && s.Shared && slices.ContainsFunc(r.Target.Before, evicts) {
		err = errors.New("loadgen cannot tell whether other clients write (the run may evict their keys, which looks the same)")
	}
	const lost = "a failover by Sentinel loses what the old primary acknowledges in the next seconds, and "
	switch {
	case errors.Is(err, writers.ErrFound):
		s.refusesWriters = true
		s.need("", lost+err.Error(), "stop those clients, or leave out the event: a run also measures a failover that you start yourself")
	case err != nil && !r.Overwrite:
		s.refusesWriters = true
		s.need(Overwrite, lost+err.Error(), "add --overwrite if such writes may be lost, or leave out the event: "+
			"a run also measures a failover that you start yourself")
	default:
		s.unseenWriters = err
	}
}

// WriterWarnings returns the warning for a run that fails over by Sentinel where others may write.
func (s *Statement) WriterWarnings() notice.List {
	var looks string
	switch {
	case s.Writers == nil || s.refusesWriters:
		return nil
	case s.unseenWriters != nil:
		looks = s.unseenWriters.Error()
	case !s.Writers.SeesUnderLoad():
		looks = "none writes now, but during the load not all their writes can be told from the run's"
	case s.Shared:
		looks = "none writes now, and loadgen looks again before the event and before its rollback"
	default:
		return nil
	}
	return notice.List{failoverLosesWrites.New("a failover by Sentinel loses what other clients write in the next seconds: " + looks)}
}
