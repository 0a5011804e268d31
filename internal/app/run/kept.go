package run

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// setKept decides whether the keys stay on an attached target, and under which names.
func (s *Setup) setKept() error {
	if s.Reuse && (!s.System.Attached() || len(s.Replay.Files) > 0) {
		return app.Usagef("--reuse needs a workload, and an existing server on which an earlier run has left its keys with --keep")
	}
	if s.Verbatim() && s.System.Attached() {
		s.Keep = true
		s.System.OneNode = true // such a run writes no lock, whose slot might be another node's
		s.KeyPrefix = cmp.Or(s.KeyPrefix, new(string))
	}
	s.Keep = s.Keep || s.Reuse
	return nil
}

// findKeptPrefix lets --reuse find its keys whichever release has kept them: under the stem of
// a run's prefix, or under the whole prefix. It never leaves a prefix that the user has typed.
func (s *Setup) findKeptPrefix(ctx context.Context, cluster targets.Cluster) {
	p := &s.Plan
	if !s.Reuse || !admin.IsRunPrefix(p.Prefix) {
		return
	}
	other := admin.RunStem([]byte(p.Prefix))
	if other == p.Prefix {
		other = slot.NeutralPrefix(other)
	} else if p.GivenPrefix {
		return
	}
	throttle := redisclient.NewThrottle(lists.ValueOr(p.PreloadRate, p.RateLimit))
	if preflight.HoldsKept(ctx, cluster, p.Workload, throttle) {
		return
	}
	if w, err := s.compileUnder(other); err == nil && preflight.HoldsKept(ctx, cluster, w, throttle) {
		p.Prefix = other
		p.Workload = w
	}
}

// Repetition returns the options of one of several runs, with the given seed. Runs
// on kept keys all have the seed that the keys were written with.
func (o Options) Repetition(seed uint64) Options {
	if !o.Reuse {
		o.Seed = &seed
	}
	return o
}

// Verbatim reports whether the workload's keys have no prefix, and stay on the target.
func (s *Setup) Verbatim() bool { return s.Spec.Commands != nil && s.Spec.Commands.Verbatim }

// findEarlier lets a run know the verbatim keys that earlier runs of this Runner have
// left on its target.
func (s *Setup) findEarlier() {
	if !s.Verbatim() || !s.System.Attached() {
		return
	}
	earlier, before := s.runner.kept.LoadOrStore(s.System.Target, preflight.NewEarlier(s.Line, receiptFolder()))
	s.Plan.Earlier = earlier.(*preflight.Earlier)
	if !before && s.Given == nil { // whoever types the original's line knows
		s.runner.Progress.Say("the workload's keys stay on %s, as its file demands", s.System.Redacted())
	}
}

// receiptFolder returns where command lines note what they have written, or "" if the user
// has no cache folder.
func receiptFolder() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "slotbench", "written")
}
