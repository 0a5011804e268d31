package main

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// report is the report of analyze keys, and its JSON output.
type report struct {
	totals
	keyset.Counters
	Lines int64            `json:"lines"`
	Bad   []keyset.BadLine `json:"bad"` // the first bad lines

	Read   []inputReport `json:"read"` // the recognised formats of the inputs
	Values *valuesReport `json:"values,omitempty"`
	Since  []string      `json:"since,omitempty"` // the earlier slot statistics that were subtracted
	// NamesLeftOut reports whether parts were made with --no-names.
	NamesLeftOut bool `json:"names_left_out,omitempty"`
	// BytesError is half the width of the 95 % confidence interval of Bytes, if
	// Bytes was estimated from a sample.
	BytesError float64 `json:"bytes_error,omitempty"`
	FromRDB    bool    `json:"bytes_estimated,omitempty"`

	RankedBy string       `json:"ranked_by"` // the measure by which slots and tags are ranked
	Skew     nodesSkew    `json:"skew"`
	Nodes    []nodeReport `json:"nodes"`
	// OrphanSlots and OrphanKeys count the slots that no node of the topology
	// owns, and their keys.
	OrphanSlots int    `json:"slots_without_owner,omitempty"`
	OrphanKeys  uint64 `json:"keys_without_owner,omitempty"`

	BySlots  []slotsReport  `json:"by_slots"`
	Hottest  []hotSlot      `json:"hottest_slots"` // counted for the 16384 slots that clients use
	Tags     []tagReport    `json:"tags"`
	TagTotal tagTotalReport `json:"tag_total"`

	Attribution []attributionReport `json:"attribution,omitempty"` // by measure

	Prefixes *kindsReport `json:"prefixes,omitempty"` // the kinds of keys
	Advice   []advice     `json:"advice,omitempty"`   // recommended changes

	details  bool // show everything
	kindRows int  // the largest number of kinds in the table

	clientSlotKeys []uint64 // number of keys in each of the 16384 slots that clients use
}

// totals holds the first fields of every report on a keyset.
type totals struct {
	Inputs  []string `json:"inputs"`
	Partial bool     `json:"partial"` // the inputs were not read to their end

	Keys     uint64 `json:"keys"`
	Bytes    uint64 `json:"bytes"` // the total length of the names if the inputs contain no sizes
	Ops      uint64 `json:"ops"`
	HasBytes bool   `json:"bytes_told"` // the inputs contain bytes
	HasOps   bool   `json:"ops_told"`   // the inputs contain operations
}

func totalsOf(s *keyset.Summary) totals {
	return totals{s.Names, s.Partial, s.Keys, s.Bytes, s.Ops, s.HasBytes, s.HasOps}
}

// nodesSkew holds the skew of the nodes by each measure that the inputs contain.
type nodesSkew struct {
	Keys  rebalance.NodeSkew  `json:"keys"`
	Bytes *rebalance.NodeSkew `json:"bytes,omitempty"`
	Ops   *rebalance.NodeSkew `json:"ops,omitempty"`
}

// measureSkew is the skew by one measure, with the name of the measure.
type measureSkew struct {
	*rebalance.NodeSkew
	by      string
	measure keyset.Measure
}

// known returns the skew by each measure that the inputs contain.
func (n *nodesSkew) known() []measureSkew {
	var known []measureSkew
	for m, s := range []*rebalance.NodeSkew{&n.Keys, n.Bytes, n.Ops} {
		if s != nil {
			known = append(known, measureSkew{s, keyset.Measure(m).String(), keyset.Measure(m)})
		}
	}
	return known
}

// nodeReport describes a node and its share of the 16384 slots.
type nodeReport struct {
	Node      int     `json:"node"`           // nodes are numbered from 0
	Addr      string  `json:"addr,omitempty"` // "" if the topology gives no address
	Range     string  `json:"range"`
	Slots     int     `json:"slots"`
	Keys      uint64  `json:"keys"`
	Bytes     uint64  `json:"bytes"`
	Ops       uint64  `json:"ops"`
	KeysShare float64 `json:"keys_share"`
	OverMean  float64 `json:"keys_over_mean"` // the number of keys, divided by the mean per node
}

// slotsReport is the distribution of the keyset over a certain number of slots.
type slotsReport struct {
	Slots          int                 `json:"slots"`
	Histogram      []uint64            `json:"histogram"` // number of keys by slot
	Skew           rebalance.SlotSkew  `json:"skew"`
	BytesHistogram []uint64            `json:"bytes_histogram,omitempty"`
	BytesSkew      *rebalance.SlotSkew `json:"bytes_skew,omitempty"`
	OpsHistogram   []uint64            `json:"ops_histogram,omitempty"`
	OpsSkew        *rebalance.SlotSkew `json:"ops_skew,omitempty"`
}

// hotSlot is one of the slots with the largest load.
type hotSlot struct {
	Slot     int     `json:"slot"`
	Node     int     `json:"node"` // -1 if no node owns it
	Keys     uint64  `json:"keys"`
	Bytes    uint64  `json:"bytes"`
	Ops      uint64  `json:"ops"`
	Share    float64 `json:"share"`            // the share of all load, by the measure of the ranking
	OverMean float64 `json:"over_mean"`        // the same load, divided by the mean per slot
	Cause    string  `json:"mostly,omitempty"` // the key that has more than half of the load
}

// tagReport describes one of the heaviest hash tags. Its loads are lower
// bounds. For the measure that ranks the tags, the undercount is at most Error.
// For the other measures, it is unbounded.
type tagReport struct {
	Tag   string  `json:"tag"` // quoted as by redis-cli if it is not printable
	Keys  uint64  `json:"keys"`
	Bytes uint64  `json:"bytes"`
	Ops   uint64  `json:"ops"`
	Share float64 `json:"share"` // the share of all load, by the measure of the ranking
	Slot  int     `json:"slot"`
	Error uint64  `json:"error"`
	// Unnamed is set if the tag comes from a part file that omits its name.
	Unnamed bool `json:"unnamed,omitempty"`
}

// tagTotalReport sums up all hash tags.
type tagTotalReport struct {
	TaggedKeys uint64 `json:"tagged_keys"`
	LongTags   uint64 `json:"keys_with_long_tags"` // keys with tags too long for the ranking
	Known      int    `json:"known_tags"`          // the number of tags tracked; if Error is 0, every tag is tracked
	Error      uint64 `json:"error"`
}

// newReport makes the report from a summary.
func newReport(s *keyset.Summary, o *keysOptions, mined []*template.Template, found *kinds) *report {
	r := &report{
		totals: totalsOf(s), Counters: s.Counters, Lines: s.Lines, Bad: append([]keyset.BadLine{}, s.Bad...),
		Read: newInputs(s.Inputs), Values: newValues(&s.Values), BytesError: bytesError(s),
		Since: s.Since, NamesLeftOut: s.NamesLeftOut, RankedBy: o.measure.String(),
		TagTotal: tagTotalReport{s.TaggedKeys, s.LongTags, s.Tags.Len(), s.Tags.Error()},
		details:  o.details, kindRows: max(o.top, 1),
	}
	r.FromRDB = s.HasModelledMemory()
	bySlot := [...][]uint64{
		s.Bins.BySlot(keyset.Keys, slot.DefaultCount),
		s.Bins.BySlot(keyset.Bytes, slot.DefaultCount),
		s.Bins.BySlot(keyset.Ops, slot.DefaultCount),
	}
	r.clientSlotKeys = bySlot[keyset.Keys]
	r.addNodes(o.slotOwners, bySlot, s)
	r.BySlots = lists.Map(o.counts, func(n slot.Count) slotsReport { return overSlots(s, n) })
	r.attribute(s, o, mined)
	r.Hottest = hottest(s, bySlot, o)
	r.Prefixes = newKinds(found, o.kindsBy(s), s)
	if r.Prefixes.Count == 0 && r.Prefixes.Prefix == "" {
		r.Prefixes = nil // slot statistics, and parts without names
	} else {
		r.advise(s)
	}
	r.Tags = []tagReport{}
	for _, tag := range s.Tags.Top(o.top) {
		weight := o.measure.Of(tag.Keys, tag.Bytes, tag.Ops)
		if weight == 0 {
			break
		}
		row := tagReport{
			Tag: printable(tag.Text), Keys: tag.Keys, Bytes: tag.Bytes, Ops: tag.Ops,
			Share: shareOf(weight, o.measure.Of(s.Keys, s.Bytes, s.Ops)), Slot: int(slot.DefaultCount.FromCRC(tag.ID.CRC())), Error: r.TagTotal.Error,
		}
		if tag.Text == "" {
			row.Tag, row.Unnamed = unnamedLabel(tag.ID), true
		}
		r.Tags = append(r.Tags, row)
	}
	return r
}

// addNodes sums up the load of the slots by node, and calculates the skew of the
// nodes.
func (r *report) addNodes(topology *slot.Topology, bySlot [3][]uint64, s *keyset.Summary) {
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
	for i := range r.Nodes {
		node := &r.Nodes[i]
		node.Node, node.Range, node.KeysShare = i, rangesText(topology.Owned(i)), shareOf(node.Keys, s.Keys)
		node.OverMean = shareOf(node.Keys, s.Keys-r.OrphanKeys) * float64(len(r.Nodes)) // the mean excludes slots without an owner, as in SkewOfNodes
		if at := topology.Nodes[i]; at.Port > 0 {
			node.Addr = at.Addr()
		}
	}
	skew := func(m keyset.Measure, draws int64) rebalance.NodeSkew {
		loads := lists.Map(r.Nodes, func(n nodeReport) float64 { return float64(m.Of(n.Keys, n.Bytes, n.Ops)) })
		return rebalance.SkewOfNodes(loads, r.slotsByNode(), draws)
	}
	r.Skew.Keys = skew(keyset.Keys, int64(s.Keys))
	if s.HasBytes {
		r.Skew.Bytes = new(skew(keyset.Bytes, rebalance.EffectiveDraws(float64(s.Bytes), s.ByteSquares)))
	}
	if s.HasOps {
		r.Skew.Ops = new(skew(keyset.Ops, rebalance.EffectiveDraws(float64(s.Ops), s.OpSquares)))
	}
}

// slotsByNode returns the number of slots that each node owns.
func (r *report) slotsByNode() []int {
	return lists.Map(r.Nodes, func(n nodeReport) int { return n.Slots })
}

// rangesText returns the slot ranges, separated by spaces.
func rangesText(ranges []slot.Range) string {
	return strings.Join(lists.Map(ranges, slot.Range.String), " ")
}

// overSlots returns the distribution of the keyset over n slots.
func overSlots(s *keyset.Summary, n slot.Count) slotsReport {
	r := slotsReport{Slots: int(n), Histogram: s.Bins.BySlot(keyset.Keys, n)}
	r.Skew = rebalance.SkewOfSlots(r.Histogram)
	if s.HasBytes {
		r.BytesHistogram = s.Bins.BySlot(keyset.Bytes, n)
		r.BytesSkew = new(rebalance.SkewOfLoads(r.BytesHistogram, rebalance.EffectiveDraws(float64(s.Bytes), s.ByteSquares)))
	}
	if s.HasOps {
		r.OpsHistogram = s.Bins.BySlot(keyset.Ops, n)
		r.OpsSkew = new(rebalance.SkewOfLoads(r.OpsHistogram, rebalance.EffectiveDraws(float64(s.Ops), s.OpSquares)))
	}
	return r
}

// hottest returns the slots with the largest load by a measure. Slots of equal
// load are ordered by number. Slots without load are left out.
func hottest(summary *keyset.Summary, bySlot [3][]uint64, o *keysOptions) []hotSlot {
	load := bySlot[o.measure]
	slots := make([]int, len(load))
	for i := range slots {
		slots[i] = i
	}
	slices.SortFunc(slots, func(a, b int) int {
		return cmp.Or(cmp.Compare(load[b], load[a]), cmp.Compare(a, b))
	})
	hot, total := []hotSlot{}, lists.Sum(load)
	for _, s := range slots[:min(o.top, len(slots))] {
		if load[s] == 0 {
			break
		}
		hot = append(hot, hotSlot{
			Slot: s, Node: o.slotOwners.Owner(slot.Slot(s)), Cause: slotCause(summary, o.measure, s, load[s]),
			Keys: bySlot[keyset.Keys][s], Bytes: bySlot[keyset.Bytes][s], Ops: bySlot[keyset.Ops][s],
			Share: shareOf(load[s], total), OverMean: shareOf(load[s], total) * float64(len(load)),
		})
	}
	return hot
}

// printable returns a text unchanged if all its characters are printable, and
// otherwise in quotes with escapes, as redis-cli prints it. Text that begins
// with a quote is always quoted, so that the two forms cannot be confused.
func printable(text string) string {
	unprintable := strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsPrint(c) })
	if unprintable || !utf8.ValidString(text) || strings.HasPrefix(text, `"`) {
		return string(resp.AppendQuoted(nil, []byte(text)))
	}
	return text
}
