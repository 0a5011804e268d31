package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Doubt says why the value of a metric does not describe the target. The zero
// value means that it does.
type Doubt struct {
	Cause string // one of the constants whose names begin with By
	Text  string // a clause for people
	// Factor is how many times worse the value may be than the target's own. It is
	// +Inf if the record sets no bound.
	Factor float64
}

// The causes of a Doubt, from the gravest.
const (
	ByErrors  = "errors"       // requests failed, or the servers' counters dispute them
	ByTurns   = "turns"        // the time slices that the user chose are too short
	ByNoise   = "disturbances" // other processes, the host or a quota delayed the run
	ByLoadgen = "loadgen"      // the load generator was too busy or too late
	ByBacklog = "backlog"      // the rate was too high, so response times grow for as long as a run lasts
)

var causes = []string{ByErrors, ByTurns, ByNoise, ByLoadgen, ByBacklog}

// loadgenTolerance is the factor up to which a delay by the load generator does not matter.
const loadgenTolerance = 1.1

// unbounded is the Factor of a Doubt whose size is unknown.
var unbounded = math.Inf(1)

// Doubt returns why the metric's value in a run does not describe the target.
//
// Each metric is judged by its own evidence, not by the run's verdict. Memory, CPU
// time per request and shares hold on a noisy machine. So does a throughput or a
// latency that the noise did not change.
func (m *Metric) Doubt(rec *results.Record) Doubt {
	failure := Failure(rec)
	switch {
	case m.countsHarm():
		return Doubt{}
	case failure != "" && !rec.RareErrors():
		return Doubt{ByErrors, failure, unbounded}
	case rec.Turns != nil && rec.Turns.TooShort != "":
		return Doubt{ByTurns, rec.Turns.TooShort, unbounded}
	case !m.timed(), m.isTargetRate(rec):
		return Doubt{}
	}
	if rec.LimitedByConnections() && (m.queues || m.Name == "throughput") {
		return m.connectionsDoubt(rec)
	}
	if d := m.noise(rec); d.Factor > results.NoiseTolerance && rec.Disturber() != "" {
		return d
	}
	if factor := m.loadgenFactor(rec); factor > 1 {
		if cause := rec.Verdict.Cause; cause != "" {
			return Doubt{ByNoise, "noise from " + cause + " delayed the load generator", factor}
		}
		return Doubt{ByLoadgen, "the load generator was too busy or too late", factor}
	}
	if m.Unit == Micros && fellBehind(rec) {
		return Doubt{ByBacklog, whyBehind, unbounded}
	}
	if m.IsLowerBound(rec) {
		return Doubt{ByErrors, m.whyLowerBound(rec), unbounded}
	}
	return Doubt{}
}

// connectionsDoubt is the Doubt of a metric that includes the wait for a connection.
func (m *Metric) connectionsDoubt(rec *results.Record) Doubt {
	d := Doubt{ByLoadgen, "requests waited for the load generator's connections, not for the target: add --connections", unbounded}
	if value, _ := m.value(rec); m.quantile != nil {
		d.Factor = factorAbove(1, value, m.quantile(rec.Totals.Service))
	}
	return d
}

// timed reports whether the metric is read from a clock, so that a wait for a CPU changes it.
func (m *Metric) timed() bool {
	return slices.Contains([]Unit{PerSecond, Micros, Millis, Seconds}, m.Unit)
}

// withoutNoise reports whether the metric leaves out the moments with noise.
func (m *Metric) withoutNoise() bool { return strings.HasPrefix(m.Name, "undisturbed.") }

// Failure returns what failed in a run, with the servers' own words, or "".
func Failure(rec *results.Record) string {
	if rec.Verdict.Status != results.Errors {
		return rec.Counters.Dispute(results.FigureRequests)
	}
	text := "requests failed"
	if len(rec.Verdict.Reasons) > 0 {
		text = rec.Verdict.Reasons[0]
	}
	if replies := rec.ErrorReplies(); replies != "" {
		text += ": " + replies
	}
	return text
}

// noiseFactor returns how many times worse than the target's own value noise may have made
// the metric. It only picks the range that the record gives for this kind of metric.
func (m *Metric) noiseFactor(rec *results.Record) float64 {
	value, ok := m.value(rec)
	switch {
	case !ok || value == 0 || !m.timed() || m.isTargetRate(rec):
		return 1
	case m.Unit == PerSecond:
		return rec.MostRate(value) / value
	case m.latency != nil:
		return value / rec.LeastLatency(m.latency(rec), m.quantile)
	}
	micros := value * map[Unit]float64{Micros: 1, Millis: 1e3, Seconds: 1e6}[m.Unit]
	if m.isOutage(rec) {
		return micros / rec.LeastOutage(micros)
	}
	return micros / rec.LeastTime(micros)
}

// noise returns the doubt that noise casts on the metric, however small.
func (m *Metric) noise(rec *results.Record) Doubt {
	return Doubt{ByNoise, "this machine had noise from " + cmp.Or(rec.Disturber(), "an unknown source"), m.noiseFactor(rec)}
}

// isTargetRate reports whether the metric is the throughput of an open loop that kept up.
func (m *Metric) isTargetRate(rec *results.Record) bool {
	return m.Name == "throughput" && rec.Pacing != nil && !fellBehind(rec)
}

// loadgenFactor returns how many times worse the load generator may have made the
// metric, or 1 if it was not the limit.
func (m *Metric) loadgenFactor(rec *results.Record) float64 {
	if !clientBehind(rec) || m.isOutage(rec) {
		return 1
	}
	if rec.Pacing == nil || m.quantile == nil {
		// The servers could have done more in the time that they were idle. Even if
		// they were always busy, the load generator's speed changes their batches.
		return max(loadgenTolerance, factorAbove(1, 1, busiestNode(rec)))
	}
	value, _ := m.value(rec)
	lag := rec.Pacing.Error
	if m.withoutNoise() && rec.Undisturbed != nil {
		lag = rec.Undisturbed.Lag
	}
	own := value - m.quantile(lag)
	if !m.withoutNoise() {
		own = max(own, m.quantile(rec.Totals.Service))
	}
	return factorAbove(loadgenTolerance, value, own)
}

// clientBehind reports whether a run is CLIENT-BOUND, or would be without its errors.
func clientBehind(rec *results.Record) bool {
	if rec.Verdict.Status != results.Errors {
		return rec.Verdict.Status == results.ClientBound
	}
	late := rec.Pacing != nil && rec.Pacing.Error.P99 > results.LagLimitMicros(rec.Totals.Response.P99)
	return late || slices.ContainsFunc(rec.Client.BusyShare, func(share float64) bool { return share > results.MaxBusyShare })
}

// busiestNode returns how many CPUs the busiest node used, or 0 if that is unknown.
func busiestNode(rec *results.Record) (cpus float64) {
	for _, node := range rec.Nodes {
		if node.CPUSeconds != nil && rec.Totals.Seconds > 0 {
			cpus = max(cpus, *node.CPUSeconds/rec.Totals.Seconds)
		}
	}
	return cpus
}

// factorAbove returns value/least, or 1 if that is within the tolerance.
func factorAbove(tolerance, value, least float64) float64 {
	switch {
	case least <= 0:
		return unbounded
	case value <= tolerance*least:
		return 1
	}
	return value / least
}

// DoubtIn returns why the metric's value in several runs together does not describe
// the target. One run with errors or too short slices is enough. Any other cause
// must hold for a third of the runs: fewer are mishaps, which widen the interval.
func (m *Metric) DoubtIn(runs []*results.Record) Doubt {
	all := slices.DeleteFunc(lists.Map(runs, m.Doubt), func(d Doubt) bool { return d.Cause == "" })
	var found []Doubt
	for _, cause := range causes {
		same := slices.DeleteFunc(slices.Clone(all), func(d Doubt) bool { return d.Cause != cause })
		grave := cause == ByErrors || cause == ByTurns
		if grave && len(same) > 0 {
			found = same
			break
		}
		if len(same) > len(found) && Often(len(all), len(runs)) {
			found = same
		}
	}
	if len(found) == 0 {
		return Doubt{}
	}
	slices.SortStableFunc(found, func(a, b Doubt) int { return cmp.Compare(a.Factor, b.Factor) })
	typical := found[len(found)/2]
	if len(runs) > 1 {
		typical.Text = fmt.Sprintf("in %d of %s, %s", len(found), human.Counted(len(runs), "run"), typical.Text)
	}
	return typical
}

// Often reports whether a property that n of several runs have belongs to all of
// them together.
func Often(n, runs int) bool { return n > 0 && 3*n >= runs }
