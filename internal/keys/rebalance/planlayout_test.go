package rebalance

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

// planWithBefore gives a third node some slots of the first.
const planWithBefore = `{"schema":1,"slots":16384,"nodes":[{},{},{}],"moves":[{"start":5,"end":7,"from":0,"to":2}],"before":["0-99","100-16383"]}`

func TestAWrittenPlanHasTheLayoutThatItLeadsTo(t *testing.T) {
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 3))
	after := before.Clone()
	after.Nodes = make([]slot.Node, 4)
	after.SetRange(slot.Range{First: 0, Last: 5460}, 3) // the first node leaves
	after.SetOwner(16383, 1)
	var file bytes.Buffer
	if err := NewPlan(before, after).Write(&file); err != nil {
		t.Fatal(err)
	}
	if !IsPlan(file.Bytes()) || IsPlan([]byte(`[{"slot_ranges":[]}]`)) {
		t.Error("IsPlan confuses plans and other maps")
	}
	p, err := ReadPlan(&file)
	if err != nil {
		t.Fatal(err)
	}
	layout, err := p.Layout()
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"0-5460", "5461-10922 16383", "10923-16382"}; !slices.Equal(layout.Texts(), want) {
		t.Errorf("got %q, want %q", layout.Texts(), want)
	}
}

func TestPlansWithoutALayout(t *testing.T) {
	edited := func(old, now string) string { return strings.Replace(planWithBefore, old, now, 1) }
	for text, want := range map[string]string{
		goodPlan:                         "write it again with analyze plan",
		edited(`"from":0`, `"from":1`):   "slot 5 moves from node 1, which does not have it",
		edited(`"0-99"`, `"0-99","",""`): "before has 4 entries",
		edited(`"0-99"`, `"0-100"`):      "before: node 1: slot 100",
		edited(`"0-99"`, `"0-98"`):       "leaves 1 of 16384 slots",
		edited("16384", "32768"):         "it has 32768 slots",
	} {
		p, err := ReadPlan(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := p.Layout(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot  %v\nwant %s", text, err, want)
		}
	}
}

func FuzzPlanLayout(f *testing.F) {
	f.Add(planWithBefore)
	f.Add(goodPlan)
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ReadPlan(strings.NewReader(text))
		if err != nil {
			return
		}
		layout, err := p.Layout()
		if err != nil {
			return
		}
		if layout.Slots(slot.NoOwner) > 0 || len(layout.Nodes) > len(p.Nodes) {
			t.Fatalf("got %q for %d nodes", layout.Texts(), len(p.Nodes))
		}
		owners := map[int]int{} // the node of the layout for each destination
		for m := range p.Slots() {
			if owner, seen := owners[m.To]; seen && owner != layout.Owner(m.Slot) {
				t.Fatalf("the slots that move to node %d have several owners", m.To)
			}
			owners[m.To] = layout.Owner(m.Slot)
		}
	})
}
