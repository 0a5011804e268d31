package rebalance

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/slot"
)

// Bound returns a lower bound on the cost: no plan within the tolerance costs
// less.
//
// Every node must shed the load above its limit, so Bound computes a lower
// bound for each node and returns the sum. For one node and one measure, the
// bound is the cost of the cheapest slots that carry at least the excess load.
// If fractions of slots are allowed (the linear relaxation), that cost can be
// computed exactly. If slots are large, a step-limited branch and bound gets
// closer to the cost with whole slots. With several measures, Bound takes the
// largest per-measure cost or, if it is larger, the dual value of the
// relaxation that has all measures as constraints.
//
// A node that leaves the cluster loses all slots. A giant is a slot that alone
// exceeds every node's limit. A node with a giant only has to lose the load
// above the size of the giant.
func (p *Problem) Bound() float64 {
	st := newState(p)
	total := 0.0
	for i := range st.load {
		total += st.nodeBound(i)
	}
	return total
}

// Tighten tries to raise bound, but only if moved (the cost of a known plan)
// exceeds it by more than the gap that the search aims for. Such a gap may
// arise because heavy slots compete for the same nodes, which a step-limited
// search can prove. Tighten returns the old bound if it cannot raise it.
func (p *Problem) Tighten(bound, moved float64) float64 {
	if !p.costIsLoad() || moved <= bound*max(goodEnough, 1+p.Contiguity) {
		return bound
	}
	return max(bound, prove(newState(p), bound, moved))
}

func (st *state) nodeBound(node int) float64 {
	items := st.movable(node)
	if st.leaves(node) {
		return sumAt(st.p.Cost, items)
	}
	excess := st.excess(node)
	bound := 0.0
	exceeded := active(excess)
	for _, m := range exceeded {
		_, least := cheapestCover(st, items, m, excess[m])
		bound = max(bound, least)
	}
	if len(exceeded) > 1 {
		_, dual := multipliers(st, items, excess)
		bound = max(bound, dual)
	}
	return bound
}

// Floor is a lower bound on the imbalance: no distribution of whole slots is
// more even. It also holds the slots that cause this bound.
type Floor struct {
	Measure   int
	Imbalance float64 // load over target
	// Slots holds the slots that cause the floor. If Together is 1, it
	// holds a single slot that is too heavy. If Together is larger, at
	// least one node must hold that many of the slots. If no slots prevent
	// a perfect balance, Slots is empty.
	Slots    []slot.Slot
	Together int
}

// maxFloorSlots is the largest number of slots in Floor.Slots.
const maxFloorSlots = 16

// Floor returns the highest floor that it can prove for a measure. The floor is
// at least 1, which is perfect balance. It can be higher because of the
// heaviest slot, or by the pigeonhole principle: with N nodes, some node must
// hold k+1 of the k·N+1 heaviest slots, and these weigh at least as much as the
// k+1 lightest of them.
func (p *Problem) Floor(m int) Floor {
	f := Floor{Measure: m, Imbalance: 1}
	target := slices.Max(p.Targets()[m])
	if target == 0 {
		return f
	}
	order := byLoad(p.Loads[m])
	if heaviest := p.Loads[m][order[0]]; heaviest > target {
		f.Imbalance, f.Slots, f.Together = heaviest/target, []slot.Slot{slot.Slot(order[0])}, 1
	}
	if level, k := pigeonhole(p, m, order); level > f.Imbalance {
		f.Imbalance, f.Together = level, k+1
		for _, s := range order[:min(k*p.owners()+1, maxFloorSlots)] {
			f.Slots = append(f.Slots, slot.Slot(s))
		}
	}
	return f
}

// owners returns the number of nodes that may own slots.
func (p *Problem) owners() int {
	n := 0
	for i := range p.Before.Nodes {
		if p.weight(i) > 0 {
			n++
		}
	}
	return n
}

// byLoad returns the slots in the order of their load, the heaviest first.
func byLoad(loads []float64) []int {
	order := make([]int, len(loads))
	for s := range order {
		order[s] = s
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(loads[b], loads[a]), a-b) })
	return order
}

// pigeonhole returns the highest floor that follows from the pigeonhole
// principle, and the k that gives it. It tries every k > 0: some node must hold
// k+1 of the heaviest slots. The floor is relative to the largest target.
func pigeonhole(p *Problem, m int, order []int) (level float64, at int) {
	loads, nodes := p.Loads[m], p.owners()
	target := slices.Max(p.Targets()[m])
	if target == 0 {
		return 0, 0
	}
	heaviest := make([]float64, len(order)+1) // heaviest[i] is the load of the i heaviest slots together
	for i, s := range order {
		heaviest[i+1] = heaviest[i] + loads[s]
	}
	for k := 1; k*nodes < len(order); k++ {
		last := k*nodes + 1
		if together := (heaviest[last] - heaviest[last-k-1]) / target; together > level {
			level, at = together, k
		}
	}
	return level, at
}

// SlotsToFloor returns how many more slots the fullest node would have to lose
// after a plan, heaviest first, to come within the tolerance of the floor f. It
// returns 0 if the node is already within the tolerance.
func (p *Problem) SlotsToFloor(after *Outcome, f Floor) int {
	targets, fullest, most := p.Targets()[f.Measure], -1, 0.0
	for i, load := range after.Loads[f.Measure] {
		if targets[i] > 0 && load/targets[i] > most {
			fullest, most = i, load/targets[i]
		}
	}
	if fullest < 0 {
		return 0
	}
	over := (most - f.Imbalance*(1+p.Tolerance)) * targets[fullest]
	var loads []float64
	for s, load := range p.Loads[f.Measure] {
		if after.After.Owner(slot.Slot(s)) == fullest && !p.pinned(s) && !slices.Contains(f.Slots, slot.Slot(s)) {
			loads = append(loads, load)
		}
	}
	slices.SortFunc(loads, func(a, b float64) int { return cmp.Compare(b, a) })
	slots := 0
	for over > slack*targets[fullest] && slots < len(loads) {
		over -= loads[slots]
		slots++
	}
	return slots
}
