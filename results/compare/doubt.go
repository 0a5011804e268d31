package compare

import (
	"cmp"
	"math"

	"slotbench/results"
	"slotbench/results/assess"
)

// Doubt says why the value of a metric does not describe the target. The zero
// value means that it does.
type Doubt struct {
	Cause string // such as ByErrors
	Text  string // a clause for people
	// Factor is how many times worse the value may be than the target's own. It is
	// +Inf if the record sets no bound.
	Factor float64
}

// Causes of a Doubt. Others are "connections", "stall" and "method".
const (
	ByErrors  = assess.ByErrors  // requests failed, or the servers' counters dispute them
	ByTurns   = assess.ByTurns   // the time slices that the user chose are too short
	ByNoise   = assess.ByNoise   // other processes, the host or a quota delayed the run
	ByLoadgen = assess.ByLoadgen // the load generator was too busy or too late
	ByBacklog = assess.ByBacklog // the rate was too high, so response times grow for as long as a run lasts
)

// unbounded is the Factor of a Doubt whose size is unknown.
var unbounded = math.Inf(1)

// Doubt returns why the metric's value in a run does not describe the target.
//
// Each metric is judged by its own evidence, not by the run's verdict. Memory, CPU
// time per request and shares hold on a noisy machine. So does a throughput or a
// latency that the noise did not change.
func (m *Metric) Doubt(rec *results.Record) Doubt { return doubtOf(assess.Run(rec).Figure(m.Name)) }

// DoubtIn returns why the metric's value in several runs together does not describe
// the target. One run is enough if the target may be worse than it looked. Any other cause
// must hold for a third of the runs: fewer are mishaps, which widen the interval.
func (m *Metric) DoubtIn(runs []*results.Record) Doubt {
	return doubtOf(assess.All(runs).Figure(m.Name, 1))
}

func doubtOf(f assess.Figure) Doubt {
	switch c := f.Doubt(); {
	case c == nil:
		return Doubt{}
	case c.IsDelay():
		return Doubt{c.Cause, c.Text, f.Leeway()}
	default:
		return Doubt{c.Cause, c.Text, unbounded}
	}
}

// Failure returns what failed in a run, with the servers' own words, or "".
func Failure(rec *results.Record) string {
	return cmp.Or(assess.Run(rec).Failure(), rec.Counters.Dispute(results.FigureRequests))
}

// Often reports whether a property that n of several runs have belongs to all of
// them together.
func Often(n, runs int) bool { return assess.Often(n, runs) }
