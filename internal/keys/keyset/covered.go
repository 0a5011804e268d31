package keyset

import (
	"fmt"
	"slices"

	"slotbench/internal/keys/inventory"
	"slotbench/internal/redis/slot"
)

// nodeFiles is what the inventory knows about the nodes that have written the inputs.
type nodeFiles struct {
	layout     *inventory.Layout
	emptySaves int
	owners     *slot.Topology // the real ones, or nil
	holders    map[string]int // by path, a node of owners
}

// Covered holds the slots that the inputs tell about, if they are only a part of a cluster. It is nil for a whole one.
type Covered []slot.Range

// Covered returns the slots whose load by a measure is known. Those of a node with a file are, even if it is empty.
func (s *Summary) Covered(m Measure) Covered {
	n, gaps := s.nodes, s.keyGaps()
	if n.emptySaves >= len(gaps) && (n.layout == nil || n.layout.From == "") { // a topology has accounted for them
		gaps = nil
	}
	const known = 0
	t := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	set := func(ranges []slot.Range, owner int) {
		for _, r := range ranges {
			t.SetRange(r, owner)
		}
	}
	set(gaps, slot.NoOwner)
	for _, node := range n.holders {
		if node != slot.NoOwner {
			set(n.owners.Owned(node), known)
		}
	}
	logs := slices.DeleteFunc(slices.Clone(s.Inputs), func(in Note) bool { return in.Format != Monitor })
	allLogged := n.owners != nil && n.owners.Slots(slot.NoOwner) == 0 && len(logs) == len(n.owners.Nodes)
	if (m == Ops || s.hasOnly(Monitor)) && !allLogged {
		set(s.requestGaps(), slot.NoOwner)
	}
	if s.cannotLackNodes() || t.Slots(slot.NoOwner) == 0 {
		return nil
	}
	return t.Owned(known)
}

// Holds reports whether a slot is covered.
func (c Covered) Holds(at slot.Slot) bool { return c == nil || slot.Holds(c, at) }

// unknownShare is the share of a node's slots that may lie in a gap. That reaches a little into its neighbours, up to their first key.
const unknownShare = 0.1

// Unknown returns the nodes that must not count as empty, since the inputs lack their slots.
func (c Covered) Unknown(t *slot.Topology) (nodes []int) {
	owned, lacking := map[int]float64{}, map[int]float64{}
	for crc := range max(t.Count(), slot.DefaultCount) {
		node := t.Owner(t.Count().FromCRC(uint16(crc)))
		owned[node]++
		if !c.Holds(slot.DefaultCount.FromCRC(uint16(crc))) {
			lacking[node]++
		}
	}
	for node := range t.Nodes {
		if lacking[node] > unknownShare*owned[node] {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// String says which slots are covered, and what to give instead.
func (c Covered) String() string {
	return fmt.Sprintf("the input covers only the slots %s; give the files of all primaries, or the cluster's URL", inventory.DescribeGaps(c))
}

// CheckPlan returns an error if a plan for some nodes would take unknown ones for empty.
func (c Covered) CheckPlan(t *slot.Topology) error {
	if c.Unknown(t) != nil {
		return fmt.Errorf("a part of a cluster gives no plan: %s", c)
	}
	return nil
}
