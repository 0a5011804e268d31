package plan

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// traffic is a recording whose requests are to be balanced.
type traffic struct {
	*rebalance.Sample
	estimate      []float64 // the requests that each slot can expect
	seconds       float64   // the length of the recording; 0 if it is unknown
	opsAre        string    // see keyset.Summary.OpsAre
	byTime        bool      // see keyset.Summary.OpsInThirds
	keysAreLogged bool      // the inputs name only requested keys, so the costs of slots are unknown
}

// traffic returns the recording in the inputs. It returns nil if requests are not to be
// balanced, or if the inputs give totals, which are taken as exact.
func (o *Options) traffic(s *keyset.Summary) *traffic {
	logged := s.LoggedRequests > 0 && s.LoggedRequests == s.Ops
	if !slices.Contains(o.balanced(), Ops) || (!logged && s.Counted == 0) {
		return nil
	}
	thirds, byTime := s.OpsInThirds(slot.Count(o.Slots))
	t := &traffic{Sample: rebalance.NewSample(thirds), seconds: s.Counted.Seconds(), byTime: byTime, keysAreLogged: s.KeysAreLogged()}
	t.opsAre = s.OpsAre()
	var keys []float64
	if !t.keysAreLogged {
		keys = Loads(s, slot.Count(o.Slots))[Keys]
	}
	t.estimate = t.Estimate(o.owners(), keys)
	for _, in := range s.Inputs {
		if in.Format == keyset.Monitor {
			t.seconds = max(t.seconds, in.Period.Seconds())
		}
	}
	return t
}

// OpsSample says how certain a plan by recorded requests is.
type OpsSample struct {
	Requests    float64 `json:"requests"`
	Seconds     float64 `json:"seconds,omitempty"`
	HeldOut     float64 `json:"held_out_requests"` // they score the plan, which has not seen them
	SplitByTime bool    `json:"split_by_time"`     // else at random, which assumes independent requests

	// Before and After are the busiest node's requests, divided by its fair share.
	Before rebalance.Interval `json:"before"`
	After  rebalance.Interval `json:"after"`

	// WithinNoise is set if no slot moves because the sample cannot show a gain.
	// NeededRequests is then the size of a sample that would show a gain of NeededFor,
	// unless the busiest node is known closely enough.
	WithinNoise    bool    `json:"gain_within_noise"`
	NeededFor      float64 `json:"needed_for_gain,omitempty"`
	NeededRequests float64 `json:"needed_requests,omitempty"`
	NeededSeconds  float64 `json:"needed_seconds,omitempty"`

	opsAre string
	vague  bool // slots move, but the result may be notably less even than the plan aims for
}

// notableGain is the smallest gain for which a longer recording is advised.
const notableGain = 0.05

// vagueFactor is by how much the interval after a plan may exceed its aim
// before a longer recording is advised.
const vagueFactor = 1.15

// score judges a plan by the requests that it has not seen. If they cannot show that
// it gains anything, and no slot has to move for another reason, it cancels the plan.
func (o *Options) score(t *traffic, found *rebalance.Result, withheld bool) *OpsSample {
	p := found.Problem
	s := &OpsSample{
		Requests:    t.Requests(),
		Seconds:     t.seconds,
		HeldOut:     t.HeldOutRequests(),
		opsAre:      t.opsAre,
		SplitByTime: t.byTime,
		Before:      t.Imbalance(p, p.Before),
	}
	ops := slices.Index(o.balanced(), Ops)
	best := found.Floors[ops].Imbalance
	expected := found.Before.Imbalance[ops] - found.Plan.Imbalance[ops]
	gain, deviation := t.Gain(p, t.estimate, found.Plan.After)
	switch {
	case withheld:
	case found.Plan.Slots == 0:
		s.WithinNoise = o.isWithin(found, ops) && s.Before.High > best*(1+o.Tolerance) && best <= 1+o.Tolerance
		deviation = (s.Before.High - s.Before.Estimate) / 2 * math.Sqrt(s.Requests/max(s.HeldOut, 1))
	case rebalance.IsSignificant(gain, deviation), o.mustMove(found):
		s.After = t.Score(p, found.Plan.After)
		s.vague = s.After.High > vagueFactor*found.Plan.Imbalance[ops]
		return s
	default:
		s.WithinNoise = true
		found.Plan = found.Before
		found.Whole = found.Before
	}
	s.After = s.Before
	if s.WithinNoise && s.Before.High > best+notableGain {
		s.NeededFor = max(min(expected, s.Before.High-best), notableGain)
		s.NeededRequests = roundUp(max(2*s.Requests, t.RequestsToShow(s.NeededFor, deviation)))
		s.NeededSeconds = roundUp(s.Seconds * s.NeededRequests / s.Requests)
	}
	return s
}

// isWithin reports whether a measure is within the tolerance before the plan.
func (o *Options) isWithin(found *rebalance.Result, measure int) bool {
	return found.Before.Imbalance[measure] <= found.Floors[measure].Imbalance*(1+o.Tolerance)
}

// mustMove reports whether slots have to move whatever the requests are: a node leaves
// or is empty, or another measure is uneven.
func (o *Options) mustMove(found *rebalance.Result) bool {
	if found.Problem.Resizes() {
		return true
	}
	for i, m := range o.balanced() {
		if m != Ops && !o.isWithin(found, i) {
			return true
		}
	}
	return false
}

// roundUp rounds up to a whole number with two significant digits.
func roundUp(x float64) float64 {
	unit := math.Pow(10, max(0, math.Floor(math.Log10(x))-1))
	return math.Ceil(x/unit) * unit
}

// FormatInterval formats the interval of a ratio, rounded outwards.
func FormatInterval(in rebalance.Interval) string {
	return fmt.Sprintf("%.2f to %.2f", math.Floor(100*in.Low)/100, math.Ceil(100*in.High)/100)
}

// count formats a number of requests, or of what the servers have counted in their place.
func (s *OpsSample) count(n float64) string {
	if s.opsAre != "" {
		return human.Count(int64(n)) + " " + s.opsAre
	}
	return human.Counted(int64(n), "request")
}

// noMove says why no slot moves, and what would settle the question.
func (s *OpsSample) noMove(by string) []human.Line {
	return human.Say(fmt.Sprintf("No slot moves: among %s, a gain would be within the noise. The slot skew by %s is %s "+
		"(95 %% interval).", s.count(s.Requests), by, FormatInterval(s.Before)))
}

// recordLonger names the ways to get more requests.
const recordLonger = "record for longer, or raise --monitor or --count-for"

// tooFew says how long a recording must be to show a gain.
func (s *OpsSample) tooFew() notice.Notice {
	needed := s.count(s.NeededRequests)
	if s.NeededSeconds > 0 {
		needed = fmt.Sprintf("%s (%s)", human.Seconds(s.NeededSeconds), needed)
	}
	return tooFewRequests.Newf("Too few operations: %s. It takes about %s to show a gain of %.2f.", recordLonger, needed, s.NeededFor)
}

// method says where the figures after the plan come from.
func (s *OpsSample) method() string {
	third := "a random third"
	if s.SplitByTime {
		third = "the last third"
	}
	return fmt.Sprintf("The ops afterwards, and their 95 %% interval, come from %s of the %s, which the plan has not seen.",
		third, s.count(s.Requests))
}

// Remeasured notes the requests of each slot after the moves, in three parts, and returns
// their imbalance. What the report calls "after" then has these in place of the forecast,
// scaled to the same sum.
func (r *Report) Remeasured(thirds [3][]float64) rebalance.Interval {
	sample := rebalance.NewSample(thirds)
	measured := sample.Imbalance(r.result.Problem, r.after)
	r.measured = &measured
	r.scored.Loads = slices.Clone(r.scored.Loads)
	r.scored.Loads[Ops] = sample.ScaledTo(float64(r.Ops))
	r.setAfter(r.after)
	return measured
}
