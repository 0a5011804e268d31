package backupfiles

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// A range of unused slots is a gap if chance leaves it with a probability below
// e^-evidence. A narrow range needs more evidence, since the CRC16 of similar names is
// not quite random.
const (
	wideShare      = 0.1 // of all slots
	wideEvidence   = 21
	narrowSlots    = 32 // the narrowest gap
	narrowEvidence = 100
	endEvidence    = 7 // for each half of a gap around both ends; the first shard need not have a key in slot 0
)

// Gaps returns the ranges of slots that are unused although use is expected there.
// The arguments hold a count for each slot. If expected is nil, all slots are alike.
// The ranges at both ends count together, since a middle shard leaves both.
func Gaps(used, expected []uint64) (gaps []slot.Range) {
	var unused []slot.Slot
	for at, n := range used {
		if n == 0 {
			unused = append(unused, slot.Slot(at))
		}
	}
	empty, usedSlots := slot.Ranges(unused), float64(len(used)-len(unused))
	missed := func(r slot.Range) float64 {
		if expected == nil {
			return float64(r.Len())
		}
		return lists.SumOf(expected[r.First:int(r.Last)+1], func(n uint64) float64 { return float64(min(n, 1)) })
	}
	all := usedSlots + lists.SumOf(empty, missed)
	isGap := func(parts ...slot.Range) bool {
		evidence := -(usedSlots - 1) * math.Log1p(-lists.SumOf(parts, missed)/all) // one used slot only marks where the gap begins
		slots := lists.SumOf(parts, slot.Range.Len)
		return (float64(slots) >= wideShare*float64(len(used)) && evidence >= wideEvidence) || (slots >= narrowSlots && evidence >= narrowEvidence)
	}
	ends := filtered(empty, func(r slot.Range) bool { return r.First == 0 || int(r.Last) == len(used)-1 })
	for _, r := range empty {
		besideShard := slices.Contains(ends, r) && r.Len() >= narrowSlots && isGap(ends...) &&
			usedSlots*missed(r) >= endEvidence*(all-lists.SumOf(ends, missed))
		if besideShard || isGap(r) {
			gaps = append(gaps, r)
		}
	}
	return gaps
}

// DescribeGaps names the first ranges, and the share of all in the slots.
func DescribeGaps(gaps []slot.Range) string {
	const named = 3
	names := lists.Map(gaps[:min(len(gaps), named)], slot.Range.String)
	if len(gaps) > named {
		names = append(names, human.Counted(len(gaps)-named, "more range"))
	}
	share := float64(lists.SumOf(gaps, slot.Range.Len)) / float64(slot.DefaultCount)
	return fmt.Sprintf("%s (%s of all)", human.Enumerate(names, "and"), human.Percent(share))
}

// Missing returns the notice for gaps in the slots of keys.
func Missing(gaps []slot.Range) notice.Notice {
	return MissingKeys.Newf("No key is in the slots %s. If the inputs lack nodes of a cluster, "+
		"the totals are too small: give the files of all primaries.", DescribeGaps(gaps))
}

// borderEvidence is enough for a gap between two nodes, since there are few such places.
const borderEvidence = 12

// gapsBetweenNodes adds the ranges of small nodes to some gaps. In t, only slots with keys have an
// owner. The empty ranges within nodes show how wide chance makes them for these names.
func gapsBetweenNodes(t *slot.Topology, gaps []slot.Range) []slot.Range {
	empty := t.Owned(slot.NoOwner)
	usual := 0
	for _, r := range empty {
		within := r.First > 0 && int(r.Last) < int(t.Count())-1 && t.Owner(r.First-1) == t.Owner(r.Last+1)
		if within && !slices.Contains(gaps, r) {
			usual = max(usual, r.Len())
		}
	}
	usedShare := 1 - float64(t.Slots(slot.NoOwner))/float64(t.Count())
	return slices.DeleteFunc(empty, func(r slot.Range) bool {
		return !slices.Contains(gaps, r) && (r.Len() <= 2*usual || float64(r.Len())*usedShare < borderEvidence)
	})
}
