package raft

import (
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestCheckHiding(t *testing.T) {
	give := func(node int, first, last slot.Slot) Allocation {
		return Allocation{Node: id(node), Slots: slot.Range{First: first, Last: last}}
	}
	allocate := func(wanted ...Allocation) Command { return Command{Allocate: &Allocate{Wanted: wanted}} }
	for _, test := range []struct {
		name    string
		running []Allocation // their slots have not moved yet
		command Command
		refused bool
	}{
		{"thirds", nil, allocate(give(2, 10922, 21844), give(3, 21845, 32767)), true},
		{"thirds of both halves", nil, allocate(give(2, 5461, 10922), give(2, 21845, 27306)), false},
		{"thirds of the first half", nil, allocate(give(2, 5461, 10922), give(3, 10923, 16383)), false},
		{"the source keeps only later slots", nil, allocate(give(2, 0, 16383)), true},
		{"the source keeps nothing", nil, allocate(give(2, 0, 32767)), false},
		{"earlier slots are on their way in", []Allocation{give(2, 0, 9)}, allocate(give(2, 20000, 20009)), false},
		{"earlier slots are on their way out", []Allocation{give(2, 0, 9999)}, allocate(give(3, 10000, 16383)), true},
		{"another node is hidden already", []Allocation{give(2, 20000, 20009)}, allocate(give(3, 0, 9)), false},
		{"a removal leaves a half to each", nil, Command{Remove: &Remove{Node: id(1)}}, true},
		{"a node without slots leaves", nil, Command{Remove: &Remove{Node: id(3)}}, false},
	} {
		s := NewState(id(0), slot.MaxCount, 15000, member(1))
		for _, i := range []int{2, 3} {
			s, _ = apply(t, s, Command{Join: new(member(i))})
		}
		if test.running != nil {
			s, _ = apply(t, s, allocate(test.running...))
		}
		before := s.Encode()
		if err := s.CheckHiding(test.command); (err != nil) != test.refused {
			t.Errorf("%s: got %v, want a refusal: %v", test.name, err, test.refused)
		}
		if !slices.Equal(before, s.Encode()) {
			t.Errorf("%s: the check has changed the state", test.name)
		}
	}
}
