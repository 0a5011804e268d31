package keys

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// This file gives the short answer on slot skew: in the first lines of the report, and as csv-table.

// leading returns the skew that the bars show: by the focus, or else by the first measure that has any load.
func (n *nodesSkew) leading(focus keyset.Measure) measureSkew {
	known := n.known()
	chosen := known[0]
	for _, k := range known {
		if k.MaxOverMean > 0 && (k.measure == focus || chosen.MaxOverMean == 0) {
			chosen = k
		}
	}
	return chosen
}

// counted returns what a measure counts in these inputs.
func (r *Report) counted(m keyset.Measure) string {
	switch {
	case m != keyset.Ops:
		return m.String()
	case r.OpsAreMicros:
		return "CPU time"
	case r.SlotsOnly && r.LoggedRequests == 0: // Dragonfly's statistics
		return "hits and writes"
	}
	return "requests"
}

// skewLead returns the slot skew and its causes, or nothing for a single node.
func (r *Report) skewLead() []human.Line {
	skew := r.Skew.leading(r.focus)
	if r.covered != nil {
		return r.partLead()
	}
	if skew.MaxOverMean == 0 || len(r.Nodes)+len(r.ByNodes) < 2 {
		return nil
	}
	ratios := lists.Map(r.sizes(), func(size sizeReport) string { return human.Ratio(size.Skew.leading(r.focus).MaxOverMean) })
	text := fmt.Sprintf("Slot skew: %s by %s, on ", human.Enumerate(ratios, "and"), r.counted(skew.measure))
	if len(r.ByNodes) > 0 {
		return human.Say(append([]string{text + r.describeSizes() + " assumed nodes."}, r.causesBySize()...)...)
	}
	fullest := r.Nodes[skew.Fullest]
	text += report.NodeLabel(fullest.Addr+fullest.File, fullest.Node)
	if r.Assumed {
		text += " of " + r.describeSizes() + " (assumed)"
	}
	if a := r.attributionBy(skew.measure); a != nil && a.first.Name != "" { // a key or a hash tag
		text += ", caused by " + a.causesText()
	} else if a != nil {
		text += ": " + a.causeCell().Text
	}
	return human.Say(text + ".")
}

// causesBySize returns a sentence for each cause, with the numbers of nodes on which it holds, unless these are all.
func (r *Report) causesBySize() []string {
	var causes []string
	sizes := map[string][]string{}
	for _, size := range r.ByNodes {
		cause := size.causes(size.Skew.leading(r.focus).measure).causesText()
		if cause == "" { // a single node
			continue
		}
		if sizes[cause] == nil {
			causes = append(causes, cause)
		}
		sizes[cause] = append(sizes[cause], human.Count(size.Count))
	}
	return lists.Map(causes, func(cause string) string {
		if len(sizes[cause]) == len(r.ByNodes) {
			return "Cause: " + cause + "."
		}
		return fmt.Sprintf("Cause on %s nodes: %s.", human.Enumerate(sizes[cause], "and"), cause)
	})
}

// memoryLeads reports whether the skew is only a what-if that nobody has asked for, as with the
// dump of a standalone server. The memory is then the answer.
func (r *Report) memoryLeads() bool {
	ofCluster := r.covered != nil || slices.ContainsFunc(r.Read, func(in inputReport) bool { return in.ClusterNode })
	return r.supposed && r.focus == keyset.Bytes && r.Actual == nil && !ofCluster
}

// largeTags returns the hash tags that bring several keys and a large share of a measure together, the heaviest first.
func largeTags(s *keyset.Summary, m keyset.Measure) (large []contributor) {
	for _, tag := range s.Tags.Top(s.Tags.Len()) {
		load := m.Of(tag.Keys, tag.Bytes, tag.Ops)
		if tag.Keys > 1 && report.Share(load, m.Of(s.Keys, s.Bytes, s.Ops)) >= patterns.LargeTagShare {
			large = append(large, contributor{Name: tagName(&tag), Load: load})
		}
	}
	slices.SortStableFunc(large, func(a, b contributor) int { return cmp.Compare(b.Load, a.Load) })
	return large
}

// tagsLead lists the large hash tags, unless the cause and the table of key patterns name them all.
// That table cannot show a tag whose keys have many patterns.
func (r *Report) tagsLead() []human.Line {
	a := cmp.Or(r.attributionBy(r.focus), &attributionReport{})
	isHidden := func(tag contributor) bool {
		return tag.Name != a.first.Name && tag.Name != a.second && (r.Prefixes == nil || !r.Prefixes.ShowsTag(tag.Name))
	}
	if !slices.ContainsFunc(r.largeTags, isHidden) {
		return nil
	}
	shares := lists.Map(r.largeTags, func(tag contributor) string {
		return report.Shorten(tag.Name) + " " + human.Percent(report.Share(tag.Load, r.focus.Of(r.Keys, r.Bytes, r.Ops)))
	})
	whole := " of the " + r.counted(r.focus)
	if r.narrowed && r.focus == keyset.Keys {
		whole = ofSelectedKeys
	} else if r.narrowed {
		whole += ofSelectedKeys
	}
	return human.Say("Large hash tags: " + human.Enumerate(shares, "and") + whole + ".")
}

// tableSection returns the bars of the nodes as csv-table, with every node of every size.
func (r *Report) tableSection() human.Section {
	t := human.Facts().Named("table")
	for _, size := range r.sizes() {
		skew := size.Skew.leading(r.focus)
		load := func(n nodeReport) uint64 { return skew.measure.Of(n.Keys, n.Bytes, n.Ops) }
		causes := size.causes(skew.measure)
		total := lists.SumOf(size.Nodes, load)
		for i, n := range size.Nodes {
			share := report.Share(load(n), total)
			row := append([]human.Cell{report.Data("node", n.name())}, r.Loads(n.Keys, n.Bytes, n.Ops)...)
			t.PutHidden(append(row,
				report.Data("load_share", share).With("skew_ratio", report.Known(share*float64(len(size.Nodes)), r.hasSkew(size))).With("nodes", size.Count),
				report.If(!r.SlotsGuessed, report.Data("slots", n.Slots).With("ranges", n.Range)),
				report.Data("metric", skew.by).With("topology_assumed", r.Assumed),
				report.If(i == skew.Fullest, causes.causeCell()), report.If(i == skew.Fullest, causes.Largest.data()), report.Data("covered_slots", r.CoveredSlots))...)
		}
	}
	return human.Section{Only: human.InCSV, Table: t}
}
