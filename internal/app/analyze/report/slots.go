package report

import (
	"strconv"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// SlotNames returns, by slot, the key that has more than half of its load, or else such a
// hash tag in braces. loads holds the load of every slot by the measure m.
func SlotNames(s *keyset.Summary, m keyset.Measure, loads []float64) map[int]string {
	names := map[int]string{}
	offer := func(crc uint16, load uint64, name string) {
		if at := int(slot.Count(len(loads)).FromCRC(crc)); 2*float64(load) > loads[at] {
			names[at] = name
		}
	}
	for _, tag := range s.Tags.Top(s.Tags.Len()) {
		if tag.Text != "" {
			offer(tag.ID.CRC(), m.Of(tag.Keys, tag.Bytes, tag.Ops), "{"+Printable(tag.Text)+"}")
		}
	}
	for _, k := range s.Heavy.By(m) {
		if !k.Unnamed {
			offer(k.ID.CRC(), k.Load(m), Printable(k.Text))
		}
	}
	return names
}

// SlotOwners returns the index of each slot's node, as a chart takes them.
func SlotOwners(t *slot.Topology) []int {
	owners := make([]int, t.Count())
	for s := range owners {
		owners[s] = t.Owner(slot.Slot(s))
	}
	return owners
}

// NodeLabel returns the name of a node for a chart or a sentence: its address or file,
// or "node 3" if it has neither.
func NodeLabel(place string, number int) string {
	if place != "" {
		return place
	}
	return "node " + strconv.Itoa(number)
}
