package versus

import (
	"cmp"
	"context"
	"slices"
	"time"

	"slotbench/internal/app/run"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results/compare"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// betweenRuns is the usual time that a short run needs besides its warm-up and measurement.
const betweenRuns = time.Second

// separateSides replaces turns with whole runs if two sides lead to the same server, as its
// plain and its TLS port do. In turns, the keys of all sides exist together, and the server's
// memory, CPU time and counters would be those of both. mayWrite allows a marker key.
func (s *series) separateSides(ctx context.Context, mayWrite bool) error {
	for i, first := range s.setups {
		for j, second := range s.setups[:i] {
			if !s.wantsTurns || !first.System.Attached() || !second.System.Attached() {
				continue
			}
			why, err := sameServer(ctx, first, second, mayWrite && s.stated[i].Writes && s.stated[j].Writes)
			if err != nil {
				return err
			}
			if why == "" {
				continue
			}
			s.sharesServer[i] = true
			s.sharesServer[j] = true
			if s.Turns != 0 {
				s.progress.Say("%s and %s %s: alternating whole runs, so that each has the server to itself", s.Sides[j].Name, s.Sides[i].Name, why)
				s.useWholeRuns()
			}
		}
	}
	return nil
}

// useWholeRuns ends the use of turns, and fits the number of runs into the time budget.
func (e *Experiment) useWholeRuns() {
	e.Turns = 0
	if e.Most == 0 {
		return
	}
	var block time.Duration
	for _, setup := range e.setups {
		block += setup.Plan.Warmup + setup.System.ThreadRamp()
		block += cmp.Or(setup.Plan.Duration, e.Most) + betweenRuns // a load without a duration may take any time
	}
	e.Runs = min(e.Runs, max(compare.MinRuns, int(e.Most/block)))
	e.Most = 0
}

// sameServer returns the end of a sentence if two attached sides may share a server, and
// otherwise "". It writes a marker key only if mayWrite is set.
func sameServer(ctx context.Context, first, second *run.Setup, mayWrite bool) (why string, err error) {
	err = first.System.With(ctx, func(a targets.Cluster) error {
		return second.System.With(ctx, func(b targets.Cluster) error {
			if shareRunID(ctx, a, b) {
				why = "report the same server"
				return nil
			}
			if !mayWrite {
				return nil
			}
			switch same, unknown := admin.ShareKeys(ctx, a.Access(), b.Access(), cmp.Or(first.Plan.Prefix, admin.RunsPrefix)).Get(); {
			case unknown != nil:
				why = "may lead to the same server (" + unknown.Error() + ")"
			case same:
				why = "lead to the same server"
			}
			return nil
		})
	})
	return why, err
}

// shareRunID reports whether a server of a has the id of a server of b.
func shareRunID(ctx context.Context, a, b targets.Cluster) bool {
	ours, _ := a.Stats(ctx) // a server that does not answer has no id
	theirs, _ := b.Stats(ctx)
	return slices.ContainsFunc(ours, func(one serverinfo.Stats) bool {
		return one.RunID != "" && slices.ContainsFunc(theirs, func(other serverinfo.Stats) bool { return other.RunID == one.RunID })
	})
}
