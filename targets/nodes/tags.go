package nodes

import (
	"strconv"
	"sync"

	"slotbench/internal/redis/slot"
)

// SlotTags returns a hash tag for each slot. The first call takes a few milliseconds, and the
// caller must not change the result.
func SlotTags() []string { return slotTags() }

var slotTags = sync.OnceValue(func() []string {
	tags, missing := make([]string, slot.DefaultCount), int(slot.DefaultCount)
	var tag []byte
	for i := int64(0); missing > 0; i++ {
		tag = strconv.AppendInt(tag[:0], i, 10)
		if s := slot.Of(tag); tags[s] == "" {
			tags[s] = string(tag)
			missing--
		}
	}
	return tags
})
