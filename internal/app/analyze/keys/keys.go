// Package keys makes the report of analyze keys: what takes the memory, what
// is worth a change, and which node is the fullest and why.
package keys

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

// Options say what a report shows.
type Options struct {
	Owners     *slot.Topology // the owners of the slots
	SlotCounts []slot.Count   // the numbers of slots to report on
	Top        int            // the number of kinds, slots and hash tags to list
	TopGiven   bool           // Top is the user's choice
	Groups     *GroupCounter  // nil without groups
	AllSlots   bool           // csv-slots has every slot, not only the first Top
	By         keyset.Measure // ranks slots and hash tags
	ByGiven    bool           // By is the user's choice, and ranks the kinds of keys too
	NodesGiven bool           // Owners is the user's choice or a real cluster, and no default
	Assumed    bool           // Owners is no real cluster
	Actual     *slot.Topology // the real one; nil if unknown
	Guessed    bool           // the empty slots of the real one were given to their neighbours
	MoreNodes  []int          // further numbers of nodes, to compare with the assumed Owners
	Narrowed   bool           // a URL selects a database; the summary knows of filters
	Arguments  []string       // the inputs as the user named them, without passwords
	Access     []string       // the flags for connecting to running servers, which suggested commands repeat
	WhatIf     []string       // the flags that suppose threads, which the command for the details repeats
	Selection  []string       // the flags that choose keys, which suggested reports repeat
	Layout     []string       // --nodes or --topology with its value, if one was given
	Monitor    time.Duration  // how long the commands of running servers were read
	Brief      bool           // the report is a summary for a terminal
	Details    bool           // also show slots, nodes, hash tags, types and times to live
}

// Focus returns the measure by which the kinds of keys and the groups are ranked: by default
// bytes if the inputs have them, and otherwise operations.
func (o *Options) Focus(s *keyset.Summary) keyset.Measure {
	switch {
	case o.ByGiven:
		return o.By
	case s.HasBytes:
		return keyset.Bytes
	case s.HasOps:
		return keyset.Ops
	}
	return keyset.Keys
}

// New makes the report from a summary.
func New(s *keyset.Summary, o *Options, mined []*template.Template, found *patterns.Counter) *Report {
	r := &Report{
		Totals:       report.TotalsOf(s),
		Counters:     s.Counters,
		Lines:        s.Lines,
		Bad:          append([]keyset.BadLine{}, s.Bad...),
		Read:         newInputs(s.Inputs),
		Values:       newValues(s),
		BytesError:   report.BytesError(s),
		Since:        s.Since,
		NamesLeftOut: s.NamesLeftOut,
		RankedBy:     o.By.String(),
		TagTotal:     tagTotalReport{s.TaggedKeys, s.LongTags, s.Tags.Len(), s.Tags.Error()},
		ByLength:     s.NoSizes != "",
		Streams:      s.Streams,
		Efforts:      s.Efforts,
		Clients:      newClients(s.Clients),
		focus:        o.Focus(s),
		focusOnly:    o.ByGiven,
		supposed:     !o.NodesGiven && areDumps(s.Inputs),
		nodesGiven:   o.NodesGiven,
		picksSlots:   s.Recipe().PicksSlots,
		narrowed:     o.Narrowed || s.Recipe().Flags != "",
		brief:        o.Brief,
		monitor:      o.Monitor,
		monitored:    s.Monitored.Round(time.Millisecond),
		arguments:    o.Arguments,
		selection:    o.Selection,
		layout:       o.Layout,
		access:       o.Access,
		whatIf:       o.WhatIf,
		details:      o.Details,
		kindRows:     max(o.Top, 1),
	}
	r.FromRDB = s.HasModelledMemory()
	if !r.narrowed {
		r.Saved = savedMemory(s)
	}
	bySlot := loadsBySlot(s)
	if r.Assumed = o.Assumed; o.Assumed {
		r.Actual = findActual(s, o)
	}
	r.SlotsGuessed = o.Guessed && !o.Assumed
	r.addNodes(o.Owners, bySlot, s, mined)
	if len(o.MoreNodes) > 0 {
		r.ByNodes = append(r.sizes(), lists.Map(o.MoreNodes, func(nodes int) sizeReport { return r.sizeOf(s, bySlot, nodes) })...)
	}
	if r.covered != nil {
		r.CoveredSlots = report.Ranges(r.covered)
	}
	r.BySlots = lists.Map(o.SlotCounts, func(n slot.Count) slotsReport { return overSlots(s, n) })
	r.addRankings(s, bySlot, o)
	r.charts = r.slotCharts(s, r.owners, bySlot)
	r.largeTags = largeTags(s, r.focus)
	if o.Groups != nil {
		r.addGroups(s, o)
	}
	r.addDatabases(s, found)
	r.Prefixes = patterns.NewReport(found, r.focus, s)
	if r.Prefixes.Count == 0 && r.Prefixes.Prefix == "" {
		r.Prefixes = nil // slot statistics, and parts without names
	} else {
		r.advise(s)
		r.Patterns = patterns.Leaves(r.Prefixes.Tree, "")
	}
	if r.Prefixes == nil {
		r.Patterns = []report.Pattern{{Pattern: "*", Keys: r.Keys, Bytes: r.Bytes, Ops: s.KeyOps()}}
	} else if len(r.Patterns) == 0 {
		r.Patterns = []report.Pattern{{Pattern: r.Prefixes.Prefix}}
	}
	r.threadsReport = newThreads(s)
	r.Notices = slices.Concat(report.NoticesOf(s), r.ownNotices(s), r.threadNotices(s))
	return r
}

// addRankings ranks the slots and hash tags.
func (r *Report) addRankings(s *keyset.Summary, bySlot [3][]uint64, o *Options) {
	r.Hottest, r.otherSlots = r.rankSlots(s, bySlot, o.By, o)
	r.Tags = rankTags(s, o.By, o.Top)
	r.shown = ranking{by: r.Skew.leading(r.focus).measure, tagsBy: o.By, slots: r.Hottest, tags: r.Tags}
	if r.shown.by == o.By {
		return
	}
	r.shown.slots, _ = r.rankSlots(s, bySlot, r.shown.by, o)
	if s.Tags.Error() == 0 { // otherwise only the heaviest by o.By are known
		r.shown.tagsBy = r.shown.by
		r.shown.tags = rankTags(s, r.shown.by, o.Top)
	}
}

// rankTags returns the heaviest hash tags by a measure.
func rankTags(s *keyset.Summary, by keyset.Measure, top int) []tagReport {
	all := s.Tags.Top(s.Tags.Len())
	slices.SortStableFunc(all, func(a, b keyset.Tag) int {
		return cmp.Compare(by.Of(b.Keys, b.Bytes, b.Ops), by.Of(a.Keys, a.Bytes, a.Ops))
	})
	rows := []tagReport{}
	for _, tag := range all[:min(top, len(all))] {
		weight := by.Of(tag.Keys, tag.Bytes, tag.Ops)
		if weight == 0 {
			break
		}
		row := tagReport{
			Tag:   report.Printable(tag.Text),
			Keys:  tag.Keys,
			Bytes: tag.Bytes,
			Ops:   tag.Ops,
			Share: report.Share(weight, by.Of(s.Keys, s.Bytes, s.Ops)),
			Slot:  int(slot.DefaultCount.FromCRC(tag.ID.CRC())),
			Error: s.Tags.Error(),
		}
		if tag.Text == "" {
			row.Tag = report.Unnamed(tag.ID)
			row.Unnamed = true
		}
		rows = append(rows, row)
	}
	return rows
}

// areDumps reports whether all inputs are files that a server has written, apart from logs.
func areDumps(inputs []keyset.Note) bool {
	dump := func(n keyset.Note) bool { return n.Format == keyset.RDB || n.Format == keyset.AOF }
	other := func(n keyset.Note) bool { return !dump(n) && n.Format != keyset.Monitor }
	return slices.ContainsFunc(inputs, dump) && !slices.ContainsFunc(inputs, other)
}

// addNodes sums up the load of the slots by node, and calculates the skew of the
// nodes and its causes.
func (r *Report) addNodes(topology *slot.Topology, bySlot [3][]uint64, s *keyset.Summary, mined []*template.Template) {
	r.Nodes = make([]nodeReport, len(topology.Nodes))
	for at, keys := range bySlot[keyset.Keys] {
		i := topology.Owner(slot.Slot(at))
		if i == slot.NoOwner {
			r.OrphanSlots++
			r.OrphanKeys += keys
			continue
		}
		node := &r.Nodes[i]
		node.Slots++
		node.Keys += keys
		node.Bytes = lists.AddUp(node.Bytes, bySlot[keyset.Bytes][at])
		node.Ops = lists.AddUp(node.Ops, bySlot[keyset.Ops][at])
	}
	if !r.Assumed {
		r.moveStrays(topology, s.Strays)
	}
	for i := range r.Nodes {
		node := &r.Nodes[i]
		node.Node = i
		node.Range = report.Ranges(topology.Owned(i))
		node.KeysShare = report.Share(node.Keys, s.Keys)
		if at := topology.Nodes[i]; at.Port > 0 {
			node.Addr = at.Addr()
		} else {
			node.File = clustermap.NodeName(at)
		}
	}
	r.covered = s.Covered(r.focus)
	r.nodeCount = len(r.Nodes)
	r.owners, mined = r.dropUnknown(topology, s, mined)
	keys := lists.SumOf(r.Nodes, func(n nodeReport) uint64 { return n.Keys })
	for i, n := range r.Nodes {
		r.Nodes[i].OverMean = report.Share(n.Keys, keys) * float64(len(r.Nodes))
	}
	owner := func(id sketch.ID, _ string, _ bool) int { return r.owners.Owner(slot.DefaultCount.FromCRC(id.CRC())) }
	owned := lists.Map(r.Nodes, func(n nodeReport) int { return n.Slots })
	if r.SlotsGuessed {
		owned = equalSlots(len(r.Nodes))
	}
	skew := func(m keyset.Measure) rebalance.NodeSkew {
		p := placement{owner, lists.Map(r.Nodes, func(n nodeReport) uint64 { return m.Of(n.Keys, n.Bytes, n.Ops) }), owned}
		skew, causes := p.explain(s, m, mined)
		if r.SlotsGuessed && len(causes.Parts) > 0 {
			causes.Parts[len(causes.Parts)-1].Cause += " or " + rebalance.Ownership
		}
		if len(r.Nodes) > 1 && s.Keys > 0 {
			r.Attribution = append(r.Attribution, causes)
		}
		return skew
	}
	r.Skew.Keys = skew(keyset.Keys)
	if s.HasBytes {
		r.Skew.Bytes = new(skew(keyset.Bytes))
	}
	if s.HasOps && s.Covered(keyset.Ops).Unknown(r.owners) == nil {
		r.Skew.Ops = new(skew(keyset.Ops))
	}
}

// drawsOf returns the number of equal keys whose load would vary by chance as much as a measure,
// if each key, and each operation of a log, were hashed on its own.
func drawsOf(s *keyset.Summary, m keyset.Measure) int64 {
	switch m {
	case keyset.Bytes:
		return rebalance.EffectiveDraws(float64(s.Bytes), s.ByteSquares)
	case keyset.Ops:
		return rebalance.EffectiveDraws(float64(s.Ops), s.OpSquares)
	}
	return int64(s.Keys)
}

// overSlots returns the distribution of the keyset over n slots.
func overSlots(s *keyset.Summary, n slot.Count) slotsReport {
	r := slotsReport{Slots: int(n), Histogram: s.Bins.BySlot(keyset.Keys, n)}
	r.Skew = rebalance.SkewOfSlots(coveredLoads(r.Histogram, s.Covered(keyset.Keys)))
	if s.HasBytes {
		r.BytesHistogram = s.Bins.BySlot(keyset.Bytes, n)
		r.BytesSkew = new(rebalance.SkewOfLoads(coveredLoads(r.BytesHistogram, s.Covered(keyset.Bytes)), drawsOf(s, keyset.Bytes)))
	}
	if s.HasOps {
		r.OpsHistogram = s.Bins.BySlot(keyset.Ops, n)
		r.OpsSkew = new(rebalance.SkewOfLoads(coveredLoads(r.OpsHistogram, s.Covered(keyset.Ops)), drawsOf(s, keyset.Ops)))
	}
	return r
}

// rankSlots ranks the slots by their load, and equal ones by number. The first that have
// any load are the hottest. It returns the others only for o.AllSlots.
func (r *Report) rankSlots(summary *keyset.Summary, bySlot [3][]uint64, by keyset.Measure, o *Options) (hottest, others []hotSlot) {
	load := bySlot[by]
	slots := make([]int, len(load))
	for i := range slots {
		slots[i] = i
	}
	slices.SortFunc(slots, func(a, b int) int {
		return cmp.Or(cmp.Compare(load[b], load[a]), cmp.Compare(a, b))
	})
	hottest = []hotSlot{}
	total, causes := lists.Sum(load), slotCauses(summary, by, load)
	known := summary.Covered(by)
	covered := len(coveredLoads(load, known))
	for rank, s := range slots {
		h := hotSlot{
			Slot:     s,
			Node:     r.owners.Owner(slot.Slot(s)),
			Cause:    causes[s],
			Keys:     bySlot[keyset.Keys][s],
			Bytes:    bySlot[keyset.Bytes][s],
			Ops:      bySlot[keyset.Ops][s],
			Share:    report.Share(load[s], total),
			OverMean: report.Share(load[s], total) * float64(covered),
		}
		if rank < o.Top && load[s] > 0 {
			hottest = append(hottest, h)
		} else if o.AllSlots && (h.Keys > 0 || known.Holds(slot.Slot(s))) {
			others = append(others, h)
		}
	}
	return hottest, others
}
