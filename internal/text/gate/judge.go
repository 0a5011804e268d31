package gate

import (
	"cmp"
	"math"
	"slices"
)

// The outcomes of a gate.
const (
	Held       = "held"
	Broken     = "broken"
	CannotTell = "cannot tell"
)

// The reasons why a gate cannot tell.
const (
	NotMeasured    = "not_measured"
	OnlyLowerBound = "lower_bound"
	WithinInterval = "within_interval" // more samples could decide it
	InDoubt        = "in_doubt"
)

// Interval is a range of values, with both of its ends.
type Interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// Holds reports whether x lies in the interval.
func (i Interval) Holds(x float64) bool { return i.Low <= x && x <= i.High }

// Result is a gate with its outcome.
type Result struct {
	Gate     string    `json:"gate"`
	Metric   string    `json:"metric"`
	Relative bool      `json:"relative"`
	Unit     Unit      `json:"unit"` // of an absolute gate's value
	Side     string    `json:"side"` // the system that was judged; "": there is only one
	Outcome  string    `json:"outcome"`
	Value    *float64  `json:"value"`    // a change such as 0.05 if the gate is relative; null: there is none
	Interval *Interval `json:"interval"` // of Value; null: it has none
	Limit    float64   `json:"limit"`
	Why      string    `json:"why"` // a clause for people
	// LowerBound is true if the true value is at least Value, and UpperBound if it is at most that.
	LowerBound bool `json:"lower_bound,omitempty"`
	UpperBound bool `json:"upper_bound,omitempty" csv:"-"`
	// Reason says why the gate cannot tell: not_measured, lower_bound, within_interval
	// or in_doubt. It is empty for the other outcomes.
	Reason string `json:"reason,omitempty"`
	// Test names the test of a suite that was judged, or is "".
	Test string `json:"test,omitempty" csv:"-"`
}

// Reading is what a command knows about the metric of a gate, in the gate's unit.
type Reading struct {
	Value    *float64  // nil: not measured; +Inf: a time that never comes
	Interval *Interval // where the true value lies, as far as chance goes; nil: at Value
	// Detail explains the value, or why there is none. It is optional.
	Detail string
	Doubts []Doubt
}

// Missing returns the reading of a metric that was not measured.
func Missing(why string) Reading { return Reading{Detail: why} }

// Add adds doubts. The first that matters explains the outcome.
func (r *Reading) Add(doubts ...Doubt) { r.Doubts = append(r.Doubts, doubts...) }

// Doubt says which outcomes a reading cannot prove. A doubt without a text is none, so
// that callers can pass on the result of a function that returns a reason or "".
type Doubt struct {
	text           string
	noPass, noFail bool
	mayBe          []float64
	lowerBound     bool
	upperBound     bool
}

// Void returns the doubt about a reading that proves nothing.
func Void(text string) Doubt { return Doubt{text: text, noPass: true, noFail: true} }

// NoPass returns the doubt about incomplete evidence, which can only break a gate.
func NoPass(text string) Doubt { return Doubt{text: text, noPass: true} }

// NoFail returns the doubt about a reading that may be worse than the truth by any amount.
func NoFail(text string) Doubt { return Doubt{text: text, noFail: true} }

// MayBe returns the doubt that the true value may be as far off as the given ones.
func MayBe(text string, values ...float64) Doubt { return Doubt{text: text, mayBe: values} }

// AtLeast returns the doubt about a lower bound, which can only break an upper limit.
func AtLeast(text string) Doubt {
	return Doubt{text: text, noPass: true, mayBe: []float64{math.Inf(1)}, lowerBound: true}
}

// UpTo returns the doubt about a lower bound of a value that is at most high.
func UpTo(text string, high float64) Doubt {
	return Doubt{text: text, mayBe: []float64{high}, lowerBound: true}
}

// DownTo returns the doubt about an upper bound of a value that is at least low.
func DownTo(text string, low float64) Doubt {
	return Doubt{text: text, mayBe: []float64{low}, upperBound: true}
}

// overturns reports whether the doubt prevents the gate from passing, or else from failing.
func (d Doubt) overturns(g Gate, passes bool) bool {
	return (passes && d.noPass) || (!passes && d.noFail) ||
		slices.ContainsFunc(d.mayBe, func(x float64) bool { return g.Keeps(x) != passes })
}

// Judge returns the outcome of the gate. It holds if every value that the reading allows
// is within the limit, and is broken if none is. Otherwise it cannot tell.
func (g Gate) Judge(reading Reading) Result {
	r := Result{Gate: g.Text, Metric: g.Metric, Relative: g.Relative, Unit: g.Unit, Limit: g.Limit}
	if reading.Value == nil || math.IsNaN(*reading.Value) {
		return r.undecided(NotMeasured, cmp.Or(reading.Detail, "it was not measured"))
	}
	if !math.IsInf(*reading.Value, 0) { // which JSON cannot hold
		r.Value = reading.Value
		r.Interval = reading.Interval
	}
	r.Why = reading.Detail
	doubts := slices.DeleteFunc(slices.Clone(reading.Doubts), func(d Doubt) bool { return d.text == "" })
	r.LowerBound = slices.ContainsFunc(doubts, func(d Doubt) bool { return d.lowerBound })
	r.UpperBound = !r.LowerBound && slices.ContainsFunc(doubts, func(d Doubt) bool { return d.upperBound })

	span := cmp.Or(reading.Interval, &Interval{*reading.Value, *reading.Value})
	passes := g.Keeps(span.Low)
	straddles := passes != g.Keeps(span.High)
	for _, d := range doubts {
		switch {
		case d.lowerBound && (straddles || d.overturns(g, passes)):
			return r.undecided(OnlyLowerBound, d.text)
		case d.overturns(g, passes) && (!straddles || d.overturns(g, !passes)):
			return r.undecided(InDoubt, d.text)
		}
	}
	switch {
	case straddles:
		return r.undecided(WithinInterval, "the limit lies within the interval")
	case passes:
		r.Outcome = Held
	default:
		r.Outcome = Broken
	}
	return r
}

func (r Result) undecided(reason, text string) Result {
	r.Outcome = CannotTell
	r.Reason = reason
	if r.Why != "" {
		r.Why += ", but "
	}
	r.Why += text
	return r
}

// Overrule returns a result as one that cannot tell, for a reason that lies outside its reading.
func Overrule(r Result, why string) Result {
	r.Why = ""
	r.Interval = nil
	return r.undecided(InDoubt, why)
}

// Worst returns the outcome of all gates together: Broken if any is broken, otherwise
// CannotTell if any has not held, otherwise Held.
func Worst(all []Result) string {
	worst := Held
	for _, r := range all {
		if r.Outcome == Broken {
			return Broken
		}
		if r.Outcome != Held {
			worst = CannotTell
		}
	}
	return worst
}
