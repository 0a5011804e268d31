package nodes

import (
	"context"
	"slices"

	"slotbench/internal/slot"
	"slotbench/targets"
)

// The limits of measuring the size of slots.
const (
	maxSized      = 10_000    // largest number of keys in a slot whose sizes are measured
	maxSizedInAll = 2_000_000 // the same limit for all slots of a migration together
	sizedAtOnce   = 16        // number of slots whose keys are listed in one round trip
)

// slotSizes returns the size of each slot in bytes. It uses how.Sizes if the
// caller of the migration has set it, and otherwise measure.
func slotSizes(ctx context.Context, moves []targets.Move, how targets.Migration,
	measure func(context.Context, []targets.Move) map[slot.Slot]int64) map[slot.Slot]int64 {
	if how.Sizes == nil {
		return measure(ctx, moves)
	}
	sizes := make(map[slot.Slot]int64, len(moves))
	for _, move := range moves {
		sizes[move.Slot] = how.Sizes(move.Slot)
	}
	return sizes
}

// Bytes returns the size of each slot in bytes before the slot moves. It uses
// memory-bytes of CLUSTER SLOT-STATS. If the servers lack it, it adds up the
// lengths of the keys and of their string values.
//
// The size is -1 in three cases: if a slot contains other types than strings,
// if it has more than maxSized keys, or if all slots have more than
// maxSizedInAll keys.
func (n *Nodes) Bytes(ctx context.Context, moves []targets.Move) map[slot.Slot]int64 {
	accounted, err := n.hasSlotStats(ctx)
	bytes := make(map[slot.Slot]int64, len(moves))
	bySource := map[int][]slot.Slot{}
	for _, move := range moves {
		bytes[move.Slot] = -1
		bySource[move.From] = append(bySource[move.From], move.Slot)
	}
	if err != nil {
		return bytes
	}
	left := maxSizedInAll
	for source, slots := range bySource {
		from := n.node(source)
		if accounted && from.accountedBytes(ctx, slices.Min(slots), slices.Max(slots), bytes) {
			continue
		}
		for part := range slices.Chunk(slots, sizedAtOnce) {
			if left > 0 && ctx.Err() == nil {
				left -= from.addLengths(ctx, part, bytes)
			}
		}
	}
	return bytes
}

// accountedBytes sets the sizes of some slots from the source's statistics. The
// slots are those from first to last. It returns false if the statistics have
// no sizes.
func (n node) accountedBytes(ctx context.Context, first, last slot.Slot, bytes map[slot.Slot]int64) (known bool) {
	stats, err := n.slotStats(ctx, first, last)
	if err != nil {
		return false
	}
	for _, account := range stats {
		if _, wanted := bytes[account.Slot]; wanted && account.Bytes >= 0 {
			bytes[account.Slot], known = account.Bytes, true
		}
	}
	return known
}

// addLengths adds up the lengths of the keys and strings in the given slots. It
// returns the number of keys that it measured.
func (n node) addLengths(ctx context.Context, slots []slot.Slot, bytes map[slot.Slot]int64) (looked int) {
	answers, err := n.listKeys(ctx, slots, maxSized+1)
	if err != nil {
		return 0
	}
	for i, answer := range answers {
		keys, err := answer.StringSlice()
		looked += len(keys)
		if err != nil || len(keys) > maxSized {
			continue
		}
		bytes[slots[i]] = n.lengths(ctx, keys)
	}
	return looked
}

// lengths returns the total length of the given keys and their strings. It
// returns -1 if a key has another type.
func (n node) lengths(ctx context.Context, keys []string) int64 {
	total := int64(0)
	for part := range slices.Chunk(keys, maxPipeline) {
		answers, err := forEach(ctx, n, part, func(key string) []any { return []any{"STRLEN", key} })
		if err != nil {
			return -1
		}
		for i, answer := range answers {
			length, err := answer.Int64()
			if err != nil { // the key is not a string
				return -1
			}
			total += int64(len(part[i])) + length
		}
	}
	return total
}
