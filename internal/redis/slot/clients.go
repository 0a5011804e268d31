package slot

import (
	"fmt"
	"slices"
)

// Redis clients always hash a key to one of DefaultCount slots, even if the
// cluster has a different slot count. This file calls those "protocol slots".
//
// In a cluster with fewer slots, each slot consists of several adjacent
// protocol slots. In a cluster with more, slots s and s+DefaultCount both map to
// protocol slot s, and clients are given the owner of cluster slot s.

// Protocol converts ranges of cluster slots to ranges of protocol slots.
func (n Count) Protocol(ranges []Range) []Range {
	if n == DefaultCount {
		return ranges
	}
	converted := make([]Range, 0, len(ranges))
	for _, r := range ranges {
		switch each := Slot(DefaultCount / n); {
		case n < DefaultCount:
			converted = append(converted, Range{r.First * each, r.Last*each + each - 1})
		case int(r.First) < int(DefaultCount):
			converted = append(converted, Range{r.First, min(r.Last, Slot(DefaultCount-1))})
		}
	}
	return converted
}

// FromProtocol converts ranges of protocol slots to ranges of cluster slots. It
// returns an error if the ranges cover only part of a cluster slot.
func (n Count) FromProtocol(ranges []Range) ([]Range, error) {
	if n == DefaultCount {
		return ranges, nil
	}
	whole := Ranges(slices.Collect(In(ranges)))
	own := make([]Range, 0, 2*len(whole))
	for _, r := range whole {
		if n > DefaultCount {
			own = append(own, r, Range{r.First + Slot(DefaultCount), r.Last + Slot(DefaultCount)})
			continue
		}
		each := int(DefaultCount / n)
		if int(r.First)%each != 0 || (int(r.Last)+1)%each != 0 {
			return nil, fmt.Errorf("slots %s cannot move alone: this cluster has %d slots, each covering %d client slots and starting at a multiple of %d", r, n, each, each)
		}
		own = append(own, Range{r.First / Slot(each), r.Last / Slot(each)})
	}
	return own, nil
}

// Sharing returns the cluster slots that overlap protocol slot s.
func (n Count) Sharing(s Slot) []Slot {
	if n > DefaultCount {
		return []Slot{s, s + Slot(DefaultCount)}
	}
	return []Slot{s / Slot(DefaultCount/n)}
}

// Even returns a topology of protocol slots that gives each node about the same
// number of cluster slots.
func (n Count) Even(nodes []Node) *Topology {
	n = min(n, DefaultCount)
	shares, t := Even(n, nodes), NewTopology(DefaultCount, nodes)
	for i := range nodes {
		for _, r := range n.Protocol(shares.Owned(i)) {
			t.SetRange(r, i)
		}
	}
	return t
}
