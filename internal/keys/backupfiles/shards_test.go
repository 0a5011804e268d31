package backupfiles

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestDivisionAgreesWithCounting checks the arithmetic on words against a walk through the slots.
func TestDivisionAgreesWithCounting(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		saves, users := []*Save{{}, {}, {}}, make([][]int, slot.DefaultCount)
		for i, s := range saves {
			width := 1 + random.IntN(len(users))
			first := random.IntN(len(users) - width + 1)
			for range 1 << random.IntN(15) {
				if at := first + random.IntN(width); !slices.Contains(users[at], i) {
					users[at] = append(users[at], i)
					s.used.add(slot.Slot(at))
				}
			}
		}
		want, previous := make([]slotUse, len(saves)), -1
		for _, here := range users {
			for _, i := range here {
				want[i].used++
			}
			if len(here) == 1 {
				if want[here[0]].alone++; previous == here[0] {
					want[here[0]].inRun++
				}
				previous = here[0]
			}
		}
		if got := divisionOf(saves).each; !slices.Equal(got, want) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}
