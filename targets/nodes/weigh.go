package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// keysAtOnce is how many keys or slots SlotMemory asks about in one round trip, which then
// blocks a node for about half a millisecond.
const keysAtOnce = 256

const (
	maxSized    = 10_000 // keys of one slot that SlotMemory lists
	sizedAtOnce = 16     // slots whose keys are listed in one round trip, if their numbers are unknown
)

// SlotMemory returns the number of keys that a node has in each of the slots, in database 0.
// For the slots that are wanted, it also adds up MEMORY USAGE of all keys. It takes at most a
// share of the node's time, unless that is 0. It fails for a slot whose keys are too many to
// list at once.
func (n *Nodes) SlotMemory(ctx context.Context, i int, slots []slot.Slot, wanted func(slot.Slot) bool, share float64) (keys, bytes []int64, err error) {
	ctx = WithMeter(ctx, &Meter{})
	asked := n.node(i)
	for part := range slices.Chunk(slots, keysAtOnce) {
		counts, err := asked.countKeys(ctx, part)
		if err != nil {
			return nil, nil, err
		}
		keys = append(keys, counts...)
	}
	sizes := map[slot.Slot]int64{}
	var part []slot.Slot
	held := int64(0)
	for j, s := range slots {
		if wanted(s) && keys[j] > maxSized {
			return nil, nil, fmt.Errorf("slot %d has too many keys to list", s)
		}
		if wanted(s) && keys[j] > 0 {
			part = append(part, s)
			held += keys[j]
		}
		if held >= 2*keysAtOnce || (j == len(slots)-1 && held > 0) {
			if err := asked.addMemoryUsage(ctx, part, share, sizes); err != nil {
				return nil, nil, err
			}
			part = nil
			held = 0
		}
	}
	for _, s := range slots {
		bytes = append(bytes, sizes[s])
	}
	return keys, bytes, nil
}

// addMemoryUsage adds the memory of the keys in some slots to sizes.
func (n node) addMemoryUsage(ctx context.Context, slots []slot.Slot, share float64, sizes map[slot.Slot]int64) error {
	answers, err := n.listKeys(ctx, slots, maxExaminedKeys)
	if err != nil {
		return err
	}
	var keys []string
	for i, answer := range answers {
		more, err := n.listedKeys(answer, slots[i])
		if err != nil {
			return err
		}
		keys = append(keys, more...)
	}
	for part := range slices.Chunk(keys, keysAtOnce) {
		if err := meterOf(ctx).rest(ctx, share); err != nil {
			return err
		}
		if answers, err = n.memoryOf(ctx, part); err != nil {
			return err
		}
		for i, answer := range answers {
			size, err := answer.Int64()
			if err != nil && !errors.Is(err, redisclient.ErrNil) {
				return fmt.Errorf("node %s: MEMORY USAGE: %w", n.Addr(), err)
			}
			sizes[slot.Of([]byte(part[i]))] += size
		}
	}
	return nil
}

// keySizes returns the memory of each key in some lists: 0 if it is gone, or if MEMORY USAGE
// is not allowed.
func (n node) keySizes(ctx context.Context, keys [][]string) (sizes [][]int64, err error) {
	var all []int64
	for part := range slices.Chunk(slices.Concat(keys...), keysAtOnce) {
		answers, err := n.memoryOf(ctx, part)
		if err != nil {
			return nil, err
		}
		for _, answer := range answers {
			size, _ := answer.Int64()
			all = append(all, size)
		}
	}
	for _, list := range keys {
		sizes = append(sizes, all[:len(list)])
		all = all[len(list):]
	}
	return sizes, nil
}

// WeighSlots estimates the memory of slots at a node from a sample of their keys.
func (n *Nodes) WeighSlots(ctx context.Context, i int, slots []slot.Slot) ([]int64, error) {
	return n.node(i).weighSlots(ctx, slots)
}

// weighSlots estimates the memory of each slot's keys in all databases that the
// user can reach.
func (n node) weighSlots(ctx context.Context, slots []slot.Slot) ([]int64, error) {
	databases, err := n.databases(ctx)
	if err != nil {
		databases = []int{0} // slots of such a node move only atomically
	}
	bytes := make([]int64, len(slots))
	for _, db := range databases {
		if n.reach(ctx, db) != nil {
			continue // likewise
		}
		counts, err := n.in(db).countKeys(ctx, slots)
		if err != nil {
			return nil, err
		}
		var filled []int
		for i, count := range counts {
			if count > 0 {
				filled = append(filled, i)
			}
		}
		for part := range slices.Chunk(filled, sizedAtOnce) {
			sizes, err := n.in(db).firstKeySizes(ctx, lists.Map(part, func(i int) slot.Slot { return slots[i] }))
			if err != nil {
				return nil, err
			}
			for j, i := range part {
				bytes[i] += extrapolate(sizes[j], counts[i])
			}
		}
	}
	return bytes, nil
}

// firstKeySizes returns the memory of the first keys of each slot.
func (n node) firstKeySizes(ctx context.Context, slots []slot.Slot) ([][]int64, error) {
	answers, err := n.listKeys(ctx, slots, weighedKeys)
	if err != nil {
		return nil, err
	}
	return n.keySizes(ctx, lists.Map(answers, func(answer *redisclient.Reply) []string {
		keys, _ := answer.StringSlice() // an atomic move does not need the right to list keys
		return keys
	}))
}

// extrapolate estimates the memory of count keys from the sizes of some. The largest of these
// stands only for itself.
func extrapolate(sizes []int64, count int64) int64 {
	if len(sizes) < 2 {
		return sum(sizes)
	}
	largest := slices.Max(sizes)
	return largest + (sum(sizes)-largest)*(count-1)/int64(len(sizes)-1)
}
