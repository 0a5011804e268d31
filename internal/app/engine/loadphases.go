package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/await"
	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// MeasuredDuration returns the total duration of the measured phases.
func MeasuredDuration(phases []workloads.Phase) time.Duration {
	var sum time.Duration
	for i := range phases {
		if phases[i].Measured() {
			sum += phases[i].Duration()
		}
	}
	return sum
}

// loadPhaseRate returns the rate of the phase that loads the keys, or 0 if there
// is no such phase.
func (c *Config) loadPhaseRate() float64 {
	if len(c.Phases) == 0 || c.Phases[0].Kind != workloads.PhaseLoad {
		return 0
	}
	rate, _ := workloads.ParseRate(c.Phases[0].Rate)
	return rate.Value
}

// measuredPhases returns the phases that the run measures.
func (c *Config) measuredPhases() []workloads.Phase {
	return slices.DeleteFunc(slices.Clone(c.Phases), func(p workloads.Phase) bool { return !p.Measured() })
}

// profiles returns the rates of the phases over time. If a rate is given as a
// share of the capacity, profiles uses the capacity that the probe measured.
func (e *engine) profiles(phases []workloads.Phase) ([]workloads.Profile, error) {
	capacity := e.capacity()
	all := make([]workloads.Profile, len(phases))
	for i := range phases {
		var err error
		if all[i], err = phases[i].Profile(capacity); err != nil {
			return nil, app.Usage(err)
		}
		if _, high := all[i].RangePerSec(); high > MaxRate {
			return nil, app.Usagef("phase %s: %.0f ops/s exceeds the maximum of %g", phases[i].Name, high, MaxRate)
		}
	}
	return all, nil
}

// fromPhases is the record's RateFrom value for a run with phases.
const fromPhases = "mean of the phases"

// setMeanRate sets the run's rate to the mean rate of the measured phases. Call
// it once the capacity is known, since rates may depend on it.
func (e *engine) setMeanRate() error {
	profiles, err := e.profiles(e.measuredPhases())
	if err != nil {
		return err
	}
	e.shape.rate = meanPerSec(profiles)
	e.rec.Config.RatePerSec = e.shape.rate
	e.rec.Config.RateFrom = fromPhases
	return nil
}

// meanPerSec returns the mean rate of profiles that follow one another.
func meanPerSec(profiles []workloads.Profile) float64 {
	var requests, seconds float64
	for _, p := range profiles {
		requests += p.Requests()
		seconds += p.Seconds()
	}
	return requests / seconds
}

// warmUpPhases sends the load of the warm-up phases. If there are none, it
// sends a normal warm-up at the mean rate of the first measured phase.
func (e *engine) warmUpPhases(ctx context.Context) error {
	warmups := slices.DeleteFunc(slices.Clone(e.Phases), func(p workloads.Phase) bool { return p.Kind != workloads.PhaseWarmup })
	if len(warmups) == 0 && e.Warmup > 0 {
		first, err := e.profiles(e.measuredPhases()[:1])
		if err != nil {
			return err
		}
		warmups = append(warmups, workloads.Phase{
			Kind: workloads.PhaseWarmup, For: e.Warmup.String(), Rate: fmt.Sprint(first[0].MeanPerSec()),
		})
	}
	profiles, err := e.profiles(warmups)
	if err != nil {
		return err
	}
	set := e.newSet()
	for i, p := range profiles {
		// Warm-up phases have higher numbers than the measured phases.
		// So the measured phases get the same random numbers with and
		// without a warm-up.
		load := e.phaseLoad(e.shape.streams(), set, warmups[i], p, len(e.Phases)+1+i)
		if _, err := e.unmeasured(ctx, progress.WarmingUp, 0, load); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// phaseLoad returns the load of one phase. Its streams continue where the same
// set of streams stopped in the previous phase.
func (e *engine) phaseLoad(first, set int, phase workloads.Phase, p workloads.Profile, number int) request.Load {
	load := e.loadOf(streamspec.Spec{
		First: first, Set: set, Streams: e.shape.streams(), Arrival: e.Arrival, Phase: &phase, Capacity: e.capacity(), Number: number,
	}, e.shape.connections, e.Pipeline)
	load.Nanos = int64(p.Seconds() * 1e9)
	return load
}

// capacity returns the capacity that the probe measured, or 0 if there was no
// probe.
func (e *engine) capacity() float64 {
	if e.rec.Probe == nil {
		return 0
	}
	return e.rec.Probe.OpsPerSec
}

// sendPhases sends the measured phases one after the other. If the load ends early, the
// target rates are those of the part that was measured, like the throughput beside them.
func (g *generated) sendPhases(ctx context.Context, m *measurement, sink request.Sink) (request.Tally, error) {
	phases := g.measuredPhases()
	profiles, err := g.profiles(phases)
	if err != nil {
		return request.Tally{}, err
	}
	var total request.Tally
	set := g.newSet()
	begun := time.Now()
	for i, phase := range phases {
		// All earlier requests have been answered or abandoned, so none
		// of them delays this phase. The phase's timestamps are relative to its
		// own start.
		start := int64(0)
		if i > 0 {
			start = max(int64(time.Since(begun)), total.End, total.DrainEnd)
		}
		g.watch.Enter(fmt.Sprintf("%s (%d of %d)", phase.Name, i+1, len(phases)), phase.Duration(), 0, g.liveOf(m, 0))
		load := g.phaseLoad(0, set, phase, profiles[i], i)
		tally, err := g.sendPart(ctx, m, load, start, &sinks.Shifted{Next: sink, Start: start})
		if err != nil {
			return total, err
		}
		tally = awaitPlannedEnd(ctx, tally, load.Nanos)
		total = joinTallies(total, tally, start)
		measured := m.recorder.EndPhase(tally, start)
		measured.Name = phase.Name
		measured.Kind = phase.Kind
		endedEarly := ctx.Err() != nil || tally.Aborted != ""
		if endedEarly {
			profiles[i] = profiles[i].Until(max(measured.Totals.Window(), time.Nanosecond.Seconds()))
		}
		measured.TargetPerSec = profiles[i].MeanPerSec()
		measured.LowPerSec, measured.HighPerSec = profiles[i].RangePerSec()
		measured.OfPeak = workloads.NeedsCapacity(phases[i : i+1])
		g.rec.Phases = append(g.rec.Phases, measured)
		if endedEarly {
			// A rate of 0 would mean a closed loop.
			g.shape.rate = cmp.Or(meanPerSec(profiles[:i+1]), g.shape.rate)
			break
		}
	}
	return total, nil
}

// awaitPlannedEnd waits for the rest of a phase whose last reply came before its planned end, as at the
// foot of a ramp. It returns the tally with that end, so that the phase's rate is over its whole length.
func awaitPlannedEnd(ctx context.Context, t request.Tally, plannedNanos int64) request.Tally {
	answered := max(t.End, t.DrainEnd)
	rest := time.Duration(t.Origin + plannedNanos - answered)
	if rest <= 0 || t.Aborted != "" || ctx.Err() != nil {
		return t
	}
	began := time.Now()
	if await.Pause(ctx, rest) != nil {
		rest = min(rest, time.Since(began))
	}
	t.End = answered + int64(rest)
	return t
}

// joinTallies adds a phase's tally t to the first argument, the sum of all
// earlier phases. The phase began at offset start.
func joinTallies(before, t request.Tally, start int64) request.Tally {
	took, tookBefore := float64(t.DrainEnd-t.Origin), float64(before.DrainEnd-before.Origin)
	joined := t
	joined.Origin = before.Origin
	joined.End, joined.DrainEnd = t.End+start, t.DrainEnd+start
	joined.Sent += before.Sent
	joined.Connections = max(joined.Connections, before.Connections)
	joined.Dropped += before.Dropped
	joined.Connects = joined.Connects.Plus(before.Connects)
	joined.NoPorts += before.NoPorts
	if before.BusyShare != nil {
		joined.BusyShare = make([]float64, len(t.BusyShare))
		for i, share := range t.BusyShare {
			joined.BusyShare[i] = (share*took + before.BusyShare[i]*tookBefore) / max(took+tookBefore, 1)
		}
	}
	joined.CPUNanos = addByWorker(before.CPUNanos, t.CPUNanos)
	joined.WaitNanos = addByWorker(before.WaitNanos, t.WaitNanos)
	if before.Aborted != "" {
		joined.Aborted = before.Aborted
	}
	return joined
}

// addByWorker adds the times of the workers in an earlier load, which may be nil, to
// those in the next.
func addByWorker(before, next []int64) []int64 {
	sums := slices.Clone(next)
	for i := range min(len(before), len(sums)) {
		sums[i] += before[i]
	}
	return sums
}
