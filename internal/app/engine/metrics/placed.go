package metrics

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// CountPreloaded compares the number of keys on the nodes with the number of
// keys that the preload wrote. lockKeys hold the locks of the run.
func (r Run) CountPreloaded(ctx context.Context, lockKeys []string) (notices notice.List, err error) {
	stats, err := r.Target.Cluster.Stats(ctx)
	if err != nil {
		return nil, fmt.Errorf("after the preload: %w", err)
	}
	miscounted, evicted := preloadCountDiffers, preloadEvicted
	if r.expectsEvictions() {
		miscounted, evicted = cacheCountDiffers, cacheEvicted // the target is used as a cache, which may drop keys
	}
	before, uncounted := r.Target.Others.Counted().Get()
	held, want := targetstate.TotalKeys(stats), before+r.Workload.Preloaded()+int64(len(lockKeys))
	counted := uncounted == nil && !slices.ContainsFunc(stats, func(node serverinfo.Stats) bool { return node.Keys < 0 && !node.Replica })
	// The keys of others come and go.
	if counted && (held > want && before == 0 || held < want-before && !r.Workload.PreloadExpires()) {
		notices.Addf(miscounted, "after the preload the nodes hold %d keys, not %d", held, want)
	}
	r.Target.Evictions(stats, func(node serverinfo.Stats, keys int64) {
		notices.Addf(evicted, "node %s evicted %d keys in the preload: its memory is too small for the data", node.Addr, keys)
	})
	return notices, nil
}

// expectsEvictions reports whether the run uses its target as a cache, or may evict
// the keys of others. The run reports the latter once, at its end.
func (r Run) expectsEvictions() bool {
	return r.FillMisses || (r.Target.Shared() && r.Target.MayEvict)
}

// maxPlaced is the largest number of keys for which CheckPlaced runs, because
// it must compute the slot of every key again.
const maxPlaced = 20_000_000

// CheckPlaced runs after a preload without errors. For each slot, it compares the number of
// keys on the servers with the number that the preload wrote. Both numbers are
// exact. So a difference means that client and servers assign a key to
// different slots, or that somebody else uses the target.
func (r Run) CheckPlaced(ctx context.Context, lockKeys []string) (k *results.KeyAgreement, notices notice.List) {
	clean := r.Target.Others.None() && !r.Workload.PreloadExpires()
	total := r.Workload.Preloaded()
	if !clean || total == 0 || total > maxPlaced || total != r.Workload.Keys() || !r.Target.IsCluster() {
		return nil, nil
	}
	asking, cancel := context.WithTimeout(ctx, targetstate.StatsTimeout)
	defer cancel()
	var now Snapshot
	_ = r.ReadSlots(asking, &now) // if a server has no statistics by slot, KeysBySlot counts the keys
	server, keySource := r.KeysBySlot(asking, now.Slots)
	if server == nil || r.Target.Topology.Count() > slot.DefaultCount {
		return nil, nil
	}
	client := make([]int64, len(server))
	var key []byte
	for i := range total {
		key = r.Workload.AppendKey(key[:0], i)
		client[r.Target.Topology.Count().Of(key)]++
	}
	for _, key := range lockKeys {
		client[r.Target.Topology.Count().Of([]byte(key))]++
	}
	k = &results.KeyAgreement{Server: lists.Sum(server), Client: lists.Sum(client), Bytes: accountedBytes(now.Slots), Keeping: keySource}
	k.Apart, k.SlotsApart = differingSlots(server, client)
	if k.SlotsApart > 0 && !r.FillMisses { // with --fill-misses the target is a cache, which may have evicted keys
		notices.Addf(preloadSlotsDiffer, "after the preload %d slots hold a different number of keys than were written (%d held, %d written; "+
			"slot %d: %d held, %d written): keys were evicted, somebody else uses the system, or one of the two counts is wrong",
			k.SlotsApart, k.Server, k.Client, k.Apart[0].Slot, k.Apart[0].Server, k.Apart[0].Client)
	}
	return k, notices
}

// accountedBytes returns how much memory the nodes report for all slots
// together. It returns -1 if a node does not report it.
func accountedBytes(accounts [][]targets.SlotStats) int64 {
	if accounts == nil {
		return -1
	}
	total := int64(0)
	for _, node := range accounts {
		for _, s := range node {
			if s.Bytes < 0 {
				return -1
			}
			total += s.Bytes
		}
	}
	return total
}

// The possible sources of the per-slot key counts.
const (
	keysFromSlotStats = "the nodes' accounts by slot"
	keysFromCounts    = "counted by the nodes, slot by slot"
)

// KeysBySlot returns the number of keys in each slot, and the source of these
// numbers. It uses the nodes' statistics by slot if there are any, and CLUSTER
// COUNTKEYSINSLOT otherwise. It returns nil if neither is available.
func (r Run) KeysBySlot(ctx context.Context, accounts [][]targets.SlotStats) (keys []int64, keySource string) {
	if !r.Target.IsCluster() || r.SkipsSlots {
		return nil, ""
	}
	keys = make([]int64, min(r.Target.Topology.Count(), slot.DefaultCount))
	if accounts != nil {
		for _, node := range accounts {
			for _, s := range node {
				if int(s.Slot) < len(keys) {
					keys[s.Slot] += s.Keys
				}
			}
		}
		return keys, keysFromSlotStats
	}
	t, err := r.Target.Cluster.Topology(ctx)
	if err != nil {
		return nil, ""
	}
	err = fanout.Each(ctx, t.Nodes, fanout.NoTimeout, func(ctx context.Context, node int, _ slot.Node) error {
		owned := slices.DeleteFunc(targetstate.OwnedSlots(t, node), func(s slot.Slot) bool { return int(s) >= len(keys) })
		counts, err := r.Target.Cluster.CountKeys(ctx, node, owned)
		if err != nil || len(counts) != len(owned) {
			return cmp.Or(err, io.ErrUnexpectedEOF)
		}
		for i, s := range owned {
			keys[s] = counts[i]
		}
		return nil
	})
	if err != nil {
		return nil, ""
	}
	return keys, keysFromCounts
}
