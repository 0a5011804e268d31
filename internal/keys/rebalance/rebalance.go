// Package rebalance measures skew, decides which slots should move to which
// node, and calculates how close the plan is to the best possible one. It opens
// no files or connections, reads no clock, and uses only fixed random seeds, so
// that equal problems always have equal plans. It also schedules the moves, and
// defines the plan file.
//
// It is NP-hard to balance slots at the lowest cost. The package therefore
// searches for a good plan, and compares it with a lower bound that no plan can
// beat: see Bound and Floor.
package rebalance

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// BalancerTolerance is how far analyze balance and a balanced local cluster let a node exceed its fair
// share. A smaller tolerance would move slots needlessly, since sizes change and samples are not exact.
const BalancerTolerance = 0.02

// Problem describes a cluster that is to be balanced.
type Problem struct {
	// Before holds the current owner of each slot. Every slot must have one. New
	// nodes are in Before.Nodes, and own no slots.
	Before *slot.Topology
	// Weights holds the relative shares of the nodes, in any unit. If it is nil,
	// all are equal. A node of weight 0 loses all its slots.
	Weights []float64
	// Loads holds the measures to balance. Loads[m][s] is the load of slot
	// s by measure m.
	Loads [][]float64
	// Cost is the cost of moving each slot, usually its bytes.
	Cost []float64
	// SlotPrice is the fixed part of Cost. It is the same for every slot,
	// even an empty one.
	SlotPrice float64
	// Tolerance is how far a node may exceed its target: 0.01 is one percent.
	Tolerance float64
	// GiantTolerance applies to a node with a giant, a slot that is too heavy
	// for every node. It is how far the node's load may exceed the giant's
	// load. Such a node stays the fullest, so there is little point in moving
	// many light slots away from it. If GiantTolerance is less than Tolerance,
	// Tolerance applies.
	GiantTolerance float64
	// Pinned is set for slots that must not move. It may be nil.
	Pinned []bool
	// Contiguity is how much more a plan may cost if it splits fewer slot
	// ranges: 0.005 is half a percent.
	Contiguity float64
	// EqualShares makes Search begin by giving new nodes their share of the slots, in
	// few ranges, and by dividing the slots of nodes that leave likewise.
	EqualShares bool
	// Joining holds the ids of nodes that count as new, although an interrupted plan has
	// given them some slots.
	Joining []string
	// Closing Stop ends the search early, with the best plan found so far. If
	// Stop is nil, the search always runs to completion.
	Stop <-chan struct{}

	limits []float64 // for Place: the most that a node may have, by measure
}

// stopped reports whether the search must end.
func (p *Problem) stopped() bool {
	select {
	case <-p.Stop:
		return true
	default:
		return false
	}
}

// Validate checks p. The error lists everything that is invalid.
func (p *Problem) Validate() error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	slots, nodes := int(p.Before.Count()), len(p.Before.Nodes)
	if nodes == 0 {
		return errors.New("there are no nodes")
	}
	if p.Weights != nil && len(p.Weights) != nodes {
		fault("%d weights for %d nodes", len(p.Weights), nodes)
	}
	for i, w := range p.Weights {
		if !(w >= 0) || math.IsInf(w, 1) {
			fault("weight %v of node %d: want a non-negative number", w, i)
		}
	}
	if p.Weights != nil && !(lists.Sum(p.Weights) > 0) {
		fault("every node has weight 0: no node is left to own the slots")
	}
	if len(p.Loads) == 0 {
		fault("there is no measure to balance")
	}
	for _, loads := range append([][]float64{p.Cost}, p.Loads...) {
		if len(loads) != slots {
			fault("%d loads for %d slots", len(loads), slots)
		}
		for s, load := range loads {
			if !(load >= 0) || math.IsInf(load, 1) {
				fault("slot %d has load %v", s, load)
				break
			}
		}
	}
	if !(p.Tolerance >= 0) || math.IsInf(p.Tolerance, 1) {
		fault("tolerance %v: want a non-negative number", p.Tolerance)
	}
	return errors.Join(append(faults, p.checkOwners())...)
}

// checkOwners returns an error if a slot has no owner, or is pinned to a node
// that must lose all slots.
func (p *Problem) checkOwners() error {
	if p.Pinned != nil && len(p.Pinned) != int(p.Before.Count()) {
		return fmt.Errorf("%d pin flags for %d slots", len(p.Pinned), p.Before.Count())
	}
	for s := range int(p.Before.Count()) {
		owner := p.Before.Owner(slot.Slot(s))
		switch {
		case owner == slot.NoOwner:
			return fmt.Errorf("slot %d has no owner (%d slots have none): every slot must be served before it can be moved", s, p.Before.Slots(slot.NoOwner))
		case p.pinned(s) && owner < len(p.Weights) && p.Weights[owner] == 0:
			return fmt.Errorf("slot %d is pinned to node %d, which is to be emptied", s, owner)
		}
	}
	return nil
}

func (p *Problem) pinned(s int) bool { return p.Pinned != nil && p.Pinned[s] }

func (p *Problem) weight(node int) float64 {
	if p.Weights == nil {
		return 1
	}
	return p.Weights[node]
}

// Targets returns the load that every node has in perfect balance, as
// [measure][node].
func (p *Problem) Targets() [][]float64 {
	weights := float64(len(p.Before.Nodes))
	if p.Weights != nil {
		weights = lists.Sum(p.Weights)
	}
	targets := make([][]float64, len(p.Loads))
	for m, loads := range p.Loads {
		total := lists.Sum(loads)
		targets[m] = make([]float64, len(p.Before.Nodes))
		for i := range targets[m] {
			targets[m][i] = total * p.weight(i) / weights
		}
	}
	return targets
}

// Outcome is the result of a plan, with its cost.
type Outcome struct {
	After *slot.Topology
	// Loads holds the loads of the nodes after the plan, as [measure][node].
	Loads [][]float64
	// Imbalance is the largest ratio of load to target, by measure. 1 is
	// perfect balance. It is infinite if a node that should be empty has load.
	Imbalance []float64
	Moved     float64 // the cost of the plan, in the unit of Problem.Cost
	Slots     int     // the number of slots that move
	Fragments int     // the total number of slot ranges of all nodes
}

// Assess returns the outcome of a change from p.Before to after.
func (p *Problem) Assess(after *slot.Topology) *Outcome {
	o := &Outcome{After: after, Loads: make([][]float64, len(p.Loads)), Imbalance: make([]float64, len(p.Loads)), Fragments: Fragments(after)}
	for s := range p.Cost {
		if after.Owner(slot.Slot(s)) != p.Before.Owner(slot.Slot(s)) {
			o.Moved += p.Cost[s]
			o.Slots++
		}
	}
	targets := p.Targets()
	for m, loads := range p.Loads {
		o.Loads[m] = make([]float64, len(after.Nodes))
		for s, load := range loads {
			o.Loads[m][after.Owner(slot.Slot(s))] += load
		}
		for i, load := range o.Loads[m] {
			if load > 0 {
				o.Imbalance[m] = max(o.Imbalance[m], load/targets[m][i])
			}
		}
	}
	return o
}

// Worst returns the largest imbalance of all measures.
func (o *Outcome) Worst() float64 { return slices.Max(o.Imbalance) }

// Fragments returns the total number of slot ranges of all nodes.
func Fragments(t *slot.Topology) int {
	fragments := 0
	for s := range int(t.Count()) {
		if s == 0 || t.Owner(slot.Slot(s)) != t.Owner(slot.Slot(s-1)) {
			fragments++
		}
	}
	return fragments
}

// Moves returns the moves that lead from one topology to another, in ascending
// order of the slots.
func Moves(before, after *slot.Topology) []PlanMove {
	moves := []PlanMove{}
	for s := range int(before.Count()) {
		from, to := before.Owner(slot.Slot(s)), after.Owner(slot.Slot(s))
		if from == to {
			continue
		}
		if n := len(moves); n > 0 && moves[n-1].End == s-1 && moves[n-1].From == from && moves[n-1].To == to {
			moves[n-1].End = s
			continue
		}
		moves = append(moves, PlanMove{s, s, from, to})
	}
	return moves
}
