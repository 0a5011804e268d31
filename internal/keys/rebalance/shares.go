package rebalance

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// A few heavy slots can give a new node its share of today's bytes, but it would then get
// almost none of tomorrow's keys and requests, which spread over all slots. When nodes join
// or leave, a plan therefore has two parts: whole ranges even out the numbers of slots, and
// the search corrects the loads from there.

// Resizes reports whether a node gets its first slots, or loses all.
func (p *Problem) Resizes() bool {
	for node := range p.Before.Nodes {
		if (p.weight(node) == 0) != (p.Before.Slots(node) == 0) || p.isJoining(node) {
			return true
		}
	}
	return false
}

func (p *Problem) isJoining(node int) bool {
	return slices.Contains(p.Joining, p.Before.Nodes[node].ID)
}

// correction returns the problem that is left for the search. With EqualShares, it begins
// where the ranges have moved. Sending one of their slots elsewhere moves no more data.
func (p *Problem) correction() *Problem {
	if !p.EqualShares {
		return p
	}
	st := newState(p)
	st.shareSlots()
	rest := *p
	rest.Before = st.topology()
	rest.Cost = slices.Clone(p.Cost)
	for _, s := range st.moved() {
		rest.Cost[s] = p.SlotPrice
	}
	return &rest
}

// shareSlots gives each new node its share of the slots, and empties the nodes that leave.
// Each pair of nodes exchanges one stretch of neighbouring slots.
func (st *state) shareSlots() {
	free := make([]bool, len(st.owner))
	for s, owner := range st.owner {
		giant := slices.ContainsFunc(st.giants, func(giants []int) bool { return slices.Contains(giants, s) })
		free[s] = st.leaves(owner) || (!giant && !st.p.pinned(s)) // a giant would only overfill another node
	}
	targets := st.p.Targets()
	gains := st.slotGains(free)
	for from := range gains {
		for to := range gains {
			n := min(-gains[from], gains[to])
			if n <= 0 {
				continue
			}
			wanted := make([]float64, len(targets))
			for m, target := range targets {
				room := target[to] - st.load[to][m]
				wanted[m] = min(room, (st.load[from][m]-target[from])*float64(n)/float64(-gains[from]))
				if st.leaves(from) {
					wanted[m] = room * float64(n) / float64(gains[to])
				}
			}
			for _, s := range st.closestRange(st.offer(from, to, free), n, wanted) {
				st.move(s, to)
			}
			gains[from] += n
			gains[to] -= n
		}
	}
}

// slotGains returns how many slots each node gets, or loses if that is negative. The nodes
// that stay only make up the difference between those that join and those that leave: their
// numbers may be unequal for a good reason, such as an earlier plan by bytes.
func (st *state) slotGains(free []bool) []int {
	owned := make([]int, len(st.load))
	movable := make([]int, len(st.load))
	for s, owner := range st.owner {
		owned[owner]++
		if free[s] {
			movable[owner]++
		}
	}
	weights := 0.0
	for node := range owned {
		weights += st.p.weight(node)
	}
	gains := make([]int, len(owned))
	full := make([]bool, len(owned))
	for node := range gains {
		lacking := int(float64(len(st.owner))*st.p.weight(node)/weights) - owned[node]
		if st.leaves(node) || owned[node] == 0 || (st.p.isJoining(node) && lacking > 0) {
			gains[node] = lacking
		}
		full[node] = !covers(st.limit[node], st.load[node])
	}
	for node := range gains { // or the correction would send these slots to nodes that have just given theirs
		gains[node] -= max(0, min(lists.Sum(gains), int(st.crowdedOut(node)*float64(movable[node]))))
	}
	missing := lists.Sum(gains)
	step := 1 // the node with the fewest slots takes one
	if missing > 0 {
		step = -1 // the node with the most gives one
	}
	for range abs(missing) {
		next, least := -1, math.Inf(1)
		for node, gain := range gains {
			if st.leaves(node) || (step > 0 && full[node]) || (step < 0 && gain+movable[node] == 0) {
				continue
			}
			if rank := float64(step*(owned[node]+gain)) / st.p.weight(node); rank < least {
				next, least = node, rank
			}
		}
		if next < 0 {
			break // the search places the rest
		}
		gains[next] += step
	}
	return gains
}

// crowdedOut returns the share of its other load that a node must lose because of a giant.
func (st *state) crowdedOut(node int) (share float64) {
	for m, giants := range st.giants {
		own := slices.DeleteFunc(slices.Clone(giants), func(s int) bool { return st.owner[s] != node })
		if excess := st.load[node][m] - st.cap(node, m); len(own) == 1 && excess > 0 && !st.leaves(node) {
			share = max(share, excess/(st.load[node][m]-st.p.Loads[m][own[0]]))
		}
	}
	return share
}

// closestRange returns the n neighbouring slots of an offer whose load is closest to the
// wanted one, counting the price of each range that their move adds.
func (st *state) closestRange(o *offer, n int, wanted []float64) (best []int) {
	least := math.Inf(1)
	have := make([]float64, len(wanted))
	for last, s := range o.slots {
		first := last + 1 - n
		off := 0.0
		for m, loads := range st.p.Loads {
			have[m] += loads[s]
			if first > 0 {
				have[m] -= loads[o.slots[first-1]]
			}
			off += math.Abs(have[m]-wanted[m]) / max(st.mean[m], slack)
		}
		if first < 0 {
			continue
		}
		if off += slotPrice * rangePrice * float64(o.addedRanges(first, last)); off < least-slack {
			best, least = o.slots[first:last+1], off
		}
	}
	return best
}
