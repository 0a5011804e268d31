package topology

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestMapsNeverChange checks that a change makes a new Map and leaves the old
// ones as they are, although they share pages. It also checks the result of
// Differences.
func TestMapsNeverChange(t *testing.T) {
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	const count = 1024
	alone := New(count, Node{Node: slot.Node{ID: "a"}})
	m := alone.Replace([]Node{{Node: slot.Node{ID: "a"}}, {Node: slot.Node{ID: "b"}}}, []Span{{slot.Range{First: 0, Last: count - 1}, 0}})
	cells := func(m *Map) (all []cell) {
		for _, c := range m.cells.all() {
			all = append(all, c)
		}
		return all
	}
	before, saw := m, cells(m)
	for range 2000 {
		s := slot.Slot(random.IntN(count))
		next, err := m, error(nil)
		switch random.IntN(4) {
		case 0:
			next, err = m.Assign(s, "b", false)
		case 1:
			next, err = m.Assign(s, "a", false)
		case 2:
			next, err = m.Migrate(s, "b")
		case 3:
			next = m.Stable(s)
		}
		if err != nil {
			continue // this change is not allowed in the slot's current state
		}
		if !slices.Equal(cells(before), saw) {
			t.Fatalf("changing slot %d also modified an earlier Map; seed %d", s, seed)
		}
		now, want := cells(next), []slot.Slot(nil)
		for i := range now {
			if now[i] != saw[i] {
				want = append(want, slot.Slot(i))
			}
		}
		if got := slices.Collect(next.Differences(before)); !slices.Equal(got, want) {
			t.Fatalf("the differences are %d, want %d; seed %d", got, want, seed)
		}
		m = next
		if random.IntN(10) == 0 {
			before, saw = m, now
		}
	}
}
