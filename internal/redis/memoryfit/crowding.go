package memoryfit

import (
	"cmp"
	"fmt"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// growthReserve is the multiple of the growth since the last reading that must stay free.
const growthReserve = 3

const stopped = "node %s has %s left of its %s, %s, so the writing stopped"

// Evicted says how many keys a node has evicted between two readings, or returns "".
func Evicted(before, now serverinfo.Stats) string {
	if evicted := now.Evicted - before.Evicted; before.Evicted >= 0 && evicted > 0 {
		return fmt.Sprintf("node %s evicted %d keys while it was written to", now.Addr, evicted)
	}
	return ""
}

// Exhausted says that the kernel is about to kill a node, or returns "".
func Exhausted(last, now serverinfo.Stats) string {
	r := Of(now)
	expected := min(growthReserve*float64(last.OSFreeBytes-now.OSFreeBytes), r.BelowMaxMemory(0))
	if r.osFree >= max(0, expected) {
		return ""
	}
	return fmt.Sprintf(stopped, now.Addr, human.Bytes(max(0, r.osFree)), r.osLimit(), killed)
}

// Crowding returns the reason why a program must stop writing to a node: it has begun to
// evict keys, or will soon be full. It returns "" if writing may continue. The statistics
// in before date from when writing began, and those in last from the previous reading.
func Crowding(before, last, now serverinfo.Stats) string {
	if why := cmp.Or(Evicted(before, now), Exhausted(last, now)); why != "" {
		return why
	}
	r := Of(now)
	left, err := r.Safe(0).Get()
	if err != nil {
		if _, never := Of(before).Safe(0).Get(); never != nil {
			return "" // the writer began without knowing the room, so only evictions can stop it
		}
		return fmt.Sprintf("%v any more: the writing stopped", err)
	}
	if r.BelowMaxMemory(0) < max(spareShare*float64(now.LimitBytes), growthReserve*float64(now.UsedBytes-last.UsedBytes)) {
		return fmt.Sprintf(stopped, now.Addr, human.Bytes(max(0, left)), r.Limit(), r.AtLimit())
	}
	return ""
}
