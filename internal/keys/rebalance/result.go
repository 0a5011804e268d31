package rebalance

import (
	"fmt"
	"slices"

	"slotbench/internal/redis/slot"
)

// Result holds a plan, with figures for comparison: the current state, the
// result of valkey-cli's rule, and the lower bounds.
type Result struct {
	Problem *Problem // the solved problem; if Tightened is set, its Tolerance is lower than requested
	Before  *Outcome
	Plan    *Outcome
	Whole   *Outcome // the plan before Economize removed moves from it
	Counted *Outcome // the result of valkey-cli's rule, from ByCount
	Bound   float64  // the lower bound on Whole.Moved
	Floors  []Floor  // by measure
	// Tightened reports whether the search used a lower tolerance than
	// requested, because balancing by count would give a more even result.
	Tightened bool
	// Stopped reports whether the search was ended early.
	Stopped bool
}

// sameImbalance is the tolerance within which two imbalances count as equal.
const sameImbalance = 1e-9

// Search solves a problem. The plan is at least as even as the result of
// balancing by slot count. If that result is more even than the tolerance
// requires, Search lowers the tolerance.
func Search(p *Problem) (*Result, error) {
	r, err := newResult(p)
	if err != nil {
		return nil, err
	}
	r.Plan = p.Assess(Solve(p.correction()))
	floor := 1.0
	for _, f := range r.Floors {
		floor = max(floor, f.Imbalance)
	}
	worst := r.Counted.Worst()
	if floor > 1+p.Tolerance {
		worst = max(worst, floor*(1+p.GiantTolerance))
	}
	if !slices.Contains(p.Pinned, true) && r.Plan.Worst() > worst+sameImbalance {
		tight := *p
		tight.Tolerance = max(0, worst/floor-1)
		r.Problem, r.Tightened = &tight, true
		r.Plan = tight.Assess(Solve(tight.correction()))
		if r.Plan.Worst() > worst+sameImbalance {
			r.Plan = r.Counted
		}
	}
	r.Whole = r.Plan
	r.Bound = r.Problem.Tighten(r.Problem.Bound(), r.Plan.Moved)
	r.Stopped = p.stopped()
	return r, nil
}

// Judge returns the result for a plan that was made earlier, without a search.
func Judge(p *Problem, after *slot.Topology) (*Result, error) {
	r, err := newResult(p)
	if err != nil {
		return nil, err
	}
	r.Plan = p.Assess(after)
	r.Whole = r.Plan
	r.Bound = p.Bound()
	return r, nil
}

// newResult returns a result with all that does not depend on the plan.
func newResult(p *Problem) (*Result, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	counted, err := ByCount(p.Before, p.Weights, CountThreshold)
	if err != nil {
		return nil, err
	}
	r := &Result{Problem: p, Before: p.Assess(p.Before), Counted: p.Assess(counted)}
	for m := range p.Loads {
		r.Floors = append(r.Floors, p.Floor(m))
	}
	return r, nil
}

// At returns the same plans, reassessed with the given slot costs.
func (r *Result) At(cost []float64) *Result {
	p, out := *r.Problem, *r
	p.Cost, p.SlotPrice = cost, 0
	out.Problem = &p
	out.Before, out.Plan, out.Counted = p.Assess(r.Before.After), p.Assess(r.Plan.After), p.Assess(r.Counted.After)
	out.Whole = p.Assess(r.Whole.After)
	out.Bound = p.Tighten(p.Bound(), out.Whole.Moved)
	return &out
}

// Within reports whether the plan r.Whole keeps every node within its limits.
// Bound is valid only for these limits, which follow from the tolerance. A
// limit is raised only for a node with a slot that is too heavy for every node,
// or if some node must hold several heavy slots.
func (r *Result) Within() bool {
	st := r.Problem.stateAfter(r.Whole.After)
	for i := range st.load {
		if st.overload(i) > slack {
			return false
		}
	}
	return true
}

// Gap returns how far the plan's cost is above the bound, relative to the
// bound.
func (r *Result) Gap() float64 {
	if r.Bound == 0 {
		return 0
	}
	return r.Plan.Moved/r.Bound - 1
}

// String returns the result in one line.
func (r *Result) String() string {
	return fmt.Sprintf("moves %.6g, bound %.6g, gap %.2f %%; imbalance %.4f", r.Plan.Moved, r.Bound, 100*r.Gap(), r.Plan.Worst())
}
