package events

import (
	"reflect"
	"testing"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/targets"
)

// TestNodesThatJoinAfterAPromotion adds two nodes after a replica was promoted
// and got the number 3.
func TestNodesThatJoinAfterAPromotion(t *testing.T) {
	aimed := func(aim plan.Aim) *step { return newSteps([]*plan.Step{{Aim: aim}})[0] }
	var n renumbering
	n.renumber(aimed(plan.Aim{NodeIndex: 3}), 4)
	n.renumber(aimed(plan.Aim{NodeIndex: 4}), 5)
	s := aimed(plan.Aim{NodeIndex: 4, Moves: []targets.Move{{Slot: 1, From: 2, To: 3}, {Slot: 2, From: 4, To: 0}}, Named: []int{3}, CutOff: []int{0, 4}})
	n.findNodes(s)
	got := plan.Aim{NodeIndex: s.NodeIndex, Moves: s.Moves, Named: s.named, CutOff: s.CutOff}
	want := plan.Aim{NodeIndex: 5, Moves: []targets.Move{{Slot: 1, From: 2, To: 4}, {Slot: 2, From: 5, To: 0}}, Named: []int{4}, CutOff: []int{0, 5}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
