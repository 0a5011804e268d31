package keyset

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// nodeFiles is what the inventory knows about the nodes that have written the inputs.
type nodeFiles struct {
	layout     *backupfiles.Layout
	emptySaves int
	owners     *slot.Topology // the real ones, or nil
	holders    map[string]int // by path, a node of owners
}

// Covered holds the slots that the inputs tell about, if they are only a part of a cluster. It is nil for a whole one.
type Covered []slot.Range

// Covered returns the slots whose load by a measure is known. Those of a node with a file are, even if it is empty.
func (s *Summary) Covered(m Measure) Covered {
	n, gaps := s.nodes, s.keyGaps()
	described := n.layout != nil && n.layout.From != "" // that topology has accounted for the empty files
	empty, idle, listedSlots := 0, 0, int64(0)
	for _, in := range s.Inputs {
		switch {
		case in.Format == SlotStats:
			listedSlots += in.Lines
		case in.Format == RDB && in.Lines == 0 && !strings.Contains(in.Name, ".base."): // commands follow the base of an append-only folder
			empty++
		case in.Format == Monitor && in.Lines <= 1 && !in.Period.Known():
			idle++
		}
	}
	if listedSlots >= int64(slot.DefaultCount) || (!described && max(empty, n.emptySaves) >= s.filesToFill(gaps, Keys)) {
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
	if (m == Ops || s.hasOnly(Monitor)) && !allLogged && idle < s.filesToFill(s.requestGaps(), Ops) {
		set(s.requestGaps(), slot.NoOwner)
	}
	if s.AllNodes || (s.Partial && s.unread == nil) {
		set(t.Owned(slot.NoOwner), known)
	}
	set(s.unread, slot.NoOwner)
	for at, picked := range s.picked {
		if picked == 0 {
			t.SetOwner(slot.Slot(at), slot.NoOwner)
		}
	}
	if t.Slots(slot.NoOwner) == 0 {
		return nil
	}
	return t.Owned(known)
}

// filesToFill returns how many empty files it takes to explain some gaps. A node without slots writes one too.
func (s *Summary) filesToFill(gaps []slot.Range, m Measure) int {
	n := s.nodes
	if n.owners == nil || n.owners.Slots(slot.NoOwner) > 0 {
		return len(gaps)
	}
	inUse := map[int]bool{}
	for at, load := range s.Bins.BySlot(m, n.owners.Count()) {
		if load > 0 {
			inUse[n.owners.Owner(slot.Slot(at))] = true
		}
	}
	return max(1, len(n.owners.Nodes)-len(inUse))
}

// useTopology finds the nodes of Options.Topology that have no file.
func (s *Summary) useTopology(ctx context.Context, o *Options) {
	if o.Topology != s.nodes.owners {
		s.nodes.owners, s.nodes.holders = o.Topology, nil
	}
	if s.IsStandalone() {
		return
	}
	hasAllNodes := func(in Note) bool { return in.Format == Live || in.Format == SlotStats || IsLive(in.Name) }
	emptySummary := s.parts.count > 0 && slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Lines == 0 }) // Covered counts those
	if emptySummary || s.cannotLackNodes() || o.Topology.Count() != slot.DefaultCount || slices.ContainsFunc(s.Inputs, hasAllNodes) {
		return
	}
	ofCluster := slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Dump.Cluster })
	if l, missing := o.Inventory.PartOf(o.Topology, s.Bins.BySlot(Keys, slot.DefaultCount), ofCluster, slotCounter(ctx, o.Format, o.Threads)); missing != nil {
		s.nodes.layout, s.missing = l, missing
	}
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
	return fmt.Sprintf("the input covers only the slots %s; give the files of all primaries, or the cluster's URL", backupfiles.DescribeGaps(c))
}

// Lead returns the line that begins a report on a part, or nothing for a whole cluster.
func (c Covered) Lead() []human.Line {
	if c == nil {
		return nil
	}
	return human.Say(fmt.Sprintf("For a part of a cluster: %s.", c))
}

// CheckPlan returns an error if a plan for some nodes would take unknown ones for empty.
func (c Covered) CheckPlan(t *slot.Topology) error {
	if c.Unknown(t) != nil {
		return fmt.Errorf("a part of a cluster gives no plan: %s", c)
	}
	return nil
}
