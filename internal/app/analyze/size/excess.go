package size

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// MEMORY USAGE and the model of a dump are estimates, and may add up to more than the servers use. No
// node needs more memory for the same keys than it has today, so used_memory bounds a plan of nodes.
// It never raises a size, and never changes the size of a key or a growth in a report.

// ExcessOf returns by how much the sizes of the keys exceed what used_memory leaves for
// them, on the servers where that is notable.
func ExcessOf(usages []Usage) float64 {
	return lists.SumOf(usages, func(u Usage) float64 {
		if excess := u.KeysBytes - u.DataBytes; footprint.IsNotable(excess, u.KeysBytes) {
			return excess
		}
		return 0
	})
}

// WithoutExcess takes the excess of a keyset from the memory of its slots, by their sizes, and returns that.
func WithoutExcess(memory []float64, s *keyset.Summary) []float64 {
	excess := ExcessOf(UsagesOf(s))
	if excess == 0 {
		return memory
	}
	scale := max(0, 1-excess/lists.Sum(memory))
	return lists.Map(memory, func(bytes float64) float64 { return scale * bytes })
}

// ExcessNotices says that the sizes were scaled. It returns nil if they have no excess.
func ExcessNotices(usages []Usage) notice.List {
	excess := ExcessOf(usages)
	if excess == 0 {
		return nil
	}
	return notice.List{sizesScaled.Newf("%s So they are scaled down by %s, and the memory of single slots and nodes is rough.",
		describeExcess(usages), human.Bytes(excess))}
}

// DumpExcessNotices is ExcessNotices for a report that shows the sizes of RDB files as they are.
func DumpExcessNotices(s *keyset.Summary) notice.List {
	if !s.HasModelledMemory() {
		return nil
	}
	exceeded := lists.Where(usagesOfKeysRead(s), func(u Usage) bool { return !u.Live && ExcessOf([]Usage{u}) > 0 })
	if len(exceeded) == 0 {
		return nil
	}
	text := describeExcess(exceeded)
	if len(s.Inputs) > 1 {
		text += " That is the sum of " + human.Counted(len(exceeded), "file") + " with such an excess."
	}
	return notice.List{sizesScaled.New(text + " So the bytes in this report are too high.")}
}

func describeExcess(usages []Usage) string {
	keys := lists.SumOf(usages, func(u Usage) float64 { return u.KeysBytes })
	used := lists.SumOf(usages, func(u Usage) float64 { return u.UsedBytes })
	return fmt.Sprintf("The sizes of the keys add up to %s, but used_memory is only %s.", human.Bytes(keys), human.Bytes(used))
}
