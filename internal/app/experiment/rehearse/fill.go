package rehearse

import (
	"cmp"
	"context"
	"slices"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// fill fills the row of a method from its run.
func (r *rehearsal) fill(row *Method, m *mover, record *results.Record) {
	r.report.Rehearsal.Product = results.ProductText(record.Target.Product + " " + record.Target.Version)
	moves := slices.DeleteFunc(slices.Clone(record.Events), func(e results.Event) bool { return e.Kind != string(timeline.Plan) })
	row.Verdict = record.Verdict.Status
	row.run = record
	if record.MostlyDisturbed() && !r.report.doubts.Has(disturbed) {
		r.report.doubts.Add(disturbed.New("This machine was disturbed during the rehearsal, so times and pauses may be too long: repeat it on a quiet one."))
	}
	row.Errors = record.Totals.Errors
	row.Error = record.Partial
	for _, event := range record.Events {
		row.Error = cmp.Or(row.Error, event.Error)
	}
	for _, migration := range record.Migrations {
		row.HarmedKeys += migration.Lost + migration.Doubled
	}
	row.BigKeys = r.bigKeys(m, moves)
	r.fillPause(row, m, moves)
	r.fillDuration(row, m)
	r.fillOpen(row, m)
	first := lists.Find(record.Events, func(e *results.Event) bool { return e.Kind != string(timeline.Outage) })
	if first != nil && first.Before != nil {
		row.P99BeforeUS = first.Before.P99US
	}
	if rest := m.restOf(moves); rest != nil && rest.During != nil {
		row.P99DuringUS = rest.During.P99US
		if rest.During.P99US == nil && rest.During.LowerBounds == 0 {
			row.slowestUS = rest.During.MaxUS
		}
	}
	row.Timeline = timelineOf(record, moves, r.sample.big)
	if first != nil && isOverloaded(first.Before) {
		r.dropOverloaded(row)
	} else if slices.ContainsFunc(moves, hadBacklog) {
		row.P99DuringUS = nil
		r.report.doubts.Add(backlogWhileMoving.Newf("While slots moved %s, this machine did not keep up with %s, so p99 is unknown, "+
			"and the time may be too long: lower --rate.", methodTitles[row.Method], human.Ops(r.report.Rehearsal.OpsPerSec)).About(row.Method))
	}
}

// overloadedMicros is a p99 that no cluster has while it keeps up with its load.
const overloadedMicros = 250_000

// isOverloaded reports whether requests queued up throughout a window. In a queue that grows,
// the median is half of the longest wait; a single stall of the machine raises only p99.
func isOverloaded(w *results.Window) bool {
	return w != nil && lists.ValueOr(w.P99US, 0) > overloadedMicros && lists.ValueOr(w.P50US, 0) > overloadedMicros/4
}

// hadBacklog reports whether the load's requests queued up during an event: they waited far
// longer than any slot was unavailable.
func hadBacklog(event results.Event) bool {
	return event.During != nil && event.PauseMillis != nil && lists.ValueOr(event.During.P99US, 0) > overloadedMicros+2e3**event.PauseMillis
}

// dropOverloaded removes the predictions of a run whose requests were queuing before any
// slot moved: they would describe that queue.
func (r *rehearsal) dropOverloaded(row *Method) {
	r.report.doubts.Add(overloaded.Newf("Moving %s has no result, since p99 was %s before any move: this machine did not "+
		"carry %s. Lower --rate, or use a larger or quieter machine.",
		methodTitles[row.Method], human.Micros(*row.P99BeforeUS), human.Ops(r.report.Rehearsal.OpsPerSec)).About(row.Method))
	row.Seconds, row.SecondsLow, row.SecondsHigh = nil, nil, nil
	row.PauseSeconds, row.P99DuringUS = nil, nil
	row.slowestUS = nil
	row.PauseKey = ""
	row.LongestOpen = nil
	for i := range row.BigKeys {
		row.BigKeys[i].PauseSeconds = nil
	}
}

// restOf returns the event in which the slots without big keys have moved, or nil if none has.
func (m *mover) restOf(moves []results.Event) *results.Event {
	if len(moves) <= len(m.sample.big) || len(m.history.points) == 0 {
		return nil
	}
	return &moves[len(m.sample.big)]
}

// fillDuration extrapolates the time of the moves, and allows for the network.
func (r *rehearsal) fillDuration(row *Method, m *mover) {
	row.MeasuredSeconds = m.history.seconds
	row.Measured = m.history.moved.rounded()
	d, repeats, ok := r.extrapolate(m, row.ForkSeconds)
	if !ok || len(m.tried) < len(r.sample.big) {
		return
	}
	trips := float64(m.history.trips) * repeats
	if m.strategy != targets.KeyByKey {
		row.MeasuredSeconds = min(row.MeasuredSeconds, d.best) // without the steps that only the sample needs
	}
	row.ExtrapolatedSeconds = d.best - row.MeasuredSeconds
	row.ThrottledSeconds = d.throttled
	over := d.over(trips*r.e.Network.RTTSeconds + r.e.Network.transfer(float64(r.report.MovedBytes)))
	row.NetworkSeconds = over.best - d.best
	reading := r.report.Source.ReadingSeconds
	row.Seconds = new(over.best + reading)
	row.SecondsLow = new(over.low + reading/readingSpread)
	row.SecondsHigh = new(over.high + reading*readingSpread)
}

// extrapolate returns the time of all moves on loopback, and how many times as many round trips they
// need as the sample. It reports false if too little has moved.
func (r *rehearsal) extrapolate(m *mover, forkSeconds float64) (d duration, repeats float64, ok bool) {
	work := r.sample.rest.work()
	if m.strategy == targets.KeyByKey {
		d, ok = m.history.estimate(work)
		return d, work / m.history.moved.work(), ok
	}
	size := func(s slot.Slot) float64 { return r.from.volumeOf(s).Bytes }
	steps := float64(balance.CountSteps(m.strategy, r.plan, r.report.Rehearsal.Replicas > 0, size))
	repeats = steps / float64(m.history.steps)
	if m.strategy == targets.Pushed {
		d, ok = m.migrations.estimate(m.history.bigSeconds, m.history.stepSeconds(), steps, r.sample.rest.payload())
		d.throttled = m.history.restedSeconds * repeats
	} else if d, ok = m.history.estimate(work); ok {
		d = m.history.inSteps(d, work, steps, forkSeconds)
	}
	return d, repeats, ok
}

// timeReading finds out how long the command reads a running source, before and after its moves.
// If it cannot just weigh the slots that move, it scans all keys, as the rehearsal has done.
func (r *rehearsal) timeReading(ctx context.Context) {
	command := balance.Options{URL: r.from.url, Access: r.e.Access, Plan: r.planFile(), Limits: balance.DefaultLimits()}
	if took, err := command.TimeReading(ctx); err == nil {
		r.report.Source.ReadingSeconds = took.Seconds()
	} else if r.from.Keys <= balance.MaxRescannedKeys {
		r.report.Source.ReadingSeconds = 2 * r.from.ReadingSeconds
	}
}

// readingSpread is the factor by which the command may need more or less time to read the source.
const readingSpread = 1.5

// guardMargin allows for the balancer's guard, which measures anew each time, to expect more of a key later.
const guardMargin = 1.25

// bigKeys returns the big keys with what a run has found out. moves holds its events
// that move slots, as far as they are known.
func (r *rehearsal) bigKeys(m *mover, moves []results.Event) []BigKey {
	keys := slices.Clone(r.sample.big)
	for i := range keys {
		k := &keys[i]
		if expected := lists.Find(m.estimates, func(e *nodes.BigKey) bool { return e.Slot == k.Slot }); expected != nil {
			k.NeededTimeoutSeconds = guardMargin * nodes.NeededTimeout(expected.Takes).Seconds() / k.BuiltShare
		}
		if i >= len(moves) || !slices.Contains(m.tried, k.Slot) {
			continue
		}
		if k.PauseSeconds = pauseOf(&moves[i]); k.PauseSeconds != nil {
			*k.PauseSeconds /= k.BuiltShare
			if m.strategy == targets.KeyByKey { // the source waits in MIGRATE while the key travels
				*k.PauseSeconds += r.e.Network.RTTSeconds + r.e.Network.transfer(k.Bytes)
			}
		}
	}
	return keys
}

// pauseOf returns the longest time for which a moving slot was unavailable during an event,
// or nil. The probes tell that best, since the load's requests also wait for each other.
func pauseOf(event *results.Event) *float64 {
	switch {
	case event.PauseMillis != nil && event.During != nil && event.During.MaxUS != nil: // the load is denser, and narrows the probes' range
		probed := assess.Pause(*event.PauseMillis, event.PauseResolution)
		return new(min(max(*event.During.MaxUS/1e3, probed.Low), probed.High) / 1e3)
	case event.PauseMillis != nil:
		return new(*event.PauseMillis / 1e3)
	case event.During != nil && event.During.MaxUS != nil:
		return new(*event.During.MaxUS / 1e6)
	}
	return nil
}

// fillPause finds the longest pause, and the key that caused it.
func (r *rehearsal) fillPause(row *Method, m *mover, moves []results.Event) {
	longer := func(seconds *float64) bool {
		is := seconds != nil && (row.PauseSeconds == nil || *seconds > *row.PauseSeconds)
		if is {
			row.PauseSeconds = seconds
			row.PauseKey = ""
		}
		return is
	}
	if rest := m.restOf(moves); rest != nil {
		longer(pauseOf(rest))
	}
	for _, k := range row.BigKeys {
		if longer(k.PauseSeconds) {
			row.PauseKey = k.Key
		}
	}
	if m.strategy == targets.Atomic && m.forkNanosPerMiB > 0 {
		fullest := slices.Max(lists.Map(r.report.Nodes, func(n Node) float64 { return n.BytesBefore }))
		row.ForkSeconds = m.forkNanosPerMiB * fullest / (1 << 20) / 1e9
		longer(&row.ForkSeconds)
	}
}

// timelineOf returns the latency during a run, and the times of its moves.
func timelineOf(record *results.Record, moves []results.Event, big []BigKey) (t Timeline) {
	for _, in := range record.Intervals {
		if in.Requests > 0 {
			t.Latency = append(t.Latency, Latency{AtSeconds: in.AtSeconds, P99US: in.P99US, MaxUS: in.MaxUS})
		}
	}
	for i, event := range moves {
		span := Span{Name: "other slots", AtSeconds: event.AtSeconds, Seconds: event.Seconds}
		if i < len(big) {
			span.Name = big[i].Key
		}
		if event.During != nil {
			span.AtSeconds = event.During.AtSeconds
			span.Seconds = event.During.Seconds
			t.Moves = append(t.Moves, span)
		}
	}
	return t
}
