package plan_test

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

var nodes = []slot.Node{{ID: "abcdef01", Host: "a", Port: 1}, {ID: "abcdef02", Host: "b", Port: 2}, {ID: "0", Host: "c", Port: 3}}

func TestFindNode(t *testing.T) {
	o := plan.Options{Add: 1, Addrs: []string{"new:4"}}
	o.SetTopology(slot.Even(slots, nodes))
	const refused = -1
	for name, want := range map[string]int{
		"1": 1, "b:2": 1, "abcdef02": 1, "new:4": 3, "3": 3,
		"4":      refused, // out of range
		"0":      refused, // the number of one node, and the id of another
		"abcdef": refused, // the prefix of two ids
		"x:9":    refused,
		"":       refused,
	} {
		got, err := o.FindNode(name, 4)
		if err != nil {
			got = refused
		}
		if got != want {
			t.Errorf("%q: got node %d (%v), want %d", name, got, err, want)
		}
	}
}

// TestNodesKeepTheirNumbers reads a cluster twice. In between, its slots have moved so
// that it lists the nodes in another order, and one node was replaced.
func TestNodesKeepTheirNumbers(t *testing.T) {
	var o plan.Options
	o.SetTopology(slot.Even(slots, nodes))
	replacement := slot.Node{ID: "new", Host: "d", Port: 4}
	later := slot.Even(slots, []slot.Node{nodes[2], nodes[0], replacement})
	o.SetTopology(later)
	for number, want := range []string{nodes[0].ID, replacement.ID, nodes[2].ID} {
		if got := o.Current.Nodes[number].ID; got != want {
			t.Errorf("node %d is %s, want %s", number, got, want)
		}
	}
	for s := range slot.Slot(slots) {
		if got, want := o.Current.Nodes[o.Current.Owner(s)].ID, later.Nodes[later.Owner(s)].ID; got != want {
			t.Fatalf("slot %d is on %s, want %s", s, got, want)
		}
	}
}

func TestCheckMeasures(t *testing.T) {
	const names, sizes = "a\nb\n", "key,bytes\na,1\n"
	by := func(m ...plan.Measure) plan.Options { return plan.Options{Measures: m} }
	for name, test := range map[string]struct {
		input   string
		options plan.Options
		want    []plan.Measure // nil: refused
	}{
		"keys without sizes":    {names, by(), []plan.Measure{plan.Keys}},
		"bytes if known":        {sizes, by(), []plan.Measure{plan.Bytes}},
		"the user's choice":     {sizes, by(plan.Keys), []plan.Measure{plan.Keys}},
		"no keys":               {"key,bytes\n", by(), nil},
		"no sizes":              {names, by(plan.Bytes), nil},
		"no operations":         {sizes, by(plan.Ops), nil},
		"no sizes for the rate": {names, plan.Options{Speed: plan.Speed{PerSecond: 1, Unit: plan.Bytes}}, nil},
	} {
		o := test.options
		err := o.CheckMeasures(read(t, test.input))
		if (err != nil) != (test.want == nil) {
			t.Errorf("%s: got the error %v", name, err)
		}
		if err == nil && (!slices.Equal(o.Measures, test.want) || o.RankTags() != keyset.Measure(test.want[0])) {
			t.Errorf("%s: balances %v and ranks tags by %v, want %v", name, o.Measures, o.RankTags(), test.want)
		}
	}
}

// TestOpenSlotsError checks the command that the error recommends.
func TestOpenSlotsError(t *testing.T) {
	for _, test := range []struct {
		from, to  string
		dragonfly bool
		want      string
	}{
		{"abcdef01", "abcdef02", false, "--cluster fix a:1 -a PASSWORD"},
		{"gone", "abcdef02", false, "--cluster fix b:2 -a PASSWORD"},
		{"gone", "lost", false, "--cluster fix HOST:PORT"},
		{"abcdef01", "abcdef02", true, "DFLYCLUSTER CONFIG"},
	} {
		open := []clusternodes.Open{{Slot: 7, From: test.from, To: test.to}}
		text := plan.OpenSlotsError(open, test.dragonfly, slot.Even(slots, nodes), "redis://:secret@a:1").Error()
		if !strings.Contains(text, test.want) || strings.Contains(text, "secret") {
			t.Errorf("want %q and no password in %q", test.want, text)
		}
	}
}

func TestPartialPlanReportsWhatWasReached(t *testing.T) {
	o := plan.Options{Slots: int(slots), Add: 1, ByCount: true}
	o.SetTopology(slot.Even(slots, nodes))
	s := read(t, "a\nb\nc\nd\n")
	if err := o.CheckMeasures(s); err != nil {
		t.Fatal(err)
	}
	r, err := plan.New(&o, s)
	if err != nil {
		t.Fatal(err)
	}
	moves := slices.Collect(r.File.Slots())
	r.StopBefore(moves[1:])
	if got := r.Nodes[3].SlotsAfter; got != 1 {
		t.Errorf("after one move, the new node has %d slots", got)
	}
	r.StopBefore(moves)
	for _, n := range r.Nodes {
		if n.SlotsAfter != n.SlotsBefore || n.KeysAfter != n.KeysBefore || n.OverAfter != n.OverBefore {
			t.Errorf("nothing has moved, but the node is %+v", n)
		}
	}
}
