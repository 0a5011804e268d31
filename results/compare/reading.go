package compare

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file says what runs show about the metric of a gate. Package gate judges that.

const (
	whyNoBaseline  = "a limit on a change needs a baseline: use loadgen run --vs or loadgen compare"
	whyNotMeasured = "it was not measured"
)

// runReading returns the reading of one run for g, which is one of all gates.
func runReading(g Gate, all []Gate, rec *results.Record) gate.Reading {
	m := g.Metric
	value, ok := m.value(rec)
	switch {
	case g.Relative:
		return gate.Missing(whyNoBaseline)
	case !ok:
		return gate.Missing(m.explained(whyNotMeasured, rec))
	case m.countsHarm():
		value = g.harmIn(rec)
	}
	r := gate.Reading{Value: &value}
	if rec.Partial != "" {
		r.Add(gate.Void("the run is partial: " + rec.Partial))
	}
	if g.isBlockedByErrors(all, rec) {
		r.Add(gate.Void("the verdict of the run is " + results.Errors + ": " + Failure(rec)))
	}
	r.Add(gate.AtLeast(m.whyLowerBound(rec)))
	if m.queues && fellBehind(rec) {
		r.Add(gate.NoPass(whyBehind))
	}
	r.Add(m.withLastReplies(value, rec))
	r.Add(m.withoutLag(rec, value))
	r.Add(m.withoutDelay(m.noise(rec), value))
	r.Add(m.withoutDelay(m.Doubt(rec), value))
	return r
}

// isBlockedByErrors reports whether a run has errors that concern g, and that all gates do not accept.
func (g Gate) isBlockedByErrors(all []Gate, rec *results.Record) bool {
	measuresErrors := g.Metric.countsHarm() || g.Metric.isOutage(rec)
	return rec.Verdict.Status == results.Errors && g.Metric.Unit != Share && !measuresErrors && !AcceptsErrors(all, rec)
}

// harmIn returns the errors or losses of several runs together, in the gate's unit. They
// are counted, not estimated, and the typical run often has none.
func (g Gate) harmIn(runs ...*results.Record) float64 {
	var sum harm
	for _, rec := range runs {
		h := g.Metric.harm(rec)
		sum.count += h.count
		sum.among += h.among
	}
	return sum.in(g.plain().Unit)
}

// withoutLag returns how low a response time may be if the load generator sent its requests late.
func (m *Metric) withoutLag(rec *results.Record, value float64) gate.Doubt {
	quantile := m.quantile
	if quantile == nil || !m.queues || m.withoutNoise() || rec.Pacing == nil || rec.Pacing.Error.P99 <= results.LagLimitMicros(rec.Totals.Response.P99) {
		return gate.Doubt{}
	}
	text := fmt.Sprintf("the load generator itself was late by %s (p99); without that delay the result might be within the limit",
		human.Micros(rec.Pacing.Error.P99))
	return gate.MayBe(text, min(value, max(quantile(rec.Totals.Service), value-quantile(rec.Pacing.Error))))
}

// withoutDelay returns how good a value may be without a delay by noise or by the load generator.
func (m *Metric) withoutDelay(d Doubt, value float64) gate.Doubt {
	if d.Cause != ByNoise && d.Cause != ByLoadgen {
		return gate.Doubt{}
	}
	return gate.MayBe(d.Text, value/m.worseBy(d.Factor))
}

// reading returns the reading of a side for g, which is one of all gates.
func (c *Comparison) reading(g Gate, all []Gate, side int) (r gate.Reading) {
	m := g.Metric
	s := &c.Sides[side]
	values, _, why := s.logs(m)
	switch {
	case len(values) < s.Runs || s.Runs == 0:
		return gate.Missing(whyNotMeasured + ": " + why)
	case m.countsHarm():
		r.Value = new(g.harmIn(records(s.runs)...))
		r.Add(gate.AtLeast(s.lowerBound(m)))
		return r
	case m.longest && !g.Relative:
		r = worstReading(g, all, records(s.runs))
		r.Add(gate.NoPass(s.droppedStall(m)))
		return r
	case !g.Relative:
		r = s.withFigure(m).reading(g)
	case side == 0:
		return gate.Missing(whyNoBaseline)
	default:
		change := c.Against[side-1].Change(m.Name)
		if change == nil {
			change = new(newChange(c.Sides[0].withFigure(m), s.withFigure(m), m, 0))
		}
		r = change.reading(g)
	}
	if m.Unit != Share {
		r.Doubts = slices.Insert(r.Doubts, 0, gate.Void(cmp.Or(c.Sides[0].noClaim(), s.noClaim())))
	}
	for _, rec := range records(s.runs) {
		if g.isBlockedByErrors(all, rec) {
			r.Add(gate.NoPass("in a run of " + s.Name + ", " + Failure(rec) + "; add a gate such as 'errors < 0.1%' to accept rare errors"))
		}
	}
	r.Add(gate.NoPass(s.droppedStall(m)))
	if m.queues && s.mostlyFellBehind() {
		r.Add(gate.NoPass(whyBehind))
	}
	return r
}

// worstReading returns the reading of the run that does worst by a gate that all must keep.
func worstReading(g Gate, all []Gate, runs []*results.Record) gate.Reading {
	rank := func(r gate.Reading) int {
		return slices.Index([]string{Held, CannotTell, Broken}, g.plain().Judge(r).Outcome)
	}
	readings := lists.Map(runs, func(rec *results.Record) gate.Reading { return runReading(g, all, rec) })
	return slices.MaxFunc(readings, func(a, b gate.Reading) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(*a.Value, *b.Value))
	})
}

// withFigure returns the side with a figure of a metric that its table may not show.
func (s *Summary) withFigure(m *Metric) *Summary {
	if f := s.Figure(m.Name); f != nil && len(f.Values) == s.Runs {
		return s
	}
	other := *s
	other.Figures = nil
	other.figures([]*Metric{m}, 0)
	return &other
}

var tooFewRuns = gate.Void(fmt.Sprintf("fewer than %d runs of each system", MinRuns))

// reading returns the reading of a side for an absolute gate.
func (s *Summary) reading(g Gate) gate.Reading {
	m := g.Metric
	f := s.Figure(m.Name)
	r := gate.Reading{Value: new(f.Center), Interval: f.Interval}
	r.Add(gate.AtLeast(s.lowerBound(m)))
	switch {
	case s.Runs < MinRuns:
		r.Add(tooFewRuns)
	case f.Interval == nil: // zeros have no logarithm, so all runs must agree
		r.Interval = &Interval{Low: slices.Min(f.Values), High: slices.Max(f.Values)}
	}
	if f.Pooled != nil && !g.plain().Keeps(*f.Pooled) {
		r.Add(gate.NoPass(cmp.Or(s.stall(m), "the result over all requests together is beyond the limit")))
	}
	r.Add(m.withLastReplies(f.Center, records(s.runs)...))
	r.Add(m.withoutDelay(s.doubt(m), f.Center))
	return r
}

// reading returns the reading of a change for a relative gate.
func (change *Change) reading(g Gate) gate.Reading {
	r := gate.Reading{Value: new(change.Ratio - 1)}
	switch {
	case change.Outcome == NotMeasured:
		return gate.Missing(whyNotMeasured + ": " + change.Note)
	case change.Interval == nil:
		r.Add(gate.Void(change.Note), tooFewRuns)
		return r
	}
	r.Interval = &Interval{Low: change.Interval.Low - 1, High: change.Interval.High - 1}
	m := g.Metric
	if g.Less == m.Higher { // the gate limits an improvement
		return r
	}
	ends := []float64{m.worseBy(change.Interval.Low), m.worseBy(change.Interval.High)}
	if explained, why := change.bias.explains(true); slices.Min(ends) < explained {
		r.Add(gate.NoFail(why))
	}
	if change.Pooled != nil && !g.plain().Keeps(*change.Pooled-1) {
		r.Add(gate.NoPass(change.stall))
	}
	if worst := change.bias.hides(m, slices.Max(ends)); worst > slices.Max(ends) {
		r.Add(gate.MayBe(change.bias.base.Text+", which may hide a regression", m.worseBy(worst)-1))
	}
	return r
}
