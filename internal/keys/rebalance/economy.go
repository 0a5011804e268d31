package rebalance

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// The cost of executing a plan. Each slot takes time, and so does its load.
// Each additional range makes the slot map longer in every client.
const (
	slotPrice  = 1e-4 // as a share of an average node's load: moving 100 slots must improve the balance by 1%
	rangePrice = 8    // as a multiple of slotPrice
	loadPrice  = 0.1  // for moving the load of an average node
	// fewSlots is the number of slots that can be relied on to move within seconds. A
	// larger group is worth moving only if it holds enough data: the mean cost
	// of its slots must be at least 1.5 times Problem.SlotPrice.
	fewSlots = 500
)

// Economize makes the plan cheaper to execute. Light slots leave their node in
// whole ranges if the result is just as even. Sometimes a single heavy slot
// keeps a node too full. Unless the argument all is true, such a node also
// keeps the light slots whose move would gain little. r.Whole always includes
// the moves of those slots.
func (r *Result) Economize(all bool) {
	r.Whole = r.Problem.Assess(r.Problem.correction().gather(r.Plan).After)
	r.Plan = r.Whole
	if !all && !r.Problem.EqualShares { // relieving the fullest node is what nodes are added for
		r.Plan = r.Problem.bestTradeOff(r.Whole)
	}
}

// bestTradeOff returns the best of three plans, judged by both cost and balance.
// The first plan leaves out the slots that are not worth moving. The second is
// the cheapest other plan that is as even as the first. The third moves nothing.
func (p *Problem) bestTradeOff(whole *Outcome) *Outcome {
	part := p.worthwhile(whole)
	if part.Slots == whole.Slots {
		return whole
	}
	modest := *p
	modest.GiantTolerance = (1+max(p.Tolerance, p.GiantTolerance))*(1+p.Tolerance)*part.Worst()/whole.Worst() - 1
	best, most := p.Assess(p.Before), p.stateAfter(p.Before).worth()
	for _, plan := range []*Outcome{part, modest.gather(p.Assess(Solve(&modest)))} {
		if worth := p.stateAfter(plan.After).worth(); worth > most {
			best, most = plan, worth
		}
	}
	return best
}

// worth returns a value for comparing states. A high overload lowers it, and so
// does a high cost of reaching the state.
func (st *state) worth() float64 {
	overload, _ := st.overloadAndCost()
	return -overload - st.effort()
}

// effort returns the cost of reaching a state, as a multiple of an average
// node's load.
func (st *state) effort() float64 {
	moved := st.moved()
	effort := slotPrice * float64(len(moved)+rangePrice*Fragments(st.topology()))
	for m, loads := range st.p.Loads {
		for _, s := range moved {
			effort += loadPrice * loads[s] / max(st.mean[m], slack)
		}
	}
	return effort
}

// worthwhile returns the plan without the moves that gain too little. Such a
// move takes light slots from a node that exceeds its tolerance even after the
// plan, and its range carries little load apart from heavy slots.
func (p *Problem) worthwhile(plan *Outcome) *Outcome {
	after, targets, light := plan.After.Clone(), p.Targets(), p.light()
	for _, move := range Moves(p.Before, plan.After) {
		var slots []int
		for s := move.Start; s <= move.End; s++ {
			if light[s] {
				slots = append(slots, s)
			}
		}
		cost := lists.SumOf(slots, func(s int) float64 { return p.Cost[s] - p.SlotPrice })
		worth, full := 0.0, false
		for m, loads := range p.Loads {
			if plan.Loads[m][move.From] <= targets[m][move.From]*(1+max(p.Tolerance, p.GiantTolerance)+slack) || targets[m][move.From] == 0 {
				continue
			}
			full, worth = true, max(worth, sumAt(loads, slots)/targets[m][move.From])
		}
		small := len(slots) > fewSlots && cost < p.SlotPrice/2*float64(len(slots))
		if full && (small || worth < slotPrice*float64(len(slots)+rangePrice)) {
			for _, s := range slots {
				after.SetOwner(slot.Slot(s), move.From)
			}
		}
	}
	return p.Assess(after)
}

// light reports, for each slot, whether it may move but has too little load to
// justify a range of its own.
func (p *Problem) light() []bool {
	light := make([]bool, len(p.Cost))
	for s := range light {
		light[s] = !p.pinned(s)
	}
	for _, loads := range p.Loads {
		heavy := slotPrice * (1 + rangePrice) * lists.Sum(loads) / float64(len(p.Before.Nodes))
		if used := slices.DeleteFunc(slices.Clone(loads), func(load float64) bool { return load == 0 }); p.EqualShares && len(used) > fewSlots {
			heavy = max(heavy, (1+rangePrice)*lists.Median(used)) // among few keys, two small ones would make a slot heavy
		}
		for s, load := range loads {
			light[s] = light[s] && (load < heavy || load == 0)
		}
	}
	return light
}

// gather returns a plan that is as even as the given one, but in which light
// slots leave each node in ranges, if that is cheaper than single slots.
func (p *Problem) gather(plan *Outcome) *Outcome {
	st, light := p.stateAfter(plan.After), p.light()
	for from := range st.load {
		if st.leaves(from) {
			continue
		}
		gathered := st.clone()
		gathered.gather(from, light)
		before, _ := st.overloadAndCost()
		if after, _ := gathered.overloadAndCost(); after <= before+slack && gathered.effort() < st.effort() {
			st = gathered
		}
	}
	return p.Assess(st.topology())
}

// gather replaces the light slots that a node loses. In their place, the node
// loses whole ranges with at least the same load.
func (st *state) gather(from int, light []bool) {
	lost := make([][]float64, len(st.load)) // the load that leaves, by receiver and measure
	var receivers []int
	for s, to := range st.owner {
		if st.home[s] != from || to == from || !light[s] {
			continue
		}
		if lost[to] == nil {
			lost[to], receivers = make([]float64, len(st.mean)), append(receivers, to)
		}
		for m, loads := range st.p.Loads {
			lost[to][m] += loads[s]
		}
		st.move(s, from)
	}
	slices.SortStableFunc(receivers, func(a, b int) int { return cmp.Compare(lost[b][0], lost[a][0]) })
	for _, to := range receivers {
		for _, s := range st.cheapestRange(from, to, lost[to], light) {
			st.move(s, to)
		}
	}
}

// cheapestRange returns neighbouring light slots of a node with at least the
// given load. Slots that stay on the node may lie between them. If there are
// several such groups, it returns the one that is cheapest to move to the
// receiver.
func (st *state) cheapestRange(from, to int, load []float64, light []bool) []int {
	offered := st.offer(from, to, light)
	slots := offered.slots
	var best []int
	least, have, end := 0, make([]float64, len(load)), 0
	for first := range slots {
		for ; end < len(slots) && !covers(have, load); end++ {
			for m := range have {
				have[m] += st.p.Loads[m][slots[end]]
			}
		}
		if !covers(have, load) {
			break
		}
		if end > first {
			if price := end - first + rangePrice*offered.addedRanges(first, end-1); best == nil || price < least {
				best, least = slots[first:end], price
			}
		}
		for m := range have {
			have[m] -= st.p.Loads[m][slots[first]]
		}
	}
	return best
}
