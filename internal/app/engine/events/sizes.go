package events

import (
	"context"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Measuring the keys of the moving slots would disturb the load, and delay their migration. So it
// is done before the load and after it. The moved bytes are the keys that moved, times their mean
// size between those two measurements. That is exact if the load changes no size.

// slotSizes is one measurement of the slots that events move.
type slotSizes struct {
	at     time.Time
	sizes  map[slot.Slot]targets.SlotSize
	memory nodesMemory
}

// nodesMemory holds the sums of all nodes.
type nodesMemory struct {
	usedBytes int64 // 0: unknown
	evicted   int64
}

// gainedSince returns the most that a key may have gained. A full cache makes room for a growing
// key by evicting others, so its memory then tells nothing.
func (m nodesMemory) gainedSince(before nodesMemory) int64 {
	if m.evicted != before.evicted {
		return math.MaxInt64
	}
	return max(0, m.usedBytes-before.usedBytes)
}

// MeasureSlots measures the slots that events move. Call it before and after the load.
func (t *Timeline) MeasureSlots(ctx context.Context) (notices notice.List) {
	measurer, can := t.target.Cluster.(targets.SlotMeasurer)
	if !can || len(t.Moves()) == 0 {
		return nil
	}
	sizes, err := measurer.MeasureSlots(ctx, t.MovedSlots())
	switch {
	case err == nil:
		stats, _ := readStats(ctx, t.target)
		t.measured = append(t.measured, slotSizes{at: time.Now(), sizes: sizes, memory: memoryOf(stats)})
		if slices.ContainsFunc(t.MovedSlots(), func(s slot.Slot) bool { return sizes[s].Bytes < 0 }) {
			notices.Addf(slotsNotMeasured, "the size of some moving slots could not be measured, since the server refuses MEMORY USAGE")
		}
	case ctx.Err() == nil:
		notices.Addf(slotsNotMeasured, "the size of the moving slots could not be measured: %v", err)
	}
	return notices
}

func memoryOf(stats []serverinfo.Stats) (m nodesMemory) {
	for _, node := range stats {
		m.usedBytes += max(0, node.UsedBytes)
		m.evicted += max(0, node.Evicted)
	}
	return m
}

// sizesForMover returns the sizes from before the load, or nil. On somebody's cluster, the mover must
// still find a key that has become too large to move, so any key may have all that the nodes have gained.
func (t *Timeline) sizesForMover(now []serverinfo.Stats) map[slot.Slot]targets.SlotSize {
	if len(t.measured) == 0 {
		return nil
	}
	before := t.measured[0]
	if !t.target.Attached() {
		return before.sizes
	}
	gained := memoryOf(now).gainedSince(before.memory)
	sizes := make(map[slot.Slot]targets.SlotSize, len(before.sizes))
	for s, size := range before.sizes {
		if size.LargestBytes >= nodes.BigKeyBytes-gained {
			size.LargestBytes = math.MaxInt64
		}
		sizes[s] = size
	}
	return sizes
}

// FillMovedBytes sets the bytes of the events' migrations from the measurements so far. Without
// any, they remain what the target has reported.
func (t *Timeline) FillMovedBytes(migrations []results.Migration) {
	for _, s := range t.steps {
		if s.Migration == 0 || len(t.measured) == 0 {
			continue
		}
		out := &migrations[s.Migration-1]
		bytes, estimated := movedBytes(t.measured, s.Moved, out.Keys, s.Ended)
		out.Bytes = bytes
		out.BytesMethod = "counted"
		if estimated {
			out.BytesMethod = "estimated"
		}
		out.MBPerSec = 0
		if out.Bytes > 0 && out.Seconds > 0 {
			out.MBPerSec = float64(out.Bytes) / 1e6 / out.Seconds
		}
	}
}

// movedBytes returns the size of the keys that had moved in some slots at a time, or -1 if no measurement
// has found a key there, or a slot's size is unknown. It is an estimate unless all measurements have counted just that.
func movedBytes(measured []slotSizes, moved []targets.Moved, keys int64, at time.Time) (bytes int64, estimated bool) {
	if keys == 0 {
		return 0, false
	}
	var mean float64
	var since time.Time
	for _, m := range measured {
		var all targets.SlotSize
		for _, one := range moved {
			size := m.sizes[one.Slot]
			if size.Bytes < 0 {
				return -1, true
			}
			all.Keys += size.Keys
			all.Bytes += size.Bytes
			estimated = estimated || size.Sampled
		}
		estimated = estimated || all.Keys != keys
		if all.Keys == 0 {
			continue
		}
		now := float64(all.Bytes) / float64(all.Keys)
		if since.IsZero() {
			mean, since = now, m.at
			continue
		}
		estimated = estimated || now != mean
		mean += (now - mean) * at.Sub(since).Seconds() / m.at.Sub(since).Seconds()
	}
	if since.IsZero() {
		return -1, true
	}
	return int64(math.Round(mean * float64(keys))), estimated
}
