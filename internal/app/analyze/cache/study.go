package cache

import (
	"context"
	"slices"

	"slotbench/internal/keys/hitcurve"
)

// study holds the simulations so far. Once its context has ended, it adds none.
type study struct {
	sample    *hitcurve.Sample
	simulator *hitcurve.Simulator
	policies  []hitcurve.Policy
	points    [][]hitcurve.Point // by policy, in ascending order
}

// add simulates every policy at further sizes.
func (st *study) add(ctx context.Context, sizes ...int64) {
	var trials []hitcurve.Trial
	for _, bytes := range sizes {
		if st.index(bytes) >= 0 {
			continue
		}
		for _, policy := range st.policies {
			trials = append(trials, hitcurve.Trial{Policy: policy, Bytes: bytes})
		}
	}
	points, err := st.simulator.Run(ctx, trials...)
	if err != nil {
		return
	}
	for i, p := range points {
		st.points[i%len(st.policies)] = append(st.points[i%len(st.policies)], p)
	}
	for i := range st.points {
		st.points[i] = st.sample.Arrange(st.points[i])
	}
}

func (st *study) index(bytes int64) int {
	return slices.IndexFunc(st.points[0], func(p hitcurve.Point) bool { return p.Bytes == bytes })
}

// at returns the first policy's point for a size that was added.
func (st *study) at(bytes int64) Point { return pointOf(st.points[0][st.index(bytes)]) }

// curves returns the points that have a figure.
func (st *study) curves() []Curve {
	curves := make([]Curve, len(st.policies))
	for i, policy := range st.policies {
		curves[i] = Curve{Policy: policy, Points: []Point{}}
		for _, simulated := range st.points[i] {
			if p := pointOf(simulated); p.Hits != nil {
				curves[i].Points = append(curves[i].Points, p)
			}
		}
	}
	return curves
}

// kneeGap is how far the hit ratio at the knee may be below the best.
const kneeGap = 0.01

// knee returns the smallest size that is nearly as good as the best one, if the
// traffic supports any.
func (st *study) knee() []int64 {
	points := st.curves()[0].Points
	best := 0.0
	for _, p := range points {
		best = max(best, *p.Hits)
	}
	for _, p := range points {
		if *p.Hits >= best-kneeGap {
			return []int64{p.Bytes}
		}
	}
	return nil
}

// bisections is how often sizeFor halves the gap between two sizes of the curve, which
// leaves about 1 % of the size.
const bisections = 5

// sizeFor returns the smallest size that gives a hit ratio, if the traffic shows one. Where
// the traffic is too short for a figure, the lower bound counts.
func (st *study) sizeFor(ctx context.Context, hits float64) []int64 {
	points := st.points[0]
	at := slices.IndexFunc(points, func(p hitcurve.Point) bool { return p.Hits >= hits })
	if at < 0 {
		return nil
	}
	low, high := points[max(at-1, 0)].Bytes, points[at].Bytes
	for range bisections {
		middle := st.sample.RoundUp((low + high) / 2)
		if middle >= high {
			break
		}
		p, err := st.simulator.Run(ctx, hitcurve.Trial{Policy: st.policies[0], Bytes: middle})
		if err == nil && p[0].Hits >= hits {
			high = middle
		} else {
			low = middle
		}
	}
	st.add(ctx, high)
	return []int64{high}
}
