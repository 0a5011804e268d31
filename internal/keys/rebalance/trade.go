package rebalance

// over returns the overload of a node whose loads grow by the given amounts.
func (c *crowd) over(node int, added []float64) float64 {
	total := 0.0
	load, limit := c.st.load[node], c.cap[node]
	for m, mean := range c.st.mean {
		if left := load[m] + added[m] - limit[m]; left > slack*mean && mean > 0 {
			total += left / mean
		}
	}
	return total
}

// trade is an exchange between two nodes. Up to two slots move from one node to
// the other, and up to two others move back.
type trade struct {
	there, back [2]int // the slots that move; unused entries hold noSlot
	from, to    int
	gain        float64
}

// relieve repeatedly makes the best trade for the most overloaded node, until
// no trade helps.
func (c *crowd) relieve() {
	stuck := make([]bool, len(c.st.load))
	unchanged := make([]float64, len(c.st.mean))
	for range crowdSteps * len(c.st.load) {
		from, most := -1, slack
		for node := range c.st.load {
			if over := c.over(node, unchanged); over > most && !stuck[node] {
				from, most = node, over
			}
		}
		if from < 0 || c.work > crowdWork || c.st.p.stopped() {
			return
		}
		best := c.bestTrade(from)
		if best.gain <= leastProgress {
			stuck[from] = true
			continue
		}
		stuck[best.to] = false
		for _, s := range best.there {
			if s != noSlot {
				c.move(s, best.to)
			}
		}
		for _, s := range best.back {
			if s != noSlot {
				c.move(s, best.from)
			}
		}
	}
}

// movable returns the slots of a node that a trade may move.
func (c *crowd) movable(node int) []int {
	if c.anySlot {
		return c.on[node]
	}
	var away []int
	for _, s := range c.on[node] {
		if c.st.home[s] != node {
			away = append(away, s)
		}
	}
	return away
}

// bundle is up to two slots, with the sum of their loads by measure.
type bundle struct {
	slots [2]int
	load  []float64
}

// bundles returns the bundles that a node can offer in a trade: an empty one,
// followed by each slot alone. If pairs is set, there are also pairs of slots.
func (c *crowd) bundles(node int, pairs bool) []bundle {
	all := [][2]int{{noSlot, noSlot}}
	slots := c.movable(node)
	for i, s := range slots {
		all = append(all, [2]int{s, noSlot})
		if pairs {
			for _, other := range slots[:min(i, crowdPairs/len(slots))] {
				all = append(all, [2]int{s, other})
			}
		}
	}
	bundles := make([]bundle, len(all))
	loads := make([]float64, len(all)*len(c.st.mean))
	for i, slots := range all {
		load := loads[i*len(c.st.mean) : (i+1)*len(c.st.mean)]
		for _, s := range slots {
			if s != noSlot {
				for m := range load {
					load[m] += c.st.p.Loads[m][s]
				}
			}
		}
		bundles[i] = bundle{slots, load}
	}
	return bundles
}

// bestTrade returns the best trade of a node with any other. The gain of a
// trade is the overload that it removes from both nodes, minus its cost.
// bestTrade tries pairs of slots only if single slots do not remove most of the
// overload.
func (c *crowd) bestTrade(from int) trade {
	best := c.bestOf(from, false)
	if best.gain < crowdEnough*c.over(from, make([]float64, len(c.st.mean))) {
		if pairs := c.bestOf(from, true); pairs.gain > best.gain {
			return pairs
		}
	}
	return best
}

// bestOf returns the best trade of single slots. If pairs is set, it also tries
// two slots at once.
func (c *crowd) bestOf(from int, pairs bool) (best trade) {
	mine := c.bundles(from, pairs)[1:] // the node must give something
	unchanged, more, less := make([]float64, len(c.st.mean)), make([]float64, len(c.st.mean)), make([]float64, len(c.st.mean))
	overFrom := c.over(from, unchanged)
	for to := range c.st.load {
		if to == from || c.st.leaves(to) {
			continue
		}
		before := overFrom + c.over(to, unchanged)
		if before <= best.gain {
			continue
		}
		theirs := c.bundles(to, pairs)
		c.work += len(mine) * len(theirs)
		for i := range mine {
			for j := range theirs {
				if mine[i].load[0] <= theirs[j].load[0] && len(unchanged) == 1 {
					continue // the node would get fuller
				}
				for m := range unchanged {
					more[m] = mine[i].load[m] - theirs[j].load[m]
					less[m] = -more[m]
				}
				gain := before - c.over(from, less) - c.over(to, more)
				if gain <= leastProgress || gain <= best.gain {
					continue
				}
				cost := c.price(mine[i].slots, from, to) + c.price(theirs[j].slots, to, from)
				gain -= crowdPrice * cost / c.unit
				if gain > best.gain {
					best = trade{mine[i].slots, theirs[j].slots, from, to, gain}
				}
			}
		}
	}
	return best
}

// price returns the additional cost if slots move from one node to another. It
// is negative if slots return to their original node.
func (c *crowd) price(all [2]int, from, to int) (cost float64) {
	for _, s := range all {
		if s == noSlot {
			continue
		}
		if c.st.home[s] == from {
			cost += c.st.p.Cost[s]
		} else if c.st.home[s] == to {
			cost -= c.st.p.Cost[s]
		}
	}
	return cost
}
