package plan

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestMovesWithoutSides checks the choice of nodes for a migration that names neither a source nor a destination.
func TestMovesWithoutSides(t *testing.T) {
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
		want     []targets.Move // nil if the migration is refused
	}{
		"equal sizes: from the first node to the last": {
			ranges(3, slot.Range{First: 0, Last: 99}, slot.Range{First: 100, Last: 199}, slot.Range{First: 200, Last: 299}), 2,
			[]targets.Move{{Slot: 99, From: 0, To: 2}, {Slot: 98, From: 0, To: 2}},
		},
		"from the largest to the smallest": {
			ranges(3, slot.Range{First: 0, Last: 0}, slot.Range{First: 100, Last: 199}, slot.Range{First: 200, Last: 250}), 1,
			[]targets.Move{{Slot: 199, From: 1, To: 0}},
		},
		"the last is the largest": {
			ranges(2, slot.Range{First: 0, Last: 9}, slot.Range{First: 10, Last: 99}), 1,
			[]targets.Move{{Slot: 99, From: 1, To: 0}},
		},
		"skips nodes that are away": {away, 1, []targets.Move{{Slot: 99, From: 1, To: 0}}},
		"no moves":                  {ranges(2, slot.Range{First: 0, Last: 9}), 0, []targets.Move{}},
		"too many moves":            {ranges(2, slot.Range{First: 0, Last: 9}), 11, nil},
		"one node only":             {ranges(1, slot.Range{First: 0, Last: 9}), 1, nil},
	} {
		model := newMoveModel(c.topology, targets.Description{})
		for i, node := range c.topology.Nodes {
			model.Gone[i] = node.Away
		}
		moves, err := model.Moves(&timeline.Event{Slots: c.n})
		if (err != nil) != (c.want == nil) || !slices.Equal(moves, c.want) {
			t.Errorf("%s: %v, %v; want %v", name, moves, err, c.want)
		}
	}
}

func TestMovesToAllSpreadEvenly(t *testing.T) {
	m := newMoveModel(slot.Even(slot.DefaultCount, make([]slot.Node, 4)), targets.Description{})
	moves, err := m.Moves(&timeline.Event{AllSlots: true, From: "3", To: timeline.All})
	if err != nil {
		t.Fatal(err)
	}
	m.Apply(moves)
	for n := range 3 {
		if slots := m.Topology.Slots(n); slots < 5461 || slots > 5462 {
			t.Errorf("node %d owns %d slots; want 5461 or 5462", n, slots)
		}
	}
	if m.Topology.Slots(3) != 0 {
		t.Errorf("node 3 still owns %d slots; want 0", m.Topology.Slots(3))
	}
}

func TestNamedSlotsGoToAllOtherNodes(t *testing.T) {
	m := newMoveModel(slot.Even(slot.DefaultCount, make([]slot.Node, 3)), targets.Description{})
	moves, err := m.Moves(&timeline.Event{Ranges: []slot.Range{{First: 0, Last: 2}}, To: timeline.All})
	if want := []targets.Move{{Slot: 0, To: 1}, {Slot: 1, To: 1}, {Slot: 2, To: 2}}; err != nil || !slices.Equal(moves, want) {
		t.Errorf("got %v, %v; want %v", moves, err, want)
	}
}

func TestEachDestinationGetsNeighbouringSlots(t *testing.T) {
	for _, c := range []struct {
		event  string
		slots  []int // of each node afterwards
		ranges int
	}{
		{"slots=all from=3 to=all", []int{5462, 5461, 5461, 0}, 6},
		{"slots=3001 from=3 to=all", []int{3501, 3500, 5000, 4383}, 6},
		{"slots=10200-10300,10000-10199 to=all", []int{1101, 3100, 5100, 7083}, 8},
		{"slots=970-1059 to=all", []int{990, 2950, 5030, 7414}, 10},
		{"slots=4000 to=0", []int{5000, 3000, 4192, 4192}, 6},
	} {
		topology := evenTopology(4)
		for node, first := range []slot.Slot{0, 1000, 4000, 9000} {
			topology.SetRange(slot.Range{First: first, Last: 16383}, node)
		}
		m := newMoveModel(topology, targets.Description{})
		moves, err := m.Moves(new(parse(t, "at=1s migrate "+c.event)))
		if err != nil {
			t.Fatal(err)
		}
		m.Apply(moves)
		for node, want := range c.slots {
			if got := m.Topology.Slots(node); got != want {
				t.Errorf("%s: node %d owns %d slots, want %d", c.event, node, got, want)
			}
		}
		if got := rebalance.Fragments(m.Topology); got != c.ranges {
			t.Errorf("%s: %d ranges, want %d", c.event, got, c.ranges)
		}
	}
}

func TestPlanFileErrors(t *testing.T) {
	m := newMoveModel(slot.Even(slot.DefaultCount, []slot.Node{{ID: "0"}, {ID: "1"}, {ID: "2"}}), targets.Description{})
	for text, want := range map[string]string{
		"{":                         "unexpected end",
		`{"schema":2}`:              "schema 2",
		`{"schema":1,"slots":1024}`: "for 1024 slots",
		`{"schema":1,"slots":16384,"nodes":[],"moves":[]}`:                                             "moves no slot",
		strings.Replace(goodPlan, `"end":9`, `"end":99999`, 1):                                         "moves[0]: slots 0 to 99999",
		strings.Replace(goodPlan, `"from":0,"to":2`, `"from":1,"to":2`, 1):                             "another layout",
		strings.Replace(goodPlan, `{"id":"0"}`, `{"id":"x","addr":"10.0.0.1:1"}`, 1):                   "no node x",
		strings.Replace(goodPlan, `"start":6000,"end":6000,"from":1`, `"start":5,"end":5,"from":0`, 1): "from node 0 to itself",
	} {
		if _, err := planFile(strings.NewReader(text), m); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func FuzzPlanMoves(f *testing.F) {
	f.Add([]byte(goodPlan))
	m := newMoveModel(slot.Even(slot.DefaultCount, []slot.Node{{ID: "0"}, {ID: "1"}, {ID: "2"}}), targets.Description{})
	f.Fuzz(func(t *testing.T, text []byte) {
		moves, err := planFile(bytes.NewReader(text), m)
		if err != nil {
			return
		}
		for _, move := range moves {
			if m.Topology.Owner(move.Slot) != move.From || move.To < 0 || move.To > 2 || len(moves) > int(slot.DefaultCount) {
				t.Fatalf("%+v", move)
			}
		}
	})
}

// TestMovesTogether checks a cluster that divides its keys into 1,024 slots
// instead of 16,384. Each of these slots stands for 16 slots of the protocol,
// which must move together.
func TestMovesTogether(t *testing.T) {
	own := slot.Count(1024)
	m := newMoveModel(own.Even(make([]slot.Node, 3)), targets.Description{OwnSlots: own})
	for _, event := range []timeline.Event{{Slots: 100}, {From: "2", To: timeline.All, AllSlots: true}, {Ranges: []slot.Range{{First: 17, Last: 33}}}} {
		moves, err := m.Moves(&event)
		if err != nil || len(moves) < event.Slots || len(moves)%16 != 0 || event.Ranges != nil && len(moves) != 32 {
			t.Fatalf("%+v: %d moves, %v", event, len(moves), err)
		}
		to := map[int][]slot.Slot{}
		for _, move := range moves {
			to[move.To] = append(to[move.To], move.Slot)
		}
		for node, slots := range to {
			if _, err := own.FromProtocol(slot.Ranges(slots)); err != nil {
				t.Errorf("%+v: node %d: %v", event, node, err)
			}
		}
		if event.AllSlots && len(to) != 2 {
			t.Errorf("%+v: slots were not spread over both remaining nodes", event)
		}
	}
}

func TestAim(t *testing.T) {
	topology := slot.Even(slot.DefaultCount, []slot.Node{{Port: 1}, {Port: 2}, {Port: 3}})
	for _, aimed := range []slot.Slot{0, 1234, 5461, 10922, 10923, 16383} {
		for _, n := range []int{1, 2, 50} {
			moves, err := newMoveModel(topology, targets.Description{}).Moves(&timeline.Event{Slots: n})
			if err != nil {
				t.Fatal(err)
			}
			moves = aimAt(moves, topology, aimed)
			if len(moves) != n || moves[0].Slot != aimed {
				t.Fatalf("slot %d, %d moves: %v", aimed, n, moves)
			}
			seen := map[slot.Slot]bool{}
			for _, m := range moves {
				if seen[m.Slot] || topology.Owner(m.Slot) != m.From || m.From == m.To || m.To != moves[0].To {
					t.Fatalf("slot %d, %d moves: %v", aimed, n, moves)
				}
				seen[m.Slot] = true
			}
		}
	}
}

// TestEmptiedWithoutConfig takes all slots of a node whose settings cannot be read.
func TestEmptiedWithoutConfig(t *testing.T) {
	about := targets.Description{Settings: map[string]string{"CONFIG GET": "NOPERM"}}
	p := newPlanner(targetstate.Target{About: about, Topology: evenTopology(2)}, &Settings{})
	for s := range slot.Slot(slot.DefaultCount) {
		p.model.Topology.SetOwner(s, 0)
	}
	for strategy, refused := range map[targets.Strategy]bool{targets.KeyByKey: false, targets.Atomic: true} {
		if err := checkEmptied(p.target, p.model.Topology, strategy); (err != nil) != refused {
			t.Errorf("%s: %v", strategy, err)
		}
	}
}

const goodPlan = `{"schema":1,"slots":16384,"nodes":[{"id":"0"},{"id":"1"},{"id":"","addr":""}],"moves":[{"start":0,"end":9,"from":0,"to":2},{"start":6000,"end":6000,"from":1,"to":0}]}`

// planFile returns the moves of a plan file.
func planFile(r io.Reader, m *moveModel) ([]targets.Move, error) {
	plan, err := rebalance.ReadPlan(r)
	if err != nil {
		return nil, err
	}
	return movesOfPlan(plan, m)
}
