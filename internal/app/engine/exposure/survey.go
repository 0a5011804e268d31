package exposure

import (
	"cmp"
	"context"
	"slices"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/app/openslot"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// The limits of what a survey reads.
const (
	weighedSlots = 16  // the fullest of each node
	namedKeys    = 100 // of the slot that is open for longest
)

// weigher is a cluster that estimates the memory of slots from a sample of their keys.
type weigher interface {
	WeighSlots(ctx context.Context, node int, slots []slot.Slot) ([]int64, error)
}

// Survey looks at the slots that a run will move, before it has written a key. shared says whether
// the cluster may hold keys of others. A node that refuses to count or list keys gets no estimate;
// the checks of the move report that.
func Survey(ctx context.Context, target targetstate.Target, migrations []Migration, shared bool) Exposure {
	if !target.Attached() {
		return Exposure{}
	}
	inAllDatabases, _ := target.Others.Total.Get()
	inOwnDatabase, _ := target.Others.Beside.Get()
	e := Exposure{
		migrations: migrations, shared: shared, keys: map[slot.Slot]int64{},
		hasAtomic: slices.Contains(target.About.Can.Strategies, targets.Atomic) && inAllDatabases <= inOwnDatabase, // see nodes.ErrOtherDatabases
	}
	if slices.ContainsFunc(migrations, func(m Migration) bool { return len(m.Moves) > 0 }) {
		e.losses = product.Named(target.About.Product).MigrationWarnings()
	}
	if !shared {
		return e
	}
	var moving []slot.Slot
	opened := map[slot.Slot]bool{}
	for _, m := range migrations {
		for _, move := range m.Moves {
			if _, seen := opened[move.Slot]; !seen && m.Strategy != targets.Pushed {
				moving = append(moving, move.Slot)
			}
			opened[move.Slot] = opened[move.Slot] || opens(m)
		}
	}
	for _, slots := range lists.GroupBy(moving, target.Topology.Owner) {
		node := target.Topology.Owner(slots[0])
		e.count(ctx, target.Cluster, node, slots)
		others := len(slots) - 1
		slots = slices.DeleteFunc(slots, func(s slot.Slot) bool { return !opened[s] || e.keys[s] == 0 })
		if len(slots) > 0 {
			e.estimate(ctx, target, node, slots, others)
		}
	}
	if o := e.longest; o.Notable() {
		keys, _ := target.Cluster.KeysInSlot(ctx, target.Topology.Owner(o.Slot), o.Slot, namedKeys)
		o.Tag = human.Clean(commonTag(keys))
	}
	return e
}

// count adds the keys that a node has in slots, in all databases.
func (e *Exposure) count(ctx context.Context, cluster targets.Cluster, node int, slots []slot.Slot) {
	add := func(counts []int64, _ error) {
		for i, keys := range counts {
			e.keys[slots[i]] += keys
		}
	}
	add(cluster.CountKeys(ctx, node, slots))
	if several, has := cluster.(targets.DatabaseCounter); has {
		add(several.CountInOtherDatabases(ctx, node, slots))
	}
}

// estimate updates e.longest with slots of a node, each of which moves among a number of others.
func (e *Exposure) estimate(ctx context.Context, target targetstate.Target, node int, slots []slot.Slot, others int) {
	slices.SortStableFunc(slots, func(a, b slot.Slot) int { return cmp.Compare(e.keys[b], e.keys[a]) })
	slots = slots[:min(len(slots), weighedSlots)]
	bytes := make([]int64, len(slots))
	if w, can := target.Cluster.(weigher); can {
		weighed, _ := w.WeighSlots(ctx, node, slots) // without sizes, the keys count as small
		copy(bytes, weighed)
	}
	for i, s := range slots {
		keys := float64(e.keys[s])
		for _, m := range e.migrations {
			moves := opens(m) && slices.ContainsFunc(m.Moves, func(move targets.Move) bool { return move.Slot == s })
			t := openslot.InBatches(m.Batch, keys, float64(bytes[i]), others, target.RoundTrip)
			if moves && (e.longest == nil || t.Seconds > e.longest.Seconds) {
				e.longest = &openslot.Estimate{Slot: s, Keys: keys, Time: t}
			}
		}
	}
}

// commonTag returns the hash tag that most of the keys have, or "".
func commonTag(keys []string) string {
	counts := map[string]int{}
	for _, key := range keys {
		if tag, has := slot.Tag([]byte(key)); has {
			if counts[string(tag)]++; 2*counts[string(tag)] > len(keys) {
				return string(tag)
			}
		}
	}
	return ""
}
