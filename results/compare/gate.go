package compare

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/size"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// Gate is a limit on a metric. It applies either to the change from the base, as
// in "p99 < +5%", or to the value, as in "p99 < 2ms".
type Gate struct {
	Text     string
	Metric   *Metric
	Less     bool    // the metric must be below the limit; otherwise above
	Relative bool    // Limit is a relative change such as 0.05; otherwise it is in the metric's unit
	Limit    float64 // in the unit of Metric if the gate is absolute
}

// maxGateBytes is the maximum length of a gate's text.
const maxGateBytes = 200

var (
	gateForm   = regexp.MustCompile(`^\s*([A-Za-z0-9._-]+?)\s*(<=|>=|<|>)\s*(\S.*?)\s*$`)
	numberForm = regexp.MustCompile(`^([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)\s*(\S*)$`)
)

// unitFactors converts the units that a gate can use to the metric's own unit.
// Those of bytes are the same as in flags.
var unitFactors = map[Unit]map[string]float64{
	Micros:    {"ns": 1e-3, "us": 1, "µs": 1, "μs": 1, "ms": 1e3, "s": 1e6},
	CPUMicros: {"ns": 1e-3, "us": 1, "µs": 1, "μs": 1, "ms": 1e3},
	Millis:    {"us": 1e-3, "µs": 1e-3, "μs": 1e-3, "ms": 1, "s": 1e3},
	Seconds:   {"us": 1e-6, "µs": 1e-6, "μs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600},
	PerSecond: {"": 1, "/s": 1, "k": 1e3, "k/s": 1e3, "M": 1e6, "M/s": 1e6, "op/s": 1, "ops/s": 1},
	Share:     {"": 1, "%": 0.01},
}

// unitExamples holds example limits for each unit, for use in error messages.
var unitExamples = map[Unit]string{
	Micros: "2ms or 500us", CPUMicros: "20us", Millis: "50ms", Seconds: "2s",
	PerSecond: "20000 or 20k", Share: "0.1%", Bytes: "500MB or 120B",
}

// SplitGate divides "METRIC < LIMIT" into its parts, whatever they mean. less is false
// for > and >=.
func SplitGate(text string) (metric string, less bool, limit string, ok bool) {
	parts := gateForm.FindStringSubmatch(text)
	if parts == nil {
		return "", false, "", false
	}
	return parts[1], parts[2][0] == '<', parts[3], true
}

// ParseGate parses "METRIC < LIMIT"; the operator can also be >, <= or >=. A
// signed percentage is a change from the base. Any other limit is an absolute
// value with a unit.
func ParseGate(text string) (Gate, error) {
	g := Gate{Text: strings.TrimSpace(text)}
	fault := func(format string, args ...any) (Gate, error) {
		return Gate{}, fmt.Errorf("gate %q: %w", g.Text, fmt.Errorf(format, args...))
	}
	if len(text) > maxGateBytes {
		g.Text = g.Text[:40] + "…"
		return fault("longer than %d bytes", maxGateBytes)
	}
	metric, less, limit, ok := SplitGate(text)
	if !ok {
		return fault("want METRIC < LIMIT or METRIC > LIMIT, such as 'p99 < +5%%' or 'p99 < 2ms'")
	}
	var err error
	if g.Metric, err = MetricNamed(metric); err != nil {
		return fault("%w", err)
	}
	g.Less = less
	number := numberForm.FindStringSubmatch(limit)
	if number == nil {
		return fault("%q is not a limit: want a change such as +5%% or -3%%, or a value such as %s", limit, unitExamples[g.Metric.Unit])
	}
	value, err := strconv.ParseFloat(number[1], 64)
	if err != nil || math.IsInf(value, 0) {
		return fault("%q is not a number", number[1])
	}
	signed := strings.ContainsAny(number[1][:1], "+-")
	if number[2] == "%" && (signed || g.Metric.Unit != Share) {
		return g.relative(value, signed, fault)
	}
	factor, known := unitFactors[g.Metric.Unit][number[2]]
	if g.Metric.Unit == Bytes {
		factor, known = size.Unit(number[2])
	}
	switch {
	case !known && number[2] == "":
		return fault("the limit of %s needs a unit, such as %s", g.Metric.Name, unitExamples[g.Metric.Unit])
	case !known:
		return fault("%q is not a unit of %s: want %s, or a change such as +5%%", number[2], g.Metric.Name, unitExamples[g.Metric.Unit])
	case value < 0:
		return fault("%s cannot be negative", g.Metric.Name)
	}
	g.Limit = value * factor
	return g, nil
}

func (g Gate) relative(percent float64, signed bool, fault func(string, ...any) (Gate, error)) (Gate, error) {
	amount := strconv.FormatFloat(math.Abs(percent), 'g', -1, 64)
	switch {
	case !signed:
		return fault("a change needs a sign: +%s%% or -%s%%", amount, amount)
	case percent <= -100:
		return fault("a metric cannot fall by %s%%", amount)
	case g.Metric.gateOnly:
		return fault("%s is a share: want an absolute limit, such as %s", g.Metric.Name, unitExamples[g.Metric.Unit])
	}
	g.Relative, g.Limit = true, percent/100
	return g, nil
}

// ParseGates parses several gates. It returns the first error.
func ParseGates(texts []string) ([]Gate, error) {
	gates := make([]Gate, len(texts))
	for i, text := range texts {
		var err error
		if gates[i], err = ParseGate(text); err != nil {
			return nil, err
		}
	}
	return gates, nil
}

// The outcomes of a gate.
const (
	Held       = gate.Held
	Broken     = gate.Broken
	CannotTell = gate.CannotTell
)

// GateResult is the outcome of a gate for one side.
type GateResult = gate.Result

// Judge applies every gate to every side other than the base, or to the only
// side. A gate holds if the metric's whole interval is within the limit, and is
// broken if the whole interval is beyond it. The outcome is CannotTell if the
// limit lies in the interval, if there are fewer than MinRuns runs, or if runs
// had errors. A gate on errors judges all requests together, and always decides.
func (c *Comparison) Judge(gates []Gate) []GateResult {
	all := []GateResult{}
	for _, g := range gates {
		for i := range c.Against {
			all = append(all, judge(g, gates, &c.Against[i], &c.Sides[1+i]))
		}
		if len(c.Against) == 0 {
			alone := &c.Sides[0]
			all = append(all, judge(g, gates, &Pair{Base: alone.Name, Claim: alone.noClaim()}, alone))
		}
	}
	return all
}

// judge applies g, which is one of all gates, to a side.
func judge(g Gate, all []Gate, p *Pair, s *Summary) GateResult {
	if g.Metric.Name == "errors" {
		return judgeErrorShare(g, s)
	}
	r := g.result()
	r.Side = s.Name
	var whyUndecided func() string
	if g.Relative {
		change := p.Change(g.Metric.Name)
		if change == nil || change.Outcome == NotMeasured {
			r.Why = "it was not measured"
			if change != nil {
				r.Why += ": " + change.Note
			}
			return r
		}
		value := change.Ratio - 1
		r.Value = &value
		if change.Outcome == NoClaim && change.Interval == nil {
			r.Why = change.Note
			return r
		}
		whyUndecided = func() string { return change.whyUndecided(g, r.Outcome) }
		if change.Interval != nil {
			r.Interval = &Interval{Low: change.Interval.Low - 1, High: change.Interval.High - 1}
		}
	} else {
		values, logs, why := s.logs(g.Metric)
		if len(values) < s.Runs {
			r.Why = "it was not measured: " + why
			return r
		}
		f := s.Figure(g.Metric.Name)
		if f == nil || len(f.Values) < s.Runs { // the table does not show the metric
			f = new(s.estimate(g.Metric, values, logs, why == "", 0))
		}
		r.Value, r.Interval = new(f.Center), f.Interval
		r.LowerBound = f.LowerBound
		whyUndecided = func() string { return s.whyUndecided(g, f, r.Outcome) }
		if why != "" && len(values) >= MinRuns { // zeros have no logarithm, so there is no interval: all runs must agree
			r.Interval = &Interval{Low: slices.Min(values), High: slices.Max(values)}
		}
	}
	claim := ""
	if g.Metric.Unit != Share {
		claim = p.Claim
	}
	decide(&r, g, claim)
	if why := s.lowerBound(g.Metric); why != "" && claim == "" && (r.Outcome != Broken || !g.Less) {
		r.Outcome = CannotTell
		r.Why = why
	}
	if r.Outcome != CannotTell {
		if r.Why = whyUndecided(); r.Why != "" {
			r.Outcome = CannotTell
		}
	}
	if why := s.unacceptedErrors(all); r.Outcome == Held && g.Metric.Unit != Share && why != "" {
		r.Outcome = CannotTell
		r.Why = why
	}
	if why := s.droppedStall(g.Metric); r.Outcome == Held && why != "" {
		r.Outcome = CannotTell
		r.Why = why
	}
	if r.Outcome == Held && g.Metric.queues && s.mostlyFellBehind() {
		r.Outcome = CannotTell
		r.Why = whyBehind
	}
	return r
}

// whyWithin is the reason why a gate that more runs could decide cannot tell.
const whyWithin = "the limit lies within the interval; more or longer runs would narrow it"

// GatesDecided reports whether further runs could not decide any of the gates
// that cannot tell yet.
func (c *Comparison) GatesDecided(gates []Gate) bool {
	return !slices.ContainsFunc(c.Judge(gates), func(r GateResult) bool { return r.Why == whyWithin })
}

// decide compares the interval with the limit.
func decide(r *GateResult, g Gate, claim string) {
	switch {
	case claim != "":
		r.Why = claim
	case r.Interval == nil:
		r.Why = fmt.Sprintf("fewer than %d runs of each system", MinRuns)
	case g.keeps(r.Interval.Low) && g.keeps(r.Interval.High):
		r.Outcome = Held
	case !g.keeps(r.Interval.Low) && !g.keeps(r.Interval.High):
		r.Outcome = Broken
	default:
		r.Why = whyWithin
	}
}

// keeps reports whether x is within the limit.
func (g Gate) keeps(x float64) bool {
	if g.Less {
		return x <= g.Limit
	}
	return x >= g.Limit
}

// JudgeRun applies absolute gates to one run. It compares the figure itself,
// since one run has no interval.
//
// If the run is partial, the outcome is CannotTell. The same applies to a run
// with the verdict ERRORS, except for gates on a share such as the error rate.
// It also applies to a response time that may exceed its limit only because the
// load generator was late or its machine was disturbed. No gate holds for a
// percentile that is only a lower bound.
func JudgeRun(gates []Gate, rec *results.Record) []GateResult {
	all := make([]GateResult, len(gates))
	for i, g := range gates {
		r := g.result()
		value, ok := g.Metric.value(rec)
		r.LowerBound = g.Metric.IsLowerBound(rec)
		switch {
		case g.Relative:
			r.Why = "a limit on a change needs a baseline: use loadgen run --vs or loadgen compare"
		case !ok:
			r.Why = g.Metric.explained("it was not measured", rec)
		case rec.Partial != "":
			r.Why = "the run is partial: " + rec.Partial
		case rec.Verdict.Status == results.Errors && g.Metric.Unit != Share && !AcceptsErrors(gates, rec):
			r.Why = "the verdict of the run is " + results.Errors + ": " + Failure(rec)
		case r.LowerBound && (g.keeps(value) || !g.Less):
			r.Why = whyLowerBound
		case g.keeps(value) && g.Metric.queues && fellBehind(rec):
			r.Why = whyBehind
		case g.keeps(value):
			r.Outcome = Held
		case g.brokenByClient(rec, value):
			r.Why = fmt.Sprintf("the load generator itself was late by %.3g ms (p99); without that delay the result might be within the limit", rec.Pacing.Error.P99/1e3)
		case g.brokenByNoise(rec):
			r.Why = fmt.Sprintf("the result is within the limit in the %.0f %% of the time without noise on this machine", 100*rec.Undisturbed.Share)
		case g.brokenBy(g.Metric.Doubt(rec), value):
			r.Why = g.Metric.Doubt(rec).Text
		default:
			r.Outcome = Broken
		}
		if ok {
			r.Value = &value
		}
		all[i] = r
	}
	return all
}

// brokenByClient reports whether a response time may be beyond the limit only
// because the load generator sent its requests late. In that case the service
// time is within the limit, and so is the response time minus the lateness.
func (g Gate) brokenByClient(rec *results.Record, value float64) bool {
	quantile := g.Metric.responseQuantile
	if quantile == nil || rec.Pacing == nil || rec.Pacing.Error.P99 <= results.LagLimitMicros(rec.Totals.Response.P99) {
		return false
	}
	return g.keeps(quantile(rec.Totals.Service)) && g.keeps(value-quantile(rec.Pacing.Error))
}

// brokenByNoise reports whether a response time is beyond the limit only because
// the load generator's machine was disturbed.
func (g Gate) brokenByNoise(rec *results.Record) bool {
	quantile := g.Metric.responseQuantile
	return quantile != nil && rec.Undisturbed.Suffices() && g.keeps(quantile(rec.Undisturbed.Response))
}

// Worst returns the outcome of all gates together: broken if any gate is
// broken, otherwise CannotTell if any gate has that outcome, otherwise Held.
func Worst(all []GateResult) string {
	worst := Held
	for _, r := range all {
		if r.Outcome == Broken || r.Outcome == CannotTell && worst == Held {
			worst = r.Outcome
		}
	}
	return worst
}

// result returns a result with the gate's properties and the default outcome,
// CannotTell.
func (g Gate) result() GateResult {
	r := GateResult{Gate: g.Text, Metric: g.Metric.Name, Relative: g.Relative, Limit: g.Limit, Outcome: CannotTell}
	if !g.Relative {
		r.Unit = g.Metric.Unit
	}
	return r
}
