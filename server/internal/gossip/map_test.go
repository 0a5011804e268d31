package gossip

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestRanges checks that a random set of slots yields the same ranges as
// slot.Ranges does for the equivalent list.
func TestRanges(t *testing.T) {
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	for range 300 {
		var set Slots
		var list []slot.Slot
		has, run := false, 0
		for s := range slot.Slot(slot.DefaultCount) {
			if run == 0 {
				has, run = !has, 1+random.IntN(1<<random.IntN(14))
			}
			run--
			if has {
				set.Add(s)
				list = append(list, s)
			}
		}
		if got, want := ranges(&node{owned: 1, slots: &set}), slot.Ranges(list); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %v, want %v", seed, got, want)
		}
	}
}
