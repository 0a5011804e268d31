package rebalance

import (
	"cmp"
	"math"
	"slices"
)

// levels returns the fill level of each node, by node and measure. The level is
// the same fraction of the target for every node, capped at the node's limit.
// That fraction is the lowest that makes room for the excess of all overfull
// nodes.
func (st *state) levels() [][]float64 {
	nodes := len(st.load)
	levels := st.p.byNodeAndMeasure()
	targets := st.p.Targets()
	for m := range st.mean {
		given := 0.0
		for i := range nodes {
			given += max(0, st.load[i][m]-st.cap(i, m))
		}
		low, high := 0.0, st.overhead
		for range 60 {
			level := (low + high) / 2
			taken := 0.0
			for i := range nodes {
				taken += max(0, min(level*targets[m][i], st.cap(i, m))-st.load[i][m])
			}
			if taken < given {
				low = level
			} else {
				high = level
			}
		}
		for i := range nodes {
			levels[i][m] = min(high*targets[m][i], st.cap(i, m))
		}
	}
	return levels
}

// caps returns the current limits of all nodes, by node and measure.
func (st *state) caps() [][]float64 {
	caps := st.p.byNodeAndMeasure()
	for i := range caps {
		for m := range st.mean {
			caps[i][m] = st.cap(i, m)
		}
	}
	return caps
}

// place moves slots from a node to others. It places them in runs of neighbours,
// the heaviest run first.
func (st *state) place(from int, slots []int, levels [][]float64) {
	caps := st.caps()
	for _, run := range st.runs(from, slots, levels) {
		for len(run) > 0 {
			to, n := st.receiver(from, run, levels)
			if n == 0 {
				to, n = st.receiver(from, run, caps)
			}
			if n == 0 {
				to, n = st.leastOverloaded(from, run[0]), 1
			}
			for _, s := range run[:n] {
				st.move(s, to)
			}
			run = run[n:]
		}
	}
}

// runs divides slots into runs of neighbours. A slot that needs more than a
// third of the room on the emptiest node forms a run of its own. Heavy runs
// come first, so that they are placed while there is still room for them.
func (st *state) runs(from int, slots []int, levels [][]float64) [][]int {
	room := make([]float64, len(st.mean))
	for i := range st.load {
		for m := range room {
			if i != from {
				room[m] = max(room[m], levels[i][m]-st.load[i][m])
			}
		}
	}
	heavy := func(s int) bool {
		for m := range room {
			if st.p.Loads[m][s] > room[m]/3 {
				return true
			}
		}
		return false
	}
	var runs [][]int
	for i, s := range slots {
		if i > 0 && slots[i-1] == s-1 && !heavy(s) && !heavy(slots[i-1]) {
			runs[len(runs)-1] = append(runs[len(runs)-1], s)
			continue
		}
		runs = append(runs, []int{s})
	}
	weight := func(run []int) float64 {
		heaviest := 0.0
		for m, mean := range st.mean {
			if mean > 0 {
				heaviest = max(heaviest, sumAt(st.p.Loads[m], run)/mean)
			}
		}
		return heaviest
	}
	slices.SortStableFunc(runs, func(a, b []int) int { return cmp.Compare(weight(b), weight(a)) })
	return runs
}

// receiver returns the node that can take the most slots from the start of a
// run without exceeding its level in fill, and how many it can take. To break
// ties, it prefers the original owner, then the owner of a neighbouring slot,
// and then the node with the most room.
func (st *state) receiver(from int, run []int, fill [][]float64) (to, n int) {
	best := [3]float64{}
	for i := range st.load {
		if i == from || st.leaves(i) {
			continue
		}
		taken := st.takes(i, run, fill)
		if taken == 0 {
			continue
		}
		rank := [3]float64{float64(taken), st.affinity(i, run), st.room(i, fill)}
		if n == 0 || slices.Compare(rank[:], best[:]) > 0 {
			to, n, best = i, taken, rank
		}
	}
	return to, n
}

// takes returns how many slots from the start of a run fit on a node.
func (st *state) takes(node int, run []int, fill [][]float64) int {
	load := slices.Clone(st.load[node])
	for i, s := range run {
		for m := range load {
			load[m] += st.p.Loads[m][s]
			if load[m] > fill[node][m]+slack*st.mean[m] && st.p.Loads[m][s] > 0 {
				return i
			}
		}
	}
	return len(run)
}

// affinity returns 2 for the original owner of a run, 1 for the owner of a
// neighbouring slot, and 0 for other nodes.
func (st *state) affinity(node int, run []int) float64 {
	first, last := run[0], run[len(run)-1]
	switch {
	case st.home[first] == node && st.home[last] == node:
		return 2
	case first > 0 && st.owner[first-1] == node, last+1 < len(st.owner) && st.owner[last+1] == node:
		return 1
	}
	return 0
}

// room returns the load that a node can still take, as a multiple of the mean
// node's load. The measure with the least room decides.
func (st *state) room(node int, fill [][]float64) float64 {
	room := math.Inf(1)
	for m, mean := range st.mean {
		if mean > 0 {
			room = min(room, (fill[node][m]-st.load[node][m])/mean)
		}
	}
	return room
}

// leastOverloaded returns a node for a slot that fits nowhere. It chooses the
// node whose overload grows least.
func (st *state) leastOverloaded(from, s int) int {
	best, least := from, math.Inf(1)
	owner := st.owner[s]
	for i := range st.load {
		if i == from || st.leaves(i) {
			continue
		}
		before := st.overload(i)
		st.move(s, i)
		added := st.overload(i) - before
		st.move(s, owner)
		if added < least-slack {
			best, least = i, added
		}
	}
	return best
}
