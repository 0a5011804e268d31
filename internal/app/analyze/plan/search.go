package plan

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
)

// Searching is the status of the search for a plan, whose length is unknown.
func Searching() live.Status {
	return live.Status{Step: "searching for a plan", Details: []string{"Ctrl-C keeps the best so far"}}
}

// Loads returns the load of each slot by every measure: keys, bytes,
// operations, and 1 for the slot itself.
func Loads(s *keyset.Summary, n slot.Count) (loads [][]float64) {
	for _, m := range []keyset.Measure{keyset.Keys, keyset.Bytes, keyset.Ops} {
		loads = append(loads, lists.Map(s.Bins.BySlot(m, n), func(load uint64) float64 { return float64(load) }))
	}
	return append(loads, slices.Repeat([]float64{1}, int(n)))
}

// costMeasure returns the measure of the cost of a plan: bytes if the inputs
// contain them, and otherwise keys.
func costMeasure(s *keyset.Summary) Measure {
	if s.HasBytes {
		return Bytes
	}
	return Keys
}

// owners returns the owners of the slots before the plan.
func (o *Options) owners() *slot.Topology {
	if o.Current != nil {
		return o.Current.Clone()
	}
	return slot.Even(slot.Count(o.Slots), make([]slot.Node, o.Nodes))
}

// problem returns the input of the search. The traffic may be nil. The argument add is
// the number of new nodes, and remove holds the nodes that leave the cluster.
func (o *Options) problem(s *keyset.Summary, t *traffic, add int, remove []int) *rebalance.Problem {
	before := o.owners()
	before.Nodes = append(slices.Clone(before.Nodes), make([]slot.Node, add)...)
	for i := range before.Nodes {
		if i < len(o.Addrs) {
			addr, _ := SplitAddr(o.Addrs[i]) // already validated
			before.Nodes[i].Host = addr.Host
			before.Nodes[i].Port = addr.Port
		}
		if i < len(o.IDs) {
			before.Nodes[i].ID = o.IDs[i]
		}
	}
	loads := Loads(s, slot.Count(o.Slots))
	if t != nil {
		loads[Ops] = t.estimate
	}
	p := &rebalance.Problem{
		Before:         before,
		Joining:        o.Joining,
		Stop:           o.Stop,
		Tolerance:      o.Tolerance,
		GiantTolerance: o.GiantTolerance,
		Contiguity:     o.Contiguity,
		Cost:           loads[costMeasure(s)],
	}
	if t != nil {
		p.GiantTolerance = 0 // see search
	}
	for _, m := range o.balanced() {
		p.Loads = append(p.Loads, loads[m])
	}
	if len(o.Weights) > 0 || len(remove) > 0 {
		p.Weights = slices.Repeat([]float64{1}, len(before.Nodes))
		copy(p.Weights, o.Weights)
		for _, i := range remove {
			p.Weights[i] = 0
		}
	}
	if o.Given != nil {
		p.Weights = make([]float64, len(before.Nodes))
		for i := range p.Weights {
			p.Weights[i] = float64(min(1, o.Given.Slots(i)))
		}
	} else if len(o.Pinned) > 0 {
		p.Pinned = make([]bool, o.Slots)
		for s := range slot.In(o.Pinned) {
			p.Pinned[s] = true
		}
	}
	return p
}

// balanced returns the measures to balance. With --by count, that is the number
// of slots.
func (o *Options) balanced() []Measure {
	if o.ByCount {
		return []Measure{Slots}
	}
	return o.Measures
}

// minSlotPriceShare is a lower bound on the fixed cost of moving a slot, as a
// fraction of the mean slot size. Even an empty slot has a lasting cost:
// a move can split a range of slots, which makes the cluster's list of ranges
// longer.
const minSlotPriceShare = 0.25

// search returns the plan for a problem. With --by count, that is the plan of
// valkey-cli.
//
// For recorded traffic, light slots move in whole ranges. Their requests are only
// estimates, which hold for a range, but not for slots that are picked for being cheap. None is spared for
// holding little data, since that says nothing about its requests.
func (o *Options) search(p *rebalance.Problem, t *traffic) (*rebalance.Result, error) {
	if o.Given != nil {
		after := o.Given.Clone()
		for s := range slot.In(o.Pinned) {
			after.SetOwner(s, p.Before.Owner(s))
		}
		return rebalance.Judge(p, after)
	}
	priced := *p
	priced.EqualShares = p.Resizes() && !o.isPrescribed()
	inRanges := o.SlotPrice > 0 || t != nil || priced.EqualShares
	if inRanges {
		priced.Cost = slices.Clone(p.Cost)
		if t != nil && t.keysAreLogged {
			priced.Cost = slices.Repeat([]float64{1}, len(p.Cost))
		}
		priced.SlotPrice = max(o.SlotPrice, minSlotPriceShare*lists.Sum(priced.Cost)/float64(len(p.Cost)))
		for s := range priced.Cost {
			priced.Cost[s] += priced.SlotPrice
		}
	}
	found, err := rebalance.Search(&priced)
	if err != nil {
		return nil, err
	}
	if inRanges {
		found.Economize(o.ToleranceGiven || o.SlotPrice == 0 || t != nil)
		found = found.At(p.Cost)
	}
	if o.ByCount {
		found.Plan = found.Counted
		found.Whole = found.Counted
	}
	return found, nil
}

// isPrescribed reports whether the plan is not the result of the search.
func (o *Options) isPrescribed() bool { return o.ByCount || o.Given != nil }
