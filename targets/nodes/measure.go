package nodes

import (
	"context"
	"errors"
	"math"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
)

// The size of a slot is the length of its keys' names and contents (contents.go). That is the same
// on every product, whereas the memory that servers report depends on their encodings.
const (
	// maxMeasuredKeys take a few seconds on loopback. Of more keys, a sample of this size is measured.
	maxMeasuredKeys = 2_000_000
	// maxListedAtOnce keys take a node about a millisecond to list.
	maxListedAtOnce = 10_000
	// stringOverhead is about what a server needs for a string besides its name and value.
	stringOverhead = 64
)

// MeasureSlots implements targets.SlotMeasurer.
func (n *Nodes) MeasureSlots(ctx context.Context, slots []slot.Slot) (map[slot.Slot]targets.SlotSize, error) {
	return n.measureAtOwners(ctx, slots, func(owner int, slots []slot.Slot, sizes map[slot.Slot]targets.SlotSize) error {
		asked := n.node(owner)
		databases, err := asked.databases(ctx)
		if err != nil {
			return err
		}
		for _, db := range databases {
			if err := asked.reach(ctx, db); err != nil {
				return err
			}
			if err := asked.in(db).measureListed(ctx, slots, sizes); err != nil {
				return err
			}
		}
		return nil
	})
}

// MeasureSlotsByScan is MeasureSlots for servers that cannot list the keys of a slot, and
// count them in a way of their own.
func (n *Nodes) MeasureSlotsByScan(ctx context.Context, slots []slot.Slot,
	count func(ctx context.Context, node int, slots []slot.Slot) ([]int64, error),
) (map[slot.Slot]targets.SlotSize, error) {
	return n.measureAtOwners(ctx, slots, func(owner int, slots []slot.Slot, sizes map[slot.Slot]targets.SlotSize) error {
		counts, err := count(ctx, owner, slots)
		if err != nil {
			return err
		}
		return n.node(owner).measureScanned(ctx, slots, counts, sizes)
	})
}

// measureAtOwners calls measure for each node that owns some of the slots.
func (n *Nodes) measureAtOwners(ctx context.Context, slots []slot.Slot,
	measure func(owner int, slots []slot.Slot, sizes map[slot.Slot]targets.SlotSize) error,
) (map[slot.Slot]targets.SlotSize, error) {
	if err := n.clusterOnly("measure slots"); err != nil {
		return nil, err
	}
	topology, err := n.Topology(ctx)
	if err != nil {
		return nil, err
	}
	sizes := make(map[slot.Slot]targets.SlotSize, len(slots))
	for owner, owned := range byOwner(topology, slots) {
		if err := measure(owner, owned, sizes); err != nil {
			return nil, err
		}
	}
	return sizes, nil
}

// byOwner divides slots among their owners. It leaves out those that have none.
func byOwner(topology *slot.Topology, slots []slot.Slot) map[int][]slot.Slot {
	owned := map[int][]slot.Slot{}
	for _, s := range slots {
		if owner := topology.Owner(s); owner >= 0 {
			owned[owner] = append(owned[owner], s)
		}
	}
	return owned
}

// measureListed adds what slots hold in the database of the node's client to sizes.
func (n node) measureListed(ctx context.Context, slots []slot.Slot, sizes map[slot.Slot]targets.SlotSize) error {
	counts, err := n.countKeys(ctx, slots)
	if err != nil {
		return err
	}
	sample := newKeySample(counts)
	share := min(1, maxMeasuredKeys/float64(max(1, sum(counts))))
	for next := 0; next < len(slots); {
		var listed []slot.Slot
		var commands [][]any
		for keys := 0; next < len(slots) && keys < maxListedAtOnce && len(commands) < maxPipeline; next++ {
			if limit := min(int(math.Ceil(share*float64(counts[next]))), maxExaminedKeys); limit > 0 {
				listed = append(listed, slots[next])
				commands = append(commands, []any{"CLUSTER", "GETKEYSINSLOT", int(slots[next]), limit})
				keys += limit
			}
		}
		answers, err := n.pipeline(ctx, CallTimeout, commands)
		if err != nil {
			return err
		}
		for i, answer := range answers {
			keys, err := n.listedKeys(answer, listed[i])
			if err == nil {
				err = sample.add(ctx, n, listed[i], keys...)
			}
			if err != nil {
				return err
			}
		}
	}
	return sample.addTo(ctx, n, slots, counts, sizes)
}

// errScannedEnough ends a scan.
var errScannedEnough = errors.New("enough keys were scanned")

// measureScanned adds what slots hold to sizes. It finds their keys among all that the node has.
func (n node) measureScanned(ctx context.Context, slots []slot.Slot, counts []int64, sizes map[slot.Slot]targets.SlotSize) error {
	sample := newKeySample(counts)
	wanted := map[slot.Slot]bool{}
	for _, s := range slots {
		wanted[s] = true
	}
	missing, scanned := sum(counts), 0
	visit := func(page []string) error {
		for _, key := range page {
			if s := slot.Of([]byte(key)); wanted[s] {
				missing--
				if err := sample.add(ctx, n, s, key); err != nil {
					return err
				}
			}
		}
		if scanned += len(page); missing <= 0 || scanned >= maxMeasuredKeys {
			return errScannedEnough
		}
		return nil
	}
	if missing > 0 {
		err := walk.New(redisclient.Over(n.do), walk.Options{}).Scan(ctx, walk.Query{}, visit)
		if err != nil && !errors.Is(err, errScannedEnough) {
			return err
		}
	}
	return sample.addTo(ctx, n, slots, counts, sizes)
}

// keySample measures keys of one database, a pipeline at a time.
type keySample struct {
	keysLeft int64 // to measure
	mayRead  int64 // the bytes of collections that are left for them
	pending  []measuredKey
	measured map[slot.Slot]targets.SlotSize
}

// newKeySample returns an empty sample of slots with the given numbers of keys.
func newKeySample(counts []int64) *keySample {
	return &keySample{keysLeft: min(sum(counts), maxMeasuredKeys), mayRead: maxReadBytes, measured: map[slot.Slot]targets.SlotSize{}}
}

func (k *keySample) add(ctx context.Context, n node, s slot.Slot, keys ...string) error {
	for _, key := range keys {
		if k.pending = append(k.pending, measuredKey{name: key, slot: s}); len(k.pending) == maxPipeline {
			if err := k.flush(ctx, n); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k *keySample) flush(ctx context.Context, n node) error {
	keys := int64(len(k.pending))
	share := k.mayRead * keys / max(1, keys, k.keysLeft)
	read, err := n.measureKeys(ctx, k.pending, max(share, k.mayRead-maxReadBytes/2)) // the first half is not rationed
	if err != nil {
		return err
	}
	k.keysLeft -= keys
	k.mayRead -= read
	for _, key := range k.pending {
		size := targets.SlotSize{
			Keys: 1, Bytes: int64(len(key.name)) + key.content, Sampled: key.sampled,
			MemoryBytes: key.memory, LargestBytes: key.memory,
		}
		if key.unknown {
			size = unknownSize
		}
		k.measured[key.slot] = addSizes(k.measured[key.slot], size)
	}
	k.pending = k.pending[:0]
	return nil
}

// addTo measures the last keys, and adds each slot to sizes. The measured keys of a slot stand
// for its others, and all measured keys for a slot that has none among them.
func (k *keySample) addTo(ctx context.Context, n node, slots []slot.Slot, counts []int64, sizes map[slot.Slot]targets.SlotSize) error {
	if err := k.flush(ctx, n); err != nil {
		return err
	}
	var all targets.SlotSize
	for _, size := range k.measured {
		all = addSizes(all, size)
	}
	for i, s := range slots {
		size := k.measured[s]
		if size.Keys == 0 && counts[i] > 0 && all == unknownSize {
			size = unknownSize
		} else if size.Keys < counts[i] {
			examined := size.Keys >= maxExaminedKeys
			if size.Keys == 0 {
				size = all
			}
			factor := float64(counts[i]) / float64(max(1, size.Keys))
			size.Keys = counts[i]
			size.Bytes = int64(float64(size.Bytes) * factor)
			size.MemoryBytes = int64(float64(size.MemoryBytes) * factor)
			size.Sampled = true
			if !examined {
				size.LargestBytes = math.MaxInt64
			}
		}
		sizes[s] = addSizes(sizes[s], size)
	}
	return nil
}

func addSizes(a, b targets.SlotSize) targets.SlotSize {
	if a == unknownSize || b == unknownSize {
		return unknownSize
	}
	return targets.SlotSize{
		Keys: a.Keys + b.Keys, Bytes: a.Bytes + b.Bytes, Sampled: a.Sampled || b.Sampled,
		MemoryBytes: a.MemoryBytes + b.MemoryBytes, LargestBytes: max(a.LargestBytes, b.LargestBytes),
	}
}

// unknownSize is that of a slot that could not be measured.
var unknownSize = targets.SlotSize{Bytes: -1, MemoryBytes: -1, LargestBytes: math.MaxInt64}

// slotSizes returns the size of each slot that moves: what the caller of the migration knows,
// or else what a measurer finds.
func slotSizes(ctx context.Context, moves []targets.Move, how targets.Migration, by targets.SlotMeasurer) map[slot.Slot]targets.SlotSize {
	slots := lists.Map(moves, func(move targets.Move) slot.Slot { return move.Slot })
	measured := how.Measured
	if how.Sizes == nil && measured == nil {
		measured, _ = by.MeasureSlots(ctx, slots) // slots can move without it
	}
	sizes := make(map[slot.Slot]targets.SlotSize, len(slots))
	for _, s := range slots {
		size, known := measured[s]
		if how.Sizes != nil {
			bytes := how.Sizes(s)
			size, known = targets.SlotSize{Bytes: bytes, MemoryBytes: bytes, LargestBytes: bytes}, bytes >= 0
		}
		if !known {
			size = unknownSize
		}
		sizes[s] = size
	}
	return sizes
}
