package readback

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// noteEvictions tells the findings in which slots keys may have been evicted so far. Call it after
// reading them: the buffers of the reads can make a full cache evict.
func (r *Reading) noteEvictions(ctx context.Context, findings *consistency.Findings) {
	stats, _ := r.Target.Cluster.Stats(ctx) // a node that does not answer has no Addr
	before := r.Target.Before
	for node, now := range stats {
		// The counter of a node that has joined or been promoted may be older than the run.
		if node >= len(before) && now.Evicted > 0 {
			findings.MayEvict = r.withSlotsOf(node, findings.MayEvict)
		}
	}
	r.Target.Evictions(stats, func(evicting serverinfo.Stats, _ int64) {
		node := slices.IndexFunc(stats, func(n serverinfo.Stats) bool { return n.Addr == evicting.Addr })
		findings.Evicts = r.withSlotsOf(node, findings.Evicts)
	})
	for node, was := range before {
		lostCount := node >= len(stats) || stats[node].Addr == "" || stats[node].RunID != was.RunID || stats[node].Evicted < was.Evicted
		if was.Evicted < 0 || (lostCount && was.LimitBytes > 0) {
			findings.MayEvict = r.withSlotsOf(node, findings.MayEvict)
		}
		if (was.Evicted < 0 || lostCount) && was.LimitBytes > 0 && strings.HasPrefix(was.Policy, "allkeys") {
			findings.MayEvictAny = r.withSlotsOf(node, findings.MayEvictAny)
		}
	}
}

// withSlotsOf adds the slots that a node has held, or owns now, to a set that may be nil.
func (r *Reading) withSlotsOf(node int, set map[slot.Slot]bool) map[slot.Slot]bool {
	if set == nil {
		set = map[slot.Slot]bool{}
	}
	for _, s := range slices.Concat(r.HeldBy(node), targetstate.OwnedSlots(r.Owners, node)) {
		set[s] = true
	}
	return set
}
