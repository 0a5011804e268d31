package keyset

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Coverage returns whether the inputs overlap or are incomplete. Overlaps are found
// while the inputs are read, and a part stores them. What is missing follows from
// the sums, so that the part of another node can supply it.
func (s *Summary) Coverage() notice.List {
	notices := firstOfEachKind(s.overlaps)
	if s.AllNodes || s.Partial || s.Recipe().PicksSlots {
		return notices
	}
	keys := s.Bins.BySlot(Keys, slot.DefaultCount)
	allNodes := slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format == Live })
	onlyLogs := !slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format != Monitor })
	watched := slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format == Monitor && IsLive(in.Name) })
	if gaps := Gaps(keys, nil); len(gaps) > 0 && !allNodes && !onlyLogs {
		notices.Addf(MissingKeys, "No key is in the slots %s. If the inputs lack nodes of a cluster, "+
			"the totals are too small: give the files of all primaries.", DescribeGaps(gaps))
	}
	if onlyLogs {
		keys = nil
	}
	if s.LoggedOps > 0 && !watched {
		notices = append(notices, RequestCoverage(s.Bins.BySlot(Ops, slot.DefaultCount), keys)...)
	}
	return notices
}

// RequestCoverage returns a notice if logs seem to lack a node. The arguments hold a
// count for each slot; keys is nil if only the logs are known.
func RequestCoverage(requests, keys []uint64) notice.List {
	gaps := Gaps(requests, keys)
	if len(gaps) == 0 {
		return nil
	}
	return notice.List{MissingRequests.Newf("No request is for the slots %s. MONITOR shows only one node: "+
		"give the logs of all primaries, or what follows from the requests is wrong.", DescribeGaps(gaps))}
}

// maxOfKind limits the notices of one kind that are spelled out.
const maxOfKind = 2

func firstOfEachKind(all notice.List) (notices notice.List) {
	for _, kind := range []notice.Kind{Overlap, DifferentTimes, MissingRequests, Duplicate, CommonTime} {
		own := all.Of(kind)
		if more := len(own) - maxOfKind; more > 0 {
			own = own[:maxOfKind]
			own[len(own)-1].Text += fmt.Sprintf(" The same holds for %s.", human.Counted(more, "more input"))
		}
		notices = append(notices, own...)
	}
	return notices
}

// A range of unused slots is a gap if chance leaves it with a probability below
// e^-evidence. A narrow range needs more evidence, since the CRC16 of similar names is
// not quite random.
const (
	leastUsedSlots = 50
	wideShare      = 0.1 // of all slots
	wideEvidence   = 21
	narrowSlots    = 32 // the narrowest gap
	narrowEvidence = 100
)

// Gaps returns the ranges of slots that are unused although use is expected there.
// The arguments hold a count for each slot. If expected is nil, all slots are alike.
func Gaps(used, expected []uint64) (gaps []slot.Range) {
	if expected == nil {
		expected = slices.Repeat([]uint64{1}, len(used))
	}
	inUse := func(n uint64) float64 { return float64(min(n, 1)) }
	usedSlots, expectedSlots := lists.SumOf(used, inUse), lists.SumOf(expected, inUse)
	if usedSlots < leastUsedSlots {
		return nil
	}
	for from := 0; from < len(used); from++ {
		to := from
		for to < len(used) && used[to] == 0 {
			to++
		}
		evidence := -usedSlots * math.Log1p(-lists.SumOf(expected[from:to], inUse)/expectedSlots)
		wide := float64(to-from) >= wideShare*float64(len(used))
		if (wide && evidence >= wideEvidence) || (to-from >= narrowSlots && evidence >= narrowEvidence) {
			gaps = append(gaps, slot.Range{First: slot.Slot(from), Last: slot.Slot(to - 1)})
		}
		from = to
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
