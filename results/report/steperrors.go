package report

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// The effects of a step may overlap, as when a zone takes two primaries with it. Each then lists the
// same failed requests: its window has those to all slots, and its outage has those to the healthy
// nodes that answered CLUSTERDOWN. This file counts each request once.

// failedInAny returns how many requests failed during any of some events.
func failedInAny(events []*results.Event) int64 {
	return lists.SumOf(overlapping(events), failedTogether)
}

// overlapping divides events into groups, of which no two share any time.
func overlapping(events []*results.Event) (groups [][]*results.Event) {
	byStart := slices.SortedStableFunc(slices.Values(events), func(a, b *results.Event) int { return cmp.Compare(a.AtSeconds, b.AtSeconds) })
	var groupEnd float64
	for _, e := range byStart {
		if len(groups) == 0 || e.AtSeconds >= groupEnd {
			groups = append(groups, nil)
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], e)
		window := orZero(e.During)
		groupEnd = max(groupEnd, e.AtSeconds+e.Seconds, window.AtSeconds+window.Seconds)
	}
	return groups
}

// failedTogether is failedInAny for events that overlap. A window stays open while requests to any
// node fail, so the earliest includes the others. Where a window is missing or has opened late, the
// failures of each range of slots are more complete.
func failedTogether(group []*results.Event) (failed int64) {
	var ranges []results.OutageRange
	for _, e := range group {
		outage := orZero(e.Outage)
		failed = max(failed, orZero(e.During).Errors, outage.Requests)
		earlier := len(ranges) // the ranges of one outage are distinct
		for _, r := range outage.Ranges {
			same := slices.IndexFunc(ranges[:earlier], func(other results.OutageRange) bool { return sharesFailures(r, other) })
			switch {
			case same < 0:
				ranges = append(ranges, r)
			case r.Failed > ranges[same].Failed:
				ranges[same] = r
			}
		}
	}
	return max(failed, lists.SumOf(ranges, func(r results.OutageRange) int64 { return r.Failed }))
}

// sharesFailures reports whether requests to the same slots failed at the same time in two ranges.
func sharesFailures(a, b results.OutageRange) bool {
	atSameTime := orZero(a.FirstFailed) <= orZero(b.LastFailed) && orZero(b.FirstFailed) <= orZero(a.LastFailed)
	isInB := func(one results.SlotRange) bool {
		return slices.ContainsFunc(b.Slots, func(other results.SlotRange) bool { return one[0] <= other[1] && other[0] <= one[1] })
	}
	return atSameTime && slices.ContainsFunc(a.Slots, isInB)
}
