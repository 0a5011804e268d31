package targets

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestChoose(t *testing.T) {
	can := Abilities{Strategies: []Strategy{KeyByKey, Atomic}}
	for _, c := range []struct {
		can   Abilities
		asked Strategy
		want  Strategy // "" if Choose must fail
		says  string
	}{
		{can, "", KeyByKey, ""},
		{can, Atomic, Atomic, ""},
		{can, KeyByKey, KeyByKey, ""},
		{can, Pushed, "", "key-by-key, atomic"},
		{Abilities{}, "", "", "migrate slots"},
		{Abilities{}, Atomic, "", "migrate slots"},
	} {
		got, err := c.can.Choose(c.asked)
		if got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%v.Choose(%q) = %q, %v; want %q", c.can.Strategies, c.asked, got, err, c.want)
		}
		if err != nil && (!errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), c.says)) {
			t.Errorf("Choose(%q): %v: want ErrUnsupported, with %q", c.asked, err, c.says)
		}
	}
}

func TestPlanMoves(t *testing.T) {
	named := func(n int) (nodes []slot.Node) {
		for i := range n {
			nodes = append(nodes, slot.Node{Host: "h", Port: i + 1})
		}
		return nodes
	}
	ranges := func(nodes int, owned ...slot.Range) *slot.Topology {
		topology := slot.NewTopology(slot.MinCount, named(nodes))
		for node, r := range owned {
			topology.SetRange(r, node)
		}
		return topology
	}
	away := ranges(4, slot.Range{First: 0, Last: 9}, slot.Range{First: 10, Last: 99})
	away.Nodes[2].Away, away.Nodes[3].Away = true, true
	for name, c := range map[string]struct {
		topology *slot.Topology
		n        int
		want     []Move // nil if PlanMoves must fail
	}{
		"equal sizes: from the first node to the last": {
			ranges(3, slot.Range{First: 0, Last: 99}, slot.Range{First: 100, Last: 199}, slot.Range{First: 200, Last: 299}), 2,
			[]Move{{99, 0, 2}, {98, 0, 2}},
		},
		"from the largest to the smallest": {
			ranges(3, slot.Range{First: 0, Last: 0}, slot.Range{First: 100, Last: 199}, slot.Range{First: 200, Last: 250}), 1,
			[]Move{{199, 1, 0}},
		},
		"the last is the largest": {
			ranges(2, slot.Range{First: 0, Last: 9}, slot.Range{First: 10, Last: 99}), 1,
			[]Move{{99, 1, 0}},
		},
		"skips nodes that are away": {away, 1, []Move{{99, 1, 0}}},
		"no moves":                  {ranges(2, slot.Range{First: 0, Last: 9}), 0, []Move{}},
		"too many moves":            {ranges(2, slot.Range{First: 0, Last: 9}), 11, nil},
		"one node only":             {ranges(1, slot.Range{First: 0, Last: 9}), 1, nil},
	} {
		moves, err := PlanMoves(c.topology, c.n)
		if (err != nil) != (c.want == nil) || !slices.Equal(moves, c.want) {
			t.Errorf("%s: %v, %v; want %v", name, moves, err, c.want)
		}
	}
}
