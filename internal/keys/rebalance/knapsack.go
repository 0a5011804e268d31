package rebalance

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"slotbench/internal/base/lists"
)

// The limits of the search for the cheapest slots that one node can lose. The
// search ends after maxCoverSteps steps, or when the cost is within coverGap of
// the lower bound.
const (
	maxCoverSteps = 20_000
	coverGap      = 1e-4
)

// knapsack searches for the cheapest set of slots that carries at least a given
// load in one measure: the excess that an overfull node must shed.
type knapsack struct {
	slots        []int // in the order of their cost per load
	load, cost   []float64
	loads, costs []float64 // at index i, the sums over the first i slots

	steps   int
	taken   []int
	best    []int
	least   float64 // the cost of k.best
	floor   float64 // a lower bound on the cost, obtained by allowing fractions of slots
	stopped bool    // the search ran out of steps, so k.best may not be the cheapest solution
}

// cheapestCover returns slots that carry at least the given load in measure m,
// at nearly the lowest possible cost. The second result is a lower bound on
// that cost. If all slots together carry too little, it returns all of them.
func cheapestCover(st *state, items []int, m int, over float64) (cover []int, least float64) {
	k := newKnapsack(st, items, m)
	if k.loads[len(k.slots)] <= over {
		return slices.Clone(k.slots), k.costs[len(k.slots)]
	}
	k.floor = k.relaxed(0, over)
	k.least = math.Inf(1)
	k.branch(0, over, 0)
	least = k.floor
	if !k.stopped {
		least = max(least, k.least*(1-coverGap))
	}
	return k.best, min(least, k.least)
}

func newKnapsack(st *state, items []int, m int) *knapsack {
	k := &knapsack{}
	for _, s := range items {
		if st.p.Loads[m][s] > 0 {
			k.slots = append(k.slots, s)
		}
	}
	load := st.p.Loads[m]
	slices.SortStableFunc(k.slots, func(a, b int) int {
		return cmp.Or(cmp.Compare(st.price(a)*load[b], st.price(b)*load[a]), cmp.Compare(load[b], load[a]))
	})
	k.loads, k.costs = make([]float64, len(k.slots)+1), make([]float64, len(k.slots)+1)
	for i, s := range k.slots {
		k.load, k.cost = append(k.load, load[s]), append(k.cost, st.price(s))
		k.loads[i+1], k.costs[i+1] = k.loads[i]+load[s], k.costs[i]+st.price(s)
	}
	return k
}

// relaxed returns the lowest cost at which the slots from index i on can supply
// the given load, if the last one may be taken in part. It returns infinity if
// these slots carry too little load.
func (k *knapsack) relaxed(i int, rest float64) float64 {
	wanted := k.loads[i] + rest
	full := sort.Search(len(k.slots)-i, func(n int) bool { return k.loads[i+n+1] >= wanted })
	if i+full == len(k.slots) {
		return math.Inf(1)
	}
	part := (wanted - k.loads[i+full]) / k.load[i+full]
	return k.costs[i+full] - k.costs[i] + part*k.cost[i+full]
}

// branch decides whether to take slot i. It first tries taking the slot, as a
// greedy search would, and then skipping it.
func (k *knapsack) branch(i int, rest, cost float64) {
	for ; ; i++ {
		if rest <= 0 {
			if cost < k.least {
				k.least, k.best = cost, slices.Clone(k.taken)
			}
			return
		}
		k.steps++
		if k.steps > maxCoverSteps {
			k.stopped = k.stopped || !k.enough()
			return
		}
		if k.enough() || cost+k.relaxed(i, rest) >= k.least*(1-coverGap) {
			return
		}
		k.taken = append(k.taken, k.slots[i])
		k.branch(i+1, rest-k.load[i], cost+k.cost[i])
		k.taken = k.taken[:len(k.taken)-1]
	}
}

// enough reports whether the cost of the best solution is so close to the lower
// bound that the search can end.
func (k *knapsack) enough() bool { return k.least*(1-coverGap) <= k.floor }

// The limits of the search for the multipliers.
const (
	dualRounds = 60
	dualSearch = 30
)

// multipliers returns the value of a unit of each measure, in the relaxation
// that covers the excess of all measures at once. It also returns the lower
// bound that follows from these values:
//
//	max over u ≥ 0 of Σ uₘ·excessₘ − Σₛ max(0, Σ uₘ·loadₘₛ − costₛ)
//
// Every u gives a valid bound. The function is concave, so the values are
// improved one at a time by ternary search.
func multipliers(st *state, items []int, excess []float64) (u []float64, bound float64) {
	u = make([]float64, len(excess))
	value := func() float64 {
		total := 0.0
		for m, over := range excess {
			total += u[m] * over
		}
		for _, s := range items {
			total -= max(0, worth(st, s, u)-st.price(s))
		}
		return total
	}
	scale := lists.Sum(st.p.Cost)
	for range dualRounds {
		before := bound
		for _, m := range active(excess) {
			low, high := 0.0, max(2*u[m], scale/excess[m])
			for range dualSearch {
				third := (high - low) / 3
				u[m] = low + third
				left := value()
				u[m] = high - third
				if left < value() {
					low += third
				} else {
					high -= third
				}
			}
			u[m] = (low + high) / 2
		}
		bound = max(bound, value())
		if bound-before <= coverGap*bound {
			break
		}
	}
	return u, bound
}

// worth returns the value of a slot's loads for these multipliers.
func worth(st *state, s int, u []float64) float64 {
	total := 0.0
	for m, price := range u {
		if price > 0 {
			total += price * st.p.Loads[m][s]
		}
	}
	return total
}

// active returns the measures with an excess.
func active(excess []float64) []int {
	var measures []int
	for m, over := range excess {
		if over > 0 {
			measures = append(measures, m)
		}
	}
	return measures
}
