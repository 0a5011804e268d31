package readback

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// maxListed is the largest number of keys in one list.
const maxListed = 1 << 20

// findDoubled counts keys of migrated slots that exist on more than one node.
// It compares the keys of a slot only if several nodes hold keys of that slot.
func (r *Reading) findDoubled(ctx context.Context, findings *consistency.Findings, out *results.Integrity) error {
	slots := r.Moved
	if len(slots) == 0 {
		return nil
	}
	stats, _ := r.Target.Cluster.Stats(ctx) // IsDown covers nodes that do not answer
	counts, err := fanout.Map(ctx, r.Owners.Nodes, fanout.NoTimeout, func(ctx context.Context, node int, _ slot.Node) ([]int64, error) {
		if r.IsDown(node) || (node < len(stats) && stats[node].Replica) { // a primary that lost all its slots may have become a replica
			return make([]int64, len(slots)), nil
		}
		return r.Target.Cluster.CountKeys(ctx, node, slots)
	})
	if err != nil {
		return err
	}
	parts, err := sharedSlots(slots, counts)
	if err != nil {
		return err
	}
	for _, part := range parts {
		byNode, err := fanout.Map(ctx, part, fanout.NoTimeout, r.listSlots)
		if err != nil {
			return err
		}
		lists := map[slot.Slot][][]string{}
		for node, all := range byNode {
			for i, keys := range all {
				lists[part[node][i]] = append(lists[part[node][i]], keys)
			}
		}
		for _, s := range slots {
			for _, key := range doubled(lists[s]) {
				out.Doubled++
				findings.Count(key, consistency.Damage{Doubled: 1})
				findings.Example(out, key, "on two primaries")
			}
		}
	}
	return nil
}

// sharedSlots returns the slots for which several nodes hold keys. It divides
// them into parts, so that each part has at most maxListed keys. A part holds a
// list of slots for each node. The element counts[node][i] is how many keys the
// node holds in slots[i].
func sharedSlots(slots []slot.Slot, counts [][]int64) ([][][]slot.Slot, error) {
	var parts [][][]slot.Slot
	held := int64(maxListed) // number of keys in the last part; it begins full, so that the first slot starts a part
	for i, s := range slots {
		holders := 0
		keys := int64(0)
		most := int64(0)
		for node := range counts {
			if n := counts[node][i]; n > 0 {
				holders += 1
				keys += n
				most = max(most, n)
			}
		}
		if holders < 2 {
			continue
		}
		if most > maxListed {
			return nil, fmt.Errorf("several nodes hold keys of slot %d, and one holds %d: at most %d keys can be listed",
				s, most, maxListed)
		}
		held += keys
		if held > maxListed {
			parts = append(parts, make([][]slot.Slot, len(counts)))
			held = keys
		}
		last := parts[len(parts)-1]
		for node := range counts {
			if counts[node][i] > 0 {
				last[node] = append(last[node], s)
			}
		}
	}
	return parts, nil
}

// listSlots returns a node's keys in each of the given slots.
func (r *Reading) listSlots(ctx context.Context, node int, slots []slot.Slot) (all [][]string, err error) {
	if lister, ok := r.Target.Cluster.(targets.SlotsLister); ok && len(slots) > 0 {
		return lister.KeysInSlots(ctx, node, slots, maxListed)
	}
	for _, s := range slots {
		keys, err := r.Target.Cluster.KeysInSlot(ctx, node, s, maxListed)
		if err != nil {
			return nil, err
		}
		all = append(all, keys)
	}
	return all, nil
}

// doubled returns the keys that are in more than one of the lists, in sorted
// order.
func doubled(lists [][]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	var doubled []string
	for i := 1; i < len(all); i++ {
		if all[i] == all[i-1] {
			doubled = append(doubled, all[i])
		}
	}
	return slices.Compact(doubled)
}
