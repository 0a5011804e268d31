package keys

import (
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// This file limits a report to the part of a cluster that its inputs cover.

// dropUnknown removes the nodes that the inputs do not cover, and returns the topology and the templates by the
// others. If none is left, the covered slots take the place of a node.
func (r *Report) dropUnknown(all *slot.Topology, s *keyset.Summary, mined []*template.Template) (*slot.Topology, []*template.Template) {
	unknown := r.covered.Unknown(all)
	if r.UnknownNodes = len(unknown); unknown == nil {
		return all, mined
	}
	r.Nodes = slices.DeleteFunc(r.Nodes, func(n nodeReport) bool { return slices.Contains(unknown, n.Node) })
	ranges := lists.Map(r.Nodes, func(n nodeReport) []slot.Range { return all.Owned(n.Node) })
	if len(r.Nodes) == 0 {
		ranges = append(ranges, r.covered)
		r.Nodes = []nodeReport{{
			File: "the input", Range: report.Ranges(r.covered), Slots: lists.SumOf(r.covered, slot.Range.Len),
			Keys: s.Keys, Bytes: s.Bytes, Ops: s.Ops, KeysShare: 1,
		}}
	}
	known := slot.NewTopology(all.Count(), make([]slot.Node, len(ranges)))
	for i := range ranges {
		for at := range slot.In(ranges[i]) {
			known.SetOwner(at, i)
		}
	}
	return known, lists.Map(mined, func(t *template.Template) *template.Template {
		own := *t
		for m, loads := range t.ByOwner {
			if loads != nil {
				own.ByOwner[m] = lists.Map(r.Nodes, func(n nodeReport) float64 { return loads[n.Node] })
			}
		}
		return &own
	})
}

// coveredLoads returns the loads of the covered slots. With fewer slots than usual, several of the usual ones fall
// together, and those count that get the most covered ones.
func coveredLoads(loads []uint64, c keyset.Covered) (covered []uint64) {
	parts := make([]int, len(loads))
	for crc := range max(len(loads), int(slot.DefaultCount)) {
		if c.Holds(slot.DefaultCount.FromCRC(uint16(crc))) {
			parts[crc%len(loads)]++
		}
	}
	most := slices.Max(parts)
	for at, load := range loads {
		if parts[at] == most {
			covered = append(covered, load)
		}
	}
	return covered
}

// hasSkew reports whether the inputs cover enough nodes of a cluster to compare them.
func (r *Report) hasSkew(size sizeReport) bool { return r.covered == nil || len(size.Nodes) > 1 }

// partLead takes the place of the cluster's slot skew.
func (r *Report) partLead() []human.Line {
	lines := []string{fmt.Sprintf("A part of a cluster: %s.", r.covered)}
	if r.Partial || r.picksSlots || r.Notices.Has(keyset.MissingKeys) { // that warning has the advice
		lines[0] = fmt.Sprintf("A part of a cluster: only the slots %s were read.", r.CoveredSlots)
	}
	if skew := r.Skew.leading(r.focus); len(r.Nodes) > 1 && len(r.ByNodes) == 0 {
		fullest, size := r.Nodes[skew.Fullest], r.ownSize()
		lines = append(lines, fmt.Sprintf("Slot skew among the %d covered nodes: %s by %s, on %s: %s.", len(r.Nodes), human.Ratio(skew.MaxOverMean),
			r.counted(skew.measure), report.NodeLabel(fullest.Addr+fullest.File, fullest.Node), size.causes(skew.measure).causeCell().Text))
	}
	return human.Say(lines...)
}
