package rebalance

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/base/lists"
)

// crowd plans for clusters of many nodes with only a few slots each. Nearly
// every slot is then a large part of a node's load, as in bin packing. A crowd
// first takes slots from overfull nodes and places each where it fits best.
// Then it moves and swaps slots between nodes, starting with slots that have
// already left their original node, since moving them again costs nothing
// extra.
type crowd struct {
	st      *state
	cap     [][]float64 // the limits by node and measure, calculated after the giants were placed; a giant is a slot above every node's limit
	on      [][]int     // the slots that may move, by node
	unit    float64     // the cost of moving all slots of an average node
	anySlot bool        // slots that are still on their original node may move as well
	work    int         // how many bundle pairs have been compared; a bundle is one or two slots
}

// The limits of a crowd. An "average node" stands for the mean load of the
// nodes.
const (
	crowdedNodes       = 100  // up to this number of nodes, the ordinary search gives better results
	crowdSteps         = 40   // the largest number of trades per node, on average
	crowdPairs         = 200  // the largest number of pairs of slots to try for a node
	crowdPrice         = 0.02 // the overload, in average nodes, that justifies the cost of moving an average node
	crowdWork          = 3e8  // how many bundle pairs to compare at most; that many take about ten seconds
	crowdPerturbations = 60   // the maximum number of calls to perturb
	crowdEnough        = 0.8  // if a trade removes this share of a node's overload, pairs of slots are not tried
	leastProgress      = 1e-7 // the minimum gain of a trade, in average nodes
)

// crowded reports whether the problem calls for a crowd, that is, whether there
// are many nodes, and more heavy slots than a heavySearch can place.
func (st *state) crowded() bool {
	if len(st.load) <= crowdedNodes {
		return false
	}
	heavy := 0
	for s := range st.owner {
		if st.share(s) >= heavyShare {
			heavy++
		}
	}
	return heavy > maxHeavy
}

// pack moves slots until all nodes are within their limits, or until it finds
// no better distribution.
func (st *state) pack(contiguity float64) {
	c := &crowd{st: st, on: make([][]int, len(st.load)), unit: lists.Sum(st.p.Cost) / float64(len(st.load))}
	c.spreadGiants()
	st.frozen = make([]bool, len(st.owner)) // giants stay where they are now
	for s := range st.owner {
		st.frozen[s] = c.giant(s) && !st.leaves(st.owner[s])
	}
	var pool []int
	for node := range st.load {
		if st.overload(node) > slack/2 {
			pool = append(pool, st.chooseCover(node, contiguity).slots...)
		}
	}
	c.cap = st.caps()
	for s, owner := range st.owner {
		if !st.p.pinned(s) && !st.frozen[s] {
			c.on[owner] = append(c.on[owner], s)
		}
	}
	c.place(pool)
	random := rand.New(rand.NewPCG(heavySeed, uint64(len(pool))))
	best := st.clone()
	for range crowdPerturbations {
		c.anySlot = false
		c.relieve()
		c.anySlot = true
		c.relieve()
		if better(st, best) {
			best = st.clone()
		}
		if c.work > crowdWork || st.p.stopped() || !c.perturb(random) {
			break
		}
	}
	*st = *best
	st.frozen = nil
}

// perturb moves a random slot from an overfull node to the node with the most
// room, so that the search can go on. The second node may then be overfull, but
// perhaps it can pass slots on. perturb reports whether it has moved a slot.
func (c *crowd) perturb(random *rand.Rand) bool {
	unchanged := make([]float64, len(c.st.mean))
	for from := range c.st.load {
		if c.over(from, unchanged) <= slack || len(c.on[from]) == 0 {
			continue
		}
		s := c.on[from][random.IntN(len(c.on[from]))]
		to, most := -1, math.Inf(-1)
		for node := range c.st.load {
			if _, room := c.afterAdding(node, s); node != from && !c.st.leaves(node) && room > most {
				to, most = node, room
			}
		}
		if to >= 0 {
			c.move(s, to)
			return true
		}
	}
	return false
}

// spreadGiants spreads the giants over the nodes. A node with several giants
// keeps the heaviest. The others go to nodes without a giant, beginning with the
// node that has the least load.
func (c *crowd) spreadGiants() {
	st := c.st
	giants := make([]int, len(st.load))
	heavier := func(a, b int) int {
		loads := st.p.Loads
		for m, mean := range st.mean {
			if mean > 0 && loads[m][a] != loads[m][b] {
				return cmp.Compare(loads[m][b], loads[m][a])
			}
		}
		return cmp.Compare(a, b)
	}
	var all []int
	for s, owner := range st.owner {
		if c.giant(s) {
			all = append(all, s)
			giants[owner]++
		}
	}
	slices.SortFunc(all, heavier)
	kept := make([]bool, len(st.load))
	for _, s := range all {
		owner := st.owner[s]
		if !kept[owner] && !st.leaves(owner) || st.p.pinned(s) {
			kept[owner] = true
			continue
		}
		to := -1
		for node := range st.load {
			if giants[node] == 0 && !st.leaves(node) && (to < 0 || lists.Sum(st.load[node]) < lists.Sum(st.load[to])) {
				to = node
			}
		}
		if to < 0 {
			return // there are more giants than nodes
		}
		giants[owner]--
		giants[to]++
		kept[to] = true
		st.move(s, to)
	}
}

func (c *crowd) giant(s int) bool {
	return slices.ContainsFunc(c.st.giants, func(giants []int) bool { return slices.Contains(giants, s) })
}

// place places the slots in pool, the heaviest first. Each slot goes to the
// node that has the least room left afterwards.
func (c *crowd) place(pool []int) {
	slices.SortStableFunc(pool, func(a, b int) int { return cmp.Compare(c.st.share(b), c.st.share(a)) })
	for _, s := range pool { // the slots in pool no longer count as load of their old nodes
		for m, loads := range c.st.p.Loads {
			c.st.load[c.st.owner[s]][m] -= loads[s]
		}
	}
	for _, s := range pool {
		from := c.st.owner[s]
		to, least, fits := from, 0.0, false
		for node := range c.st.load {
			if c.st.leaves(node) {
				continue
			}
			over, room := c.afterAdding(node, s)
			switch {
			case over <= slack && (!fits || room < least):
				to, least, fits = node, room, true
			case !fits && over > slack && (to == from && least == 0 || over < least):
				to, least = node, over
			}
		}
		for m, loads := range c.st.p.Loads {
			c.st.load[from][m] += loads[s]
		}
		c.move(s, to)
	}
}

// afterAdding returns a node's overload and remaining room if it received slot
// s. The room is the maximum over all measures.
func (c *crowd) afterAdding(node, s int) (over, room float64) {
	for m, mean := range c.st.mean {
		if mean > 0 {
			left := (c.cap[node][m] - c.st.load[node][m] - c.st.p.Loads[m][s]) / mean
			over, room = over+max(0, -left), max(room, left)
		}
	}
	return over, room
}

func (c *crowd) move(s, to int) {
	from := c.st.owner[s]
	if from == to {
		return
	}
	c.on[from] = slices.DeleteFunc(c.on[from], func(other int) bool { return other == s })
	c.on[to] = append(c.on[to], s)
	c.st.move(s, to)
}
