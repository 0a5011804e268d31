package rebalance

// offer holds the slots that a node can give to another, in ascending order. Slots that
// stay may lie between them.
type offer struct {
	slots    []int
	cuts     []int // cuts[i] counts the additional ranges that result from the gaps before slots[i]
	owner    []int
	from, to int
}

// offer returns those of a node's original slots that it still has, and that are eligible.
func (st *state) offer(from, to int, eligible []bool) *offer {
	o := &offer{owner: st.owner, from: from, to: to}
	cuts := 0
	for s, owner := range st.owner {
		if owner != from || st.home[s] != from || !eligible[s] {
			continue
		}
		if n := len(o.slots); n > 0 && o.slots[n-1] != s-1 {
			cuts += o.edge(o.slots[n-1]+1) + o.edge(s-1)
		}
		o.slots = append(o.slots, s)
		o.cuts = append(o.cuts, cuts)
	}
	return o
}

// addedRanges returns by how many ranges the slot map grows if slots[first] to slots[last] move.
func (o *offer) addedRanges(first, last int) int {
	return o.edge(o.slots[first]-1) + o.edge(o.slots[last]+1) + o.cuts[last] - o.cuts[first]
}

// edge returns by how many ranges the slot map grows if the neighbour of slot s moves.
func (o *offer) edge(s int) int {
	switch {
	case s < 0 || s == len(o.owner):
		return 0
	case o.owner[s] == o.from:
		return 1
	case o.owner[s] == o.to:
		return -1
	}
	return 0
}
