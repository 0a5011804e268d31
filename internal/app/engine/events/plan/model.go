package plan

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// moveModel describes the target at one point of the timeline. It allows events
// to be planned, or refused, before the run begins.
type moveModel struct {
	Topology  *slot.Topology
	Gone      map[int]bool // nodes that were removed, or killed without a restart
	Forgotten map[int]bool // those of them that are no members any more
	Added     int          // number of nodes that events have added
	Together  int          // slots only move in groups of this many neighbouring slots; 0 means 1
}

func newMoveModel(t *slot.Topology, about targets.Description) *moveModel {
	m := &moveModel{Topology: t.Clone(), Gone: map[int]bool{}, Forgotten: map[int]bool{}}
	if about.OwnSlots > 0 {
		m.Together = int(t.Count() / about.OwnSlots)
	}
	return m
}

// Node returns the index of the node that name identifies by index, address or
// ID.
func (m *moveModel) Node(name string) (int, error) {
	for i, n := range m.Topology.Nodes {
		if name == fmt.Sprint(i) || name == n.Addr() && n.Port != 0 || name == n.ID && n.ID != "" {
			return i, nil
		}
	}
	return 0, unknownNodeError{name: name, nodes: len(m.Topology.Nodes)}
}

// unknownNodeError says that a name is that of none of some nodes.
type unknownNodeError struct {
	name  string
	nodes int
}

func (e unknownNodeError) Error() string {
	return fmt.Sprintf("there is no node %s: name a node by its index (0 to %d), host:port or id", e.name, e.nodes-1)
}

// liveNode is like Node, but returns an error for a node that is gone.
func (m *moveModel) liveNode(name string) (int, error) {
	n, err := m.Node(name)
	if err == nil && m.Gone[n] {
		err = fmt.Errorf("node %s is gone by then", name)
	}
	return n, err
}

// liveExcept returns the numbers of all nodes that are neither gone nor excluded.
func (m *moveModel) liveExcept(excluded ...int) (live []int) {
	for n := range m.Topology.Nodes {
		if !m.Gone[n] && !slices.Contains(excluded, n) {
			live = append(live, n)
		}
	}
	return live
}

// compareSlots orders two nodes by slot count.
func (m *moveModel) compareSlots(a, b int) int {
	return cmp.Compare(m.Topology.Slots(a), m.Topology.Slots(b))
}

// Add adds a new node to the model and returns its number.
func (m *moveModel) Add() int {
	m.Topology.Nodes = append(m.Topology.Nodes, slot.Node{})
	m.Added++
	return len(m.Topology.Nodes) - 1
}

// Apply changes the owners of slots in the model.
func (m *moveModel) Apply(moves []targets.Move) {
	for _, move := range moves {
		m.Topology.SetOwner(move.Slot, move.To)
	}
}

// sides returns the nodes that slots may leave, and the nodes that may receive
// them. If the event names neither, slots leave the node with the most slots,
// and the node with the fewest receives them. If it names only the destination,
// slots may leave all other nodes. If it names only the source, the other node
// with the fewest slots receives them.
func (m *moveModel) sides(event *timeline.Event) (from, to []int, err error) {
	if from, err = m.named(event.From); err != nil {
		return nil, nil, err
	}
	if to, err = m.named(event.To); err != nil {
		return nil, nil, err
	}
	if from == nil {
		from = m.liveExcept(to...)
		if event.From == "" && to == nil && len(from) > 0 {
			from = []int{slices.MaxFunc(from, m.compareSlots)}
		}
	}
	if to == nil {
		to = m.liveExcept(from...)
		if event.To == "" && len(to) > 0 {
			slices.Reverse(to) // if several nodes have the fewest slots, choose the last of them
			to = []int{slices.MinFunc(to, m.compareSlots)}
		}
	}
	if len(to) == 0 || len(from) == 0 || slices.Equal(from, to) {
		return nil, nil, fmt.Errorf("there is no other node to migrate to")
	}
	return from, to, nil
}

// named resolves an event's from= or to= value to a one-element list. It
// returns nil if the value does not name a single node.
func (m *moveModel) named(name string) ([]int, error) {
	if name == "" || name == timeline.All {
		return nil, nil
	}
	n, err := m.liveNode(name)
	return []int{n}, err
}

// Moves plans a migration. If the event names slots, Moves plans to move these,
// in the given order. Otherwise it takes the highest slots of the node with the
// most slots, and moves them to the node with the fewest.
func (m *moveModel) Moves(event *timeline.Event) ([]targets.Move, error) {
	if m.Together > 1 {
		return m.movesTogether(*event)
	}
	if event.Ranges != nil {
		return m.movesOf(event)
	}
	from, to, err := m.sides(event)
	if err != nil {
		return nil, err
	}
	available := lists.SumOf(from, m.Topology.Slots)
	want := event.Slots
	if event.AllSlots {
		want = available
	}
	if want > available {
		if len(from) == 1 && event.From == "" {
			return nil, fmt.Errorf("cannot migrate %d slots: no node owns more than %d", want, available)
		}
		return nil, fmt.Errorf("cannot migrate %d slots: the possible source nodes own only %d", want, available)
	}
	return targets.PlanBetween(m.Topology, from, to, want), nil
}

// movesTogether plans a migration for a target that moves slots only in groups
// of neighbours. If necessary, it moves a few more slots than the event asks
// for.
func (m *moveModel) movesTogether(event timeline.Event) ([]targets.Move, error) {
	each := m.Together
	groups := slot.NewTopology(m.Topology.Count()/slot.Count(each), m.Topology.Nodes)
	for s := range slot.Slot(groups.Count()) {
		groups.SetOwner(s, m.Topology.Owner(s*slot.Slot(each)))
	}
	event.Slots = (event.Slots + each - 1) / each
	if event.Ranges != nil {
		event.Ranges = lists.Map(event.Ranges, func(r slot.Range) slot.Range {
			return slot.Range{First: r.First / slot.Slot(each), Last: r.Last / slot.Slot(each)}
		})
	}
	whole, err := (&moveModel{Topology: groups, Gone: m.Gone}).Moves(&event)
	moves := make([]targets.Move, 0, len(whole)*each)
	for _, move := range whole {
		for i := range each {
			moves = append(moves, targets.Move{Slot: move.Slot*slot.Slot(each) + slot.Slot(i), From: move.From, To: move.To})
		}
	}
	return moves, err
}

// movesOf plans a migration of the slots that the event names. It skips slots
// that are already at their destination.
func (m *moveModel) movesOf(event *timeline.Event) ([]targets.Move, error) {
	_, to, err := m.sides(event)
	if err != nil {
		return nil, err
	}
	seen := map[slot.Slot]bool{}
	var moves []targets.Move
	for s := range slot.In(event.Ranges) {
		from := m.Topology.Owner(s)
		if event.To == timeline.All {
			to = m.liveExcept(from)
		}
		destination := to[len(moves)%len(to)]
		if event.To == "" && from == destination {
			destination = slices.MinFunc(m.liveExcept(from), m.compareSlots)
		}
		switch {
		case seen[s] || from == destination:
			continue
		case from < 0 || m.Gone[from]:
			return nil, fmt.Errorf("slot %d has no owner that serves", s)
		}
		seen[s] = true
		moves = append(moves, targets.Move{Slot: s, From: from, To: destination})
	}
	if len(moves) == 0 {
		return nil, fmt.Errorf("all these slots are already on the destination node")
	}
	gatherInBlocks(moves)
	return moves, nil
}

// gatherInBlocks exchanges the destinations of moves, so that each gets neighbouring slots of a
// source. The order of the slots stays, and so does their number for each pair of nodes.
func gatherInBlocks(moves []targets.Move) {
	bySource := map[int][]*targets.Move{}
	for i, move := range moves {
		bySource[move.From] = append(bySource[move.From], &moves[i])
	}
	for _, own := range bySource {
		destinations := lists.Map(own, func(m *targets.Move) int { return m.To })
		slices.Sort(destinations)
		slices.SortFunc(own, func(a, b *targets.Move) int { return cmp.Compare(a.Slot, b.Slot) })
		for i, move := range own {
			move.To = destinations[i]
		}
	}
}
