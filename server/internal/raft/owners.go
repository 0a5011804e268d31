package raft

import (
	"encoding/json"
	"fmt"

	"slotbench/internal/redis/slot"
)

// Owners holds the owner of each slot: an index in State.Nodes, or slot.NoOwner.
type Owners []int16

// of returns the slots of one owner.
func (o Owners) of(owner int16) (ranges []slot.Range) {
	for s, at := range o {
		if at == owner {
			ranges = extend(ranges, slot.Slot(s))
		}
	}
	return ranges
}

// extend adds slot s to a list of ranges that all end before s.
func extend(ranges []slot.Range, s slot.Slot) []slot.Range {
	if n := len(ranges); n > 0 && int(ranges[n-1].Last)+1 == int(s) {
		ranges[n-1].Last = s
		return ranges
	}
	return append(ranges, slot.Range{First: s, Last: s})
}

// Count returns the number of slots of each node. n is the number of nodes.
func (o Owners) Count(n int) []int {
	counts := make([]int, n)
	for _, owner := range o {
		if owner != slot.NoOwner {
			counts[owner]++
		}
	}
	return counts
}

// span is a range of slots with one owner, which may be slot.NoOwner: the first
// slot, the number of slots and the owner.
type span [3]int

// MarshalJSON writes the owners as a list of spans.
func (o Owners) MarshalJSON() ([]byte, error) {
	var spans []span
	for s, owner := range o {
		if n := len(spans); n > 0 && spans[n-1][2] == int(owner) {
			spans[n-1][1]++
			continue
		}
		spans = append(spans, span{s, 1, int(owner)})
	}
	return json.Marshal(spans)
}

// UnmarshalJSON reads what MarshalJSON has written.
func (o *Owners) UnmarshalJSON(text []byte) error {
	var spans []span
	if err := json.Unmarshal(text, &spans); err != nil {
		return err
	}
	*o = nil
	for _, s := range spans {
		if s[0] != len(*o) || s[1] < 1 || s[1] > int(slot.MaxCount)-len(*o) || s[2] < slot.NoOwner || s[2] >= MaxNodes {
			return fmt.Errorf("invalid span of slot owners %v after %d slots", s, len(*o))
		}
		for range s[1] {
			*o = append(*o, int16(s[2]))
		}
	}
	return slot.Count(len(*o)).Validate()
}
