package rebalance

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"

	"slotbench/internal/base/lists"
)

// The parameters of the search that places heavy slots. An "average node"
// stands for the mean load of the nodes.
const (
	heavyShare    = 0.02 // a slot with at least this share of an average node is heavy
	maxHeavy      = 400
	annealSteps   = 400_000
	stepsPerPlace = 500    // the maximum number of steps per heavy slot and node
	annealHot     = 0.3    // the temperature at the start, as a multiple of the cost of moving an average node
	annealCold    = 0.0003 // the temperature at the end
	lackingPrice  = 4      // the penalty for load that fits nowhere, as a multiple of the cost of moving that much load
	maxDescents   = 40     // the largest number of rounds in descend
	heavySeed     = 20260401
	infeasibility = 1e6 // replaces lackingPrice in the last phase, when all load must fit
)

// heavySearch searches for the best nodes for the heavy slots, which are few
// and do not fit everywhere. For speed, it treats the light slots as freely
// divisible: a node sheds as much of their load as necessary, cheapest first,
// and that load fits wherever there is room. The cost of a placement of the
// heavy slots is then a sum over the nodes, which is fast to compute. The
// search makes random moves and swaps.
type heavySearch struct {
	st      *state
	slots   []int
	giant   [][]bool // by measure and index in h.slots: whether the slot alone exceeds every node's limit
	at      []int    // the node of each heavy slot
	on      [][]int  // the heavy slots of each node, as indices into slots
	cost    []float64
	light   []lightSlots // by node
	unit    float64      // the cost of moving all slots of an average node
	penalty float64      // the cost of load that fits nowhere, per average node's worth
}

// lightSlots holds the light slots of a node: their load by measure, and the
// cost of moving a part of that load away.
type lightSlots struct {
	load  []float64
	loads [][]float64 // by measure: at index i, the total load of the first i slots, in ascending order of cost per load
	costs [][]float64
	all   float64 // the cost of moving all of them
}

func newHeavySearch(st *state) *heavySearch {
	h := &heavySearch{st: st, on: make([][]int, len(st.load)), cost: make([]float64, len(st.load)),
		unit: lists.Sum(st.p.Cost) / float64(len(st.load)), giant: make([][]bool, len(st.mean))}
	weight := make([]float64, len(st.owner))
	for s := range weight {
		weight[s] = st.share(s)
	}
	for _, s := range byLoad(weight) {
		if weight[s] < heavyShare || len(h.slots) == maxHeavy {
			break
		}
		if !st.p.pinned(s) {
			h.slots = append(h.slots, s)
		}
	}
	heavy := make([]bool, len(st.owner))
	for at, s := range h.slots {
		heavy[s] = true
		h.at = append(h.at, st.home[s])
		h.on[st.home[s]] = append(h.on[st.home[s]], at)
		for m := range h.giant {
			h.giant[m] = append(h.giant[m], slices.Contains(st.giants[m], s))
		}
	}
	for i := range st.load {
		h.light = append(h.light, newLightSlots(st, i, heavy))
	}
	h.reweigh(lackingPrice)
	return h
}

func newLightSlots(st *state, node int, heavy []bool) lightSlots {
	w := lightSlots{load: make([]float64, len(st.mean))}
	var light []int
	for s, home := range st.home {
		if home != node || heavy[s] {
			continue
		}
		for m := range w.load {
			w.load[m] += st.p.Loads[m][s]
		}
		if !st.p.pinned(s) {
			light = append(light, s)
			w.all += st.p.Cost[s]
		}
	}
	for m := range st.mean {
		k := newKnapsack(st, light, m)
		w.loads, w.costs = append(w.loads, k.loads), append(w.costs, k.costs)
	}
	return w
}

// drain returns the cost of moving excess load (in measure m) off the node. If
// the light slots carry less than that, shortfall is the difference.
func (w *lightSlots) drain(m int, excess float64) (cost, shortfall float64) {
	loads, costs := w.loads[m], w.costs[m]
	last := len(loads) - 1
	if excess >= loads[last] {
		return costs[last], excess - loads[last]
	}
	at := sort.Search(last, func(i int) bool { return loads[i+1] >= excess })
	part := (excess - loads[at]) / (loads[at+1] - loads[at])
	return costs[at] + part*(costs[at+1]-costs[at]), 0
}

// noSlot is the slot index that means "no slot".
const noSlot = -1

// weigh returns a node's cost after it gives up one heavy slot (lost) and gains
// another (received); either argument may be noSlot. The cost consists of moving
// heavy slots here from other nodes, and of moving light slots away.
func (h *heavySearch) weigh(node, lost, received int) float64 {
	st := h.st
	moved, own := 0.0, h.on[node]
	for n := range len(own) + 1 {
		at := received
		if n < len(own) {
			at = own[n]
		}
		if at != noSlot && at != lost && st.home[h.slots[at]] != node {
			moved += st.p.Cost[h.slots[at]]
		}
	}
	if st.leaves(node) {
		return moved + h.light[node].all + h.penalty*float64(len(own))
	}
	drained, lacking := 0.0, 0.0
	for m, loads := range st.p.Loads {
		load, limit := h.light[node].load[m], st.limit[node][m]
		for n := range len(own) + 1 {
			at := received
			if n < len(own) {
				at = own[n]
			}
			if at == noSlot || at == lost {
				continue
			}
			one := loads[h.slots[at]]
			load += one
			if h.giant[m][at] {
				limit = max(limit, st.overhead*one)
			}
		}
		if excess := load - limit; excess > slack*st.mean[m] {
			cost, lacks := h.light[node].drain(m, excess)
			drained = max(drained, cost)
			if lacks > slack*st.mean[m] {
				lacking += lacks / st.mean[m]
			}
		}
	}
	return moved + drained + h.penalty*lacking
}

// reweigh sets the penalty for load that fits nowhere, and calculates the costs
// of all nodes again.
func (h *heavySearch) reweigh(lackingPrice float64) {
	h.penalty = lackingPrice * h.unit
	for i := range h.cost {
		h.cost[i] = h.weigh(i, noSlot, noSlot)
	}
}

// search looks for the cheapest distribution of the heavy slots, and moves them
// there.
func (h *heavySearch) search(stream uint64) {
	if len(h.slots) == 0 || len(h.on) < 2 {
		return
	}
	h.anneal(rand.New(rand.NewPCG(heavySeed, stream)))
	h.reweigh(infeasibility)
	h.descend()
	for at, to := range h.at {
		if s := h.slots[at]; h.st.owner[s] != to {
			h.st.move(s, to)
		}
	}
}

// anneal makes random moves and swaps. At first, it also accepts many that
// raise the cost, and later fewer and fewer (simulated annealing).
func (h *heavySearch) anneal(random *rand.Rand) {
	best, least, now := slices.Clone(h.at), lists.Sum(h.cost), lists.Sum(h.cost)
	steps := min(annealSteps, stepsPerPlace*len(h.slots)*len(h.on))
	cooling := math.Pow(annealCold/annealHot, 1/float64(steps))
	heat := annealHot * h.unit
	for step := range steps {
		if step%stopEvery == 0 && h.st.p.stopped() {
			break
		}
		heat *= cooling
		a, b, to := random.IntN(len(h.slots)), noSlot, random.IntN(len(h.on))
		switch random.IntN(4) {
		case 0:
			b = random.IntN(len(h.slots))
			to = h.at[b]
		case 1:
			to = h.st.home[h.slots[a]]
		}
		from := h.at[a]
		if from == to || h.st.leaves(to) || b != noSlot && h.st.leaves(from) {
			continue
		}
		costFrom, costTo := h.weigh(from, a, b), h.weigh(to, b, a)
		more := costFrom + costTo - h.cost[from] - h.cost[to]
		if more > 0 && random.Float64() >= math.Exp(-more/heat) {
			continue
		}
		h.swap(a, b, to, costFrom, costTo)
		now += more
		if now < least-slack*h.unit {
			least = now
			copy(best, h.at)
		}
	}
	for at, to := range best {
		h.relocate(at, to)
	}
	h.reweigh(lackingPrice)
}

// descend makes single moves and swaps for as long as they lower the cost.
func (h *heavySearch) descend() {
	changed := true
	for round := 0; changed && round < maxDescents; round++ {
		changed = false
		for a := range h.slots {
			for to := range h.on {
				changed = h.try(a, noSlot, to) || changed
			}
			for b := range a {
				changed = h.try(a, b, h.at[b]) || changed
			}
		}
	}
}

// try moves heavy slot a to another node. In exchange, slot b moves from there
// to a's old node, unless b == noSlot. The change is made only if it lowers the
// cost; try reports whether it was made.
func (h *heavySearch) try(a, b, to int) bool {
	from := h.at[a]
	if from == to || h.st.leaves(to) || b != noSlot && h.st.leaves(from) || h.cost[from]+h.cost[to] == 0 {
		return false
	}
	costFrom, costTo := h.weigh(from, a, b), h.weigh(to, b, a)
	if costFrom+costTo >= h.cost[from]+h.cost[to]-slack*h.unit {
		return false
	}
	h.swap(a, b, to, costFrom, costTo)
	return true
}

// swap makes the change that try describes, and stores the new costs of both
// nodes.
func (h *heavySearch) swap(a, b, to int, costFrom, costTo float64) {
	from := h.at[a]
	h.relocate(a, to)
	if b != noSlot {
		h.relocate(b, from)
	}
	h.cost[from], h.cost[to] = costFrom, costTo
}

// relocate moves a slot to a node. The caller must update the costs of both
// nodes.
func (h *heavySearch) relocate(at, to int) {
	from := h.at[at]
	if from == to {
		return
	}
	h.on[from] = slices.DeleteFunc(h.on[from], func(other int) bool { return other == at })
	h.on[to] = append(h.on[to], at)
	h.at[at] = to
}

// settle moves the heavy slots to the best nodes, and freezes them there: the
// rest of the search does not move them.
func (st *state) settle(stream uint64) {
	h := newHeavySearch(st)
	h.search(stream)
	st.frozen = make([]bool, len(st.owner))
	for _, s := range h.slots {
		st.frozen[s] = true
	}
}
