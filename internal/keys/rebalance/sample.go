package rebalance

import (
	"math"
	"slices"

	"slotbench/internal/base/dist"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Sample is recorded traffic: the requests of each slot, in three parts of about
// equal size.
//
// A short recording has far fewer requests than a cluster has slots. A plan that is
// made from the raw counts moves the slots that happened to be requested, and looks
// perfect on those counts only. So the first two parts are used for planning (see
// Estimate), and the third is held out to score the plan.
type Sample struct {
	parts  [3][]float64
	totals [3]float64

	// These describe each slot, over all parts.
	shares  []float64
	scatter []float64 // the variance of its share between the parts, times their size
}

// NewSample returns the sample with these parts.
func NewSample(parts [3][]float64) *Sample {
	s := &Sample{parts: parts}
	for i, part := range parts {
		s.totals[i] = lists.Sum(part)
	}
	for at := range parts[0] {
		counts := [3]float64{parts[0][at], parts[1][at], parts[2][at]}
		share, scatter := s.pool(counts)
		s.shares = append(s.shares, share)
		s.scatter = append(s.scatter, scatter)
	}
	return s
}

// pool takes a sum over the requests of each part. It returns the mean for a request,
// and the variance for a request that the differences between the parts imply.
func (s *Sample) pool(sums [3]float64) (mean, variance float64) {
	mean = lists.Sum(sums[:]) / max(s.Requests(), 1)
	for i, sum := range sums {
		off := sum - mean*s.totals[i]
		variance += off * off / max(s.totals[i], 1) / float64(len(sums)-1)
	}
	return mean, variance
}

// Requests returns the size of the sample.
func (s *Sample) Requests() float64 { return lists.Sum(s.totals[:]) }

// HeldOutRequests returns the size of the part that scores plans.
func (s *Sample) HeldOutRequests() float64 { return s.totals[2] }

// HeldOut returns the requests of each slot in the part that scores plans, scaled to
// the size of the sample.
func (s *Sample) HeldOut() []float64 {
	if s.totals[2] == 0 {
		return scaled(s.shares, s.Requests())
	}
	return scaled(s.parts[2], s.Requests())
}

// ScaledTo returns the requests of each slot in all parts, scaled to a total.
func (s *Sample) ScaledTo(total float64) []float64 { return scaled(s.shares, total) }

// scaled returns loads in the same proportions that add up to total.
func scaled(loads []float64, total float64) []float64 {
	factor := total / max(lists.Sum(loads), slack)
	return lists.Map(loads, func(load float64) float64 { return load * factor })
}

// Interval is an estimate with its 95 % confidence interval.
type Interval struct {
	Estimate float64 `json:"estimate"`
	Low      float64 `json:"low"`
	High     float64 `json:"high"`
}

// The chance that the truth lies beyond one end of an interval, and the standard
// deviations that go with it.
const (
	tail       = 0.025
	deviations = dist.Normal95
)

// Imbalance returns the largest ratio of a node's requests to its target, if the slots
// have these owners. The owners must not have been chosen with the help of the sample.
func (s *Sample) Imbalance(p *Problem, owners *slot.Topology) Interval {
	return s.imbalance(p, owners, s.shares, s.Requests())
}

// Score is Imbalance for a plan that was made from Estimate. It uses only the part
// that is held out.
func (s *Sample) Score(p *Problem, owners *slot.Topology) Interval {
	return s.imbalance(p, owners, scaled(s.HeldOut(), 1), s.HeldOutRequests())
}

// imbalance returns the interval that follows from the shares of the slots among some
// requests. The upper end is wrong only if the busiest node was underestimated. The
// lower end is wrong if any node was overestimated, so it divides its risk among them.
func (s *Sample) imbalance(p *Problem, owners *slot.Topology, shares []float64, requests float64) Interval {
	in := Interval{Low: 1}
	lowDeviations := dist.NormalQuantile(1 - tail/float64(len(owners.Nodes)))
	for node := range owners.Nodes {
		values := p.overTarget(owners, node)
		ratio := dot(values, shares)
		deviation := s.deviation(values, requests)
		in.Estimate = max(in.Estimate, ratio)
		in.Low = max(in.Low, ratio-lowDeviations*deviation)
		in.High = max(in.High, min(ratio+deviations*deviation, slices.Max(values)))
	}
	return in
}

// Gain returns by how much the held-out requests show a plan to lower the imbalance,
// and the standard deviation of that figure. Each node after the plan is compared with
// the node that was the busiest in planning; the least certain comparison counts.
func (s *Sample) Gain(p *Problem, estimate []float64, after *slot.Topology) (gain, deviation float64) {
	var busiest []float64
	for node := range p.Before.Nodes {
		if values := p.overTarget(p.Before, node); busiest == nil || dot(values, estimate) > dot(busiest, estimate) {
			busiest = values
		}
	}
	shares := scaled(s.HeldOut(), 1)
	gain = math.Inf(1)
	for node := range after.Nodes {
		values := p.overTarget(after, node)
		for at := range values {
			values[at] = busiest[at] - values[at]
		}
		g := dot(values, shares)
		if d := s.deviation(values, s.HeldOutRequests()); g-deviations*d < gain-deviations*deviation {
			gain, deviation = g, d
		}
	}
	return gain, deviation
}

// IsSignificant reports whether chance cannot explain a gain.
func IsSignificant(gain, deviation float64) bool { return gain > deviations*deviation }

// RequestsToShow returns the size of a sample that would show a gain to be significant
// nine times in ten, if its standard deviation in this sample is the given one.
func (s *Sample) RequestsToShow(gain, deviation float64) float64 {
	return s.Requests() * math.Pow((deviations+dist.NormalQuantile(0.9))*deviation/gain, 2)
}

// overTarget returns a value for each slot, whose mean over all requests is the ratio
// of a node's requests to its target. All are 0 for a node that leaves.
func (p *Problem) overTarget(owners *slot.Topology, node int) []float64 {
	values := make([]float64, owners.Count())
	if p.weight(node) == 0 {
		return values
	}
	weights := 0.0
	for i := range owners.Nodes {
		weights += p.weight(i)
	}
	for at := range slot.In(owners.Owned(node)) {
		values[at] = weights / p.weight(node)
	}
	return values
}

// driftRatio is the 99th percentile of a variance that is estimated from three parts,
// as a multiple of the true one.
const driftRatio = 4.6

// deviation returns the standard deviation of the mean of values, which has one for
// each slot, over some requests. It takes the largest of three estimates. One assumes
// independent requests. One adds up how much each slot varies between the parts, which
// is more if requests come in bursts. One is how much the mean itself varies between
// the parts, if that shows that the traffic has shifted.
func (s *Sample) deviation(values []float64, requests float64) float64 {
	mean, drift := s.pool([3]float64{dot(values, s.parts[0]), dot(values, s.parts[1]), dot(values, s.parts[2])})
	var independent, bursty float64
	for at, value := range values {
		square := (value - mean) * (value - mean)
		independent += square * s.shares[at]
		bursty += square * s.scatter[at]
	}
	variance := max(independent, bursty)
	if drift > driftRatio*variance {
		variance = drift
	}
	requests = max(requests, 1)
	oneMore := (slices.Max(values) - slices.Min(values)) / requests // keeps a sample without variance from looking exact
	return math.Sqrt(variance/requests + oneMore*oneMore)
}

func dot(a, b []float64) (sum float64) {
	for i, x := range a {
		sum += x * b[i]
	}
	return sum
}
