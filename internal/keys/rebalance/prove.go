package rebalance

import "slices"

// The limits of the proof. An aim is a cost that the proof tries to establish
// as a lower bound.
const (
	maxProofSlots = 48
	maxProofSteps = 400_000
	stopEvery     = 1024  // the number of steps between checks of Problem.Stop
	proofGap      = 0.002 // the highest aim is this fraction below the cost of the known plan
)

// prover tries to raise a lower bound on the cost, which is possible if heavy
// slots compete for the same nodes. It takes the heaviest slots one by one, and
// tries both leaving each on its node and moving it to every other node. It
// treats all other slots as freely divisible, which can only lower the cost. If
// every placement costs at least the aim, the aim is a lower bound. This works
// only if there is a single measure and a slot's cost is its load.
type prover struct {
	st      *state
	slots   []int // the heaviest first
	giant   []bool
	fixed   []float64   // by node: the load that can no longer leave
	movable []float64   // by node: the load that can still leave
	giants  [][]float64 // by node: the loads of its giants, the slots that alone exceed every node's limit
	cost    []float64   // by node
	sum     float64
	aim     float64
	steps   int
}

// costIsLoad reports whether there is only one measure, and whether it is also
// the cost of moving a slot.
func (p *Problem) costIsLoad() bool {
	return len(p.Loads) == 1 && slices.Equal(p.Loads[0], p.Cost)
}

// prove returns a lower bound on the cost. The argument low is the bound so
// far, and known is the cost of a known plan. If prove cannot establish a
// higher bound, it returns low.
func prove(st *state, low, known float64) float64 {
	for _, share := range []float64{1, 0.9, 0.75, 0.5, 0.25} {
		aim := low + (known*(1-proofGap)-low)*share
		if aim <= low {
			return low
		}
		pr := newProver(st, aim)
		if pr.holds(0) && pr.steps <= maxProofSteps {
			return aim
		}
	}
	return low
}

func newProver(st *state, aim float64) *prover {
	nodes := len(st.load)
	pr := &prover{st: st, aim: aim, fixed: make([]float64, nodes), movable: make([]float64, nodes), giants: make([][]float64, nodes), cost: make([]float64, nodes)}
	loads := st.p.Loads[0]
	for s, home := range st.home {
		if st.p.pinned(s) {
			pr.fixed[home] += loads[s]
		} else {
			pr.movable[home] += loads[s]
		}
	}
	for _, s := range byLoad(loads)[:min(maxProofSlots, len(loads))] {
		if st.p.pinned(s) || loads[s] < heavyShare*st.mean[0] {
			continue
		}
		pr.slots = append(pr.slots, s)
		pr.giant = append(pr.giant, slices.Contains(st.giants[0], s))
	}
	for _, s := range st.giants[0] {
		pr.giants[st.home[s]] = append(pr.giants[st.home[s]], loads[s])
	}
	for i := range nodes {
		pr.setCost(i, pr.drain(i))
	}
	return pr
}

// drain returns the load that a node must still lose. If the load that cannot
// leave already exceeds the limit, drain returns more than the aim, so that the
// placement is rejected.
func (pr *prover) drain(node int) float64 {
	limit := pr.st.limit[node][0]
	if !pr.st.leaves(node) {
		for _, load := range pr.giants[node] {
			limit = max(limit, pr.st.overhead*load)
		}
	}
	room := slack * pr.st.mean[0]
	if pr.fixed[node] > limit+room {
		return 2*pr.aim + 1
	}
	return max(0, pr.fixed[node]+pr.movable[node]-limit-room)
}

// holds tries all nodes for slot k and for the slots after it. It reports
// whether every placement costs at least the aim. If the steps run out, it
// returns false.
func (pr *prover) holds(k int) bool {
	pr.steps++
	if pr.steps > maxProofSteps {
		return false
	}
	if pr.steps%stopEvery == 0 && pr.st.p.stopped() {
		pr.steps = maxProofSteps
		return false
	}
	if pr.sum >= pr.aim {
		return true
	}
	if k == len(pr.slots) {
		return false
	}
	load, home := pr.st.p.Loads[0][pr.slots[k]], pr.st.home[pr.slots[k]]
	// Try to leave the slot on its node.
	pr.movable[home] -= load
	pr.fixed[home] += load
	before := pr.cost[home]
	pr.setCost(home, pr.drain(home))
	holds := pr.holds(k + 1)
	pr.fixed[home] -= load
	pr.setCost(home, before)
	// Try to move the slot to each other node.
	mine := pr.giants[home]
	if pr.giant[k] {
		pr.giants[home] = without(mine, load)
	}
	pr.setCost(home, pr.drain(home))
	pr.sum += load
	for to := range pr.fixed {
		if !holds || to == home || pr.st.leaves(to) {
			continue
		}
		theirs, costThere := pr.giants[to], pr.cost[to]
		pr.fixed[to] += load
		if pr.giant[k] {
			pr.giants[to] = append(slices.Clone(theirs), load)
		}
		pr.setCost(to, pr.drain(to))
		holds = pr.holds(k + 1)
		pr.fixed[to] -= load
		pr.giants[to] = theirs
		pr.setCost(to, costThere)
	}
	pr.sum -= load
	pr.giants[home] = mine
	pr.setCost(home, before)
	pr.movable[home] += load
	return holds
}

func (pr *prover) setCost(node int, cost float64) {
	pr.sum += cost - pr.cost[node]
	pr.cost[node] = cost
}

// without returns a copy of list with one occurrence of x removed.
func without(list []float64, x float64) []float64 {
	at := slices.Index(list, x)
	return slices.Delete(slices.Clone(list), at, at+1)
}
