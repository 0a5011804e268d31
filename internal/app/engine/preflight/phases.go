package preflight

import (
	"cmp"
	"math"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
)

// checkTrips is the number of round trips in which a run on an existing server makes its checks, takes
// its lock, opens its connections and reads statistics. Runs at 20 and at 100 ms took 120, and the
// warning about other clients takes some more.
const checkTrips = 140

// ownTime is what such a run takes besides, to set up its connections and write its record.
const ownTime = 700 * time.Millisecond

// A phase that only the server limits is counted at a round speed, but only if it is so brief that
// the error does not matter.
const (
	usualPerSec      = 100_000
	usualBytesPerSec = 100e6
	briefSeconds     = 3
)

// Round speeds of a clean-up without a limit, by name and by a scan. They hardly depend on the
// values, unlike that of a preload: docs/reference/measured-loadgen.md has the times.
const (
	usualDeletionsPerSec        float64 = 1_000_000
	usualScannedDeletionsPerSec float64 = 400_000
)

// The names of the phases around the load.
const (
	preloadPhase = "preload"
	cachePhase   = "cache warm-up"
	resetPhase   = "reset"
	cleanUpPhase = "clean-up"
)

// preload returns the phase of the preload, with the time that its rate demands. It has no
// requests if there is none.
func (s *Statement) preload() Phase {
	p := Phase{Name: preloadPhase, PerSec: cmp.Or(s.run.LoadPhaseRate, s.PerSec), Requests: float64(s.run.preloadRequests())}
	if p.PerSec > 0 {
		p.Seconds = p.Requests / p.PerSec
	}
	return p
}

// phases returns all phases in which the run sends many requests, with their expected times.
func (s *Statement) phases() (all []Phase) {
	r := s.run
	inFlight := r.InFlight
	all = s.filling()
	if s.Memory.StartsSlowly() {
		all = append(all, Phase{Name: "slow start", PerSec: s.SlowStartPerSec(), Requests: SlowStartRequests, Seconds: SlowStartTime.Seconds()})
	}
	load := r.loadPhases()
	for _, p := range load {
		all = append(all, p)
		if p.Name == PeakSearch && s.Resets() {
			all = append(all, s.resetting(p)...)
		}
	}
	if keys := r.EventTimes.ReadBackKeys; keys > 0 && r.Target.Attached() {
		all = append(all, r.timed(Phase{Name: "read-back", PerSec: s.PerSec, Requests: keys}, inFlight, 0))
	}
	if s.removes() && !r.Preloaded {
		all = append(all, s.removing(cleanUpPhase, load))
	}
	return all
}

// removing returns the phase that removes the keys after a load.
func (s *Statement) removing(name string, load []Phase) Phase {
	r := s.run
	p := Phase{Name: name, PerSec: s.CleanUpPerSec(), Requests: s.deletions(load)}
	unshared := s.UnsharedCleanUpPerSec()
	if unshared == 0 {
		return r.timed(p, r.InFlight, 0)
	}
	usual := usualDeletionsPerSec
	if s.scansToCleanUp() {
		usual = usualScannedDeletionsPerSec
	}
	p.PerSec = s.PreloadPerSec()
	p.Seconds = max(p.Requests/min(unshared, usual), p.Requests/float64(max(1, r.InFlight))*r.Target.RoundTrip.Seconds())
	return p
}

// loadPhases returns Phases with the times that are expected, where those hold limits.
func (r *Run) loadPhases() []Phase {
	all := slices.Clone(r.Phases)
	if len(all) == 0 {
		return nil
	}
	switch last := &all[len(all)-1]; {
	case r.UntilEvents:
		last.Seconds = min(last.Seconds, r.EventTimes.LoadSeconds())
		last.Requests = math.Round(last.PerSec * last.Seconds)
	case r.Overtime > 0 && r.EventTimes.End > last.Seconds:
		last.Seconds = math.Ceil(min(last.Seconds+r.Overtime.Seconds(), r.EventTimes.End+timeline.DefaultCalm.Seconds()))
		last.Requests = math.Round(last.PerSec * last.Seconds)
	case last.saturates() && last.Requests > 0 && r.Target.RoundTrip > 0:
		if counted := r.timed(*last, r.Connections*r.Pipeline, 0).Seconds; counted > 0 {
			last.Seconds = min(counted, cmp.Or(last.Seconds, counted))
		}
	}
	return all
}

// timed sets the time of a phase that sends some bytes, with a number of requests in flight. It
// is 0 if it depends on the server's speed, rather than on the rate or the distance.
func (r *Run) timed(p Phase, inFlight int, bytes float64) Phase {
	p.Seconds = p.Requests / float64(max(1, inFlight)) * r.Target.RoundTrip.Seconds()
	if p.PerSec > 0 {
		p.Seconds = max(p.Seconds, p.Requests/p.PerSec)
	}
	switch usual := max(p.Requests/usualPerSec, bytes/usualBytesPerSec); {
	case usual <= p.Seconds:
	case usual <= briefSeconds:
		p.Seconds = usual
	default:
		p.Seconds = 0
	}
	return p
}

// deletions returns about how many keys the clean-up deletes after a load, or 0 if that is unknown.
func (s *Statement) deletions(load []Phase) float64 {
	w := s.run.Workload
	preloaded := float64(s.run.preloadRequests())
	if trace, replays := s.run.Demand.(OfTrace); replays {
		if survey := trace.Options.Survey; preloaded == 0 && survey != nil && s.PerSec == 0 && survey.Lines <= usualPerSec {
			return float64(survey.Lines) // too few for it to matter how many of them write
		}
		return preloaded
	}
	requests, _, open := plannedLoad(load)
	_, each := removal.AddedByRequest(w)
	if each == 0 {
		return preloaded
	}
	most := removal.MostKeys(w)
	switch {
	case !open:
		return math.Round(min(most, preloaded+each*requests))
	case most <= briefSeconds*usualPerSec:
		return most
	}
	return 0
}

// errand is a part of a run in which it waits for single commands.
type errand struct {
	name    string
	seconds float64
}

// errands returns what the run takes besides its phases.
func (s *Statement) errands() []errand {
	r := s.run
	checks := s.Opening + s.checking + checkTrips*r.Target.RoundTrip
	if r.Target.RoundTrip > 0 {
		checks += ownTime
	}
	var overtime float64
	if _, loaded, _ := plannedLoad(r.loadPhases()); !r.UntilEvents {
		overtime = max(0, r.EventTimes.End-cmp.Or(r.Duration.Seconds(), loaded)-r.Overtime.Seconds())
	}
	return []errand{
		{"connecting and checks", checks.Seconds() + r.EventTimes.Checks},
		{"PINGs that start the I/O threads", r.PingRamp.Seconds()},
		{"last waits between steps", float64(len(r.Phases)) * r.Workload.Spec().Branching().LongestWait.Seconds()},
		{"events after the load", overtime},
		{"rollback of events", r.EventTimes.Rollback},
	}
}

// MostRollbackSeconds returns how long busy nodes may take to undo the run's events.
func (s *Statement) MostRollbackSeconds() float64 {
	return s.run.EventTimes.Rollback + s.run.EventTimes.IfBusy
}

// PreloadIn returns about what the preload writes to some slots.
func (r *Run) PreloadIn(slots []slot.Slot) plan.Volume {
	if len(slots) == 0 {
		return plan.Volume{}
	}
	wanted := map[slot.Slot]bool{}
	for _, s := range slots {
		wanted[s] = true
	}
	w, count := r.Workload, r.Target.Topology.Count()
	if _, generated := r.Demand.(OfWorkload); !generated || w.HasCommands() {
		return plan.Volume{Keys: float64(r.preloadRequests()) * float64(len(wanted)) / float64(count)}
	}
	var v plan.Volume
	for _, f := range w.Footprints() {
		step := max(1, f.Keys/placedSamples)
		for i := int64(0); i < f.Keys && f.Preload > 0; i += step {
			if wanted[count.Of(w.Key(f.First+i))] {
				v.Keys += float64(step)
				v.Bytes += float64(step) * f.KeyBytes
			}
		}
	}
	return v
}
