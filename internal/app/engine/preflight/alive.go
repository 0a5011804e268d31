package preflight

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/workloads"
)

// This file tells how many of a workload's keys exist when the measurement begins.

// KeysAtStart returns the number of the workload's keys at the start of the measurement, if at
// least a tenth is missing, and otherwise nil. stats are the nodes' statistics of that moment,
// and locks is the number of keys that hold the run's locks. If the nodes cannot tell, it is the
// number that a preload for steadyRate leaves.
func (s *Statement) KeysAtStart(stats []serverinfo.Stats, locks int, steadyRate float64) *int64 {
	w := s.run.Workload
	if w.Preloaded() == 0 {
		return nil
	}
	alive, counted := s.countOwn(stats, locks)
	if !counted && s.run.preloads() {
		alive, counted = w.KeysAtStart(steadyRate), true
	}
	if !counted || !s.manyAreMissing(alive) {
		return nil
	}
	return &alive
}

func (s *Statement) manyAreMissing(alive int64) bool { return 10*alive <= 9*s.run.Workload.Keys() }

// countOwn returns the keys on the primaries, without the locks and those that others had before
// the run. Reused keys cannot be told from those of others, so with --reuse all keys count.
func (s *Statement) countOwn(stats []serverinfo.Stats, locks int) (keys int64, counted bool) {
	r := s.run
	primaries := slices.DeleteFunc(slices.Clone(stats), func(n serverinfo.Stats) bool { return n.Replica })
	if len(primaries) == 0 || slices.ContainsFunc(primaries, func(n serverinfo.Stats) bool { return n.Keys < 0 || n.Addr == "" }) {
		return 0, false
	}
	keys = targetstate.TotalKeys(primaries) - int64(locks)
	if r.Reuse || !s.Shared {
		return keys, keys >= 0
	}
	others, uncounted := s.others.Counted().Get()
	mayOverwrite := len(s.foreign) > 0                    // some of the keys from before may now be the run's
	mayLose := r.LosesKeys || r.Workload.PreloadExpires() // if not, a difference comes from the others
	return keys - others, uncounted == nil && !mayOverwrite && mayLose && keys >= others
}

// aliveText says how many keys the measurement will begin with, if many are missing, and why.
func (s *Statement) aliveText() string {
	w := s.run.Workload
	if !s.run.preloads() || w.Preloaded() == 0 {
		return ""
	}
	seconds := func(x float64) time.Duration { return time.Duration(x * float64(time.Second)) }
	preload, wait := s.preload().Seconds, s.secondsBeforeMeasuring()
	left := w.KeysAtStart(s.run.SteadyRate)
	expiring := min(left, w.KeysExpiring(s.run.SteadyRate, seconds(preload), seconds(wait)))
	if !s.manyAreMissing(left - expiring) {
		return ""
	}
	text := fmt.Sprintf("%s of %s after the preload", human.Count(left), human.Counted(w.Keys(), "key"))
	if left == w.Keys() {
		text = fmt.Sprintf("the preload writes all %s", human.Counted(left, "key"))
	}
	if absent := w.Keys() - w.Preloaded(); absent > 0 {
		text += fmt.Sprintf("; the workload does not preload %s", human.Count(absent))
	}
	if expired := w.Preloaded() - left; expired > 0 {
		text += fmt.Sprintf("; %s expire at once, as they would have after a long load at this rate", human.Count(expired))
	}
	if expiring > 0 {
		text += fmt.Sprintf("; about %s will expire in the %s before the measurement begins, unless the load writes them again",
			human.Count(expiring), duration(preload+wait))
	}
	return text
}

// secondsBeforeMeasuring returns the planned time from the end of the preload to the measurement.
func (s *Statement) secondsBeforeMeasuring() (seconds float64) {
	for _, p := range s.run.Phases {
		if !slices.Contains([]string{PeakSearch, "warm-up", string(workloads.PhaseWarmup)}, p.Name) {
			break
		}
		if p.Name != PeakSearch || !s.Resets() {
			seconds += p.Seconds
		}
	}
	return seconds
}
