package results

import (
	"cmp"
	"slices"
)

// Memory holds readings of the primaries' memory during a measurement, in their order.
type Memory []MemoryPoint

// MemoryPoint is one reading of the primaries that answered.
type MemoryPoint struct {
	AtSeconds    float64 `json:"at_seconds"` // from the start of the measurement
	Nodes        int     `json:"nodes"`
	UsedBytes    int64   `json:"used_bytes"`    // of all together
	RSSBytes     *int64  `json:"rss_bytes"`     // null: a node does not report it
	FullestBytes int64   `json:"fullest_bytes"` // the largest used memory of one node
}

// Thinned returns at most MaxIntervals readings: of each few, the one with the most used memory.
func (m Memory) Thinned() (kept Memory) {
	for few := range slices.Chunk(m, max(1, (len(m)+MaxIntervals-1)/MaxIntervals)) {
		kept = append(kept, slices.MaxFunc(few, func(a, b MemoryPoint) int { return cmp.Compare(a.UsedBytes, b.UsedBytes) }))
	}
	return kept
}
