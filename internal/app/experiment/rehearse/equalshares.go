package rehearse

import (
	"math"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/redis/slot"
)

// EqualShares describes the moves of redis-cli, which counts slots and ignores their keys.
type EqualShares struct {
	MovedSlots int      `json:"moved_slots"`
	MovedKeys  int64    `json:"moved_keys"`
	MovedBytes int64    `json:"moved_bytes"`
	Imbalance  float64  `json:"max_over_target"` // of the fullest node afterwards
	BigKeys    []BigKey `json:"big_keys"`        // those that block longest; they were not rehearsed
}

// equalShares returns what redis-cli would do with the nodes of a plan.
func equalShares(planned *plan.Report, from *source) *EqualShares {
	e := &EqualShares{Imbalance: planned.Counted.Worst()}
	moving := make([]bool, slot.DefaultCount)
	for m := range planned.CountedPlan().Slots() {
		moving[m.Slot] = true
		e.MovedSlots++
		e.MovedKeys += int64(from.volumeOf(m.Slot).Keys)
		e.MovedBytes += int64(from.volumeOf(m.Slot).Bytes)
	}
	e.BigKeys = chooseBigKeys(placedIn(from.templates, moving), from.summary.Heavy.ByBytes, math.Inf(1))
	for i := range e.BigKeys {
		e.BigKeys[i].BuiltShare = 0
	}
	return e
}
