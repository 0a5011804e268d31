package keyset

import (
	"fmt"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/inventory"
	"slotbench/internal/load/tap"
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
	notices.Add(s.missing...)
	keys := s.Bins.BySlot(Keys, slot.DefaultCount)
	allNodes := slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format == Live })
	onlyLogs := !slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format != Monitor })
	watched := slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format == Monitor && IsLive(in.Name) })
	if gaps := inventory.Gaps(keys, nil); len(gaps) > 0 && !allNodes && !onlyLogs && !s.hasLayout {
		notices.Add(inventory.Missing(gaps))
	}
	if onlyLogs {
		keys = nil
	}
	onlySaves := !slices.ContainsFunc(s.Inputs, func(in Note) bool { return in.Format != AOF && in.Format != RDB })
	if s.LoggedRequests > 0 && !watched && !onlySaves {
		notices = append(notices, RequestCoverage(s.Bins.BySlot(Ops, slot.DefaultCount), keys)...)
	}
	return notices
}

// RequestCoverage returns a notice if logs seem to lack a node. The arguments hold a
// count for each slot; keys is nil if only the logs are known.
func RequestCoverage(requests, keys []uint64) notice.List {
	gaps := inventory.Gaps(requests, keys)
	if len(gaps) == 0 {
		return nil
	}
	return notice.List{MissingRequests.Newf("No request is for the slots %s. MONITOR shows only one node: "+
		"give the logs of all primaries, or what follows from the requests is wrong.", inventory.DescribeGaps(gaps))}
}

// maxOfKind limits the notices of one kind that are spelled out.
const maxOfKind = 2

func firstOfEachKind(all notice.List) (notices notice.List) {
	for _, kind := range []notice.Kind{
		Overlap, DifferentTimes, MissingRequests, Duplicate, CommonTime, inventory.Ambiguous, inventory.MixedDates, inventory.OtherLayout, inventory.DatedByDump,
		tap.ReadsMissing, tap.Unwatched,
	} {
		own := all.Of(kind)
		if more := len(own) - maxOfKind; more > 0 {
			own = own[:maxOfKind]
			noun := "more input"
			if kind.Code == tap.ReadsMissing.Code || kind.Code == tap.Unwatched.Code {
				noun = "more replica"
			}
			own[len(own)-1].Text += fmt.Sprintf(" The same holds for %s.", human.Counted(more, noun))
		}
		notices = append(notices, own...)
	}
	return notices
}
