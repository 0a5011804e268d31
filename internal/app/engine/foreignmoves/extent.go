package foreignmoves

import (
	"slices"
	"time"

	"slotbench/internal/base/lists"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// Extent says between which times and slot maps a migration took place.
type Extent struct {
	// Before and After have the primaries and their slots. Both are nil if no slot has moved.
	Before, After *slot.Topology
	From, To      []string // the addresses of the sources and of the destinations

	Earliest     time.Time // no key had moved by then; zero: keys may have moved at any earlier time
	Began, Ended time.Time
	UnderWay     bool // when the measurement began, so that Before may lack moves
	Unfinished   bool // slots were still moving when the measurement ended
}

// Extent returns the limits of the migration.
func (m *Migration) Extent() Extent {
	e := Extent{
		Before: m.ownersBefore, After: m.ownersAfter, From: m.from, To: m.to,
		Began: m.began, Ended: lists.Latest(m.ended, m.lastMove), UnderWay: m.underWay, Unfinished: m.unfinished,
	}
	if !m.startUnseen {
		e.Earliest = earlier(m.began.Add(-m.resolution), m.quietUntil.Add(-m.firstGap))
	}
	return e
}

// noteOwners takes the owners after some moves. previous is the view before them.
func (m *Migration) noteOwners(o *owners, moves []move, previous *clusternodes.View) {
	m.ownersAfter = topologyOf(&o.bySlot, o.last)
	if m.ownersBefore != nil {
		return
	}
	before := o.bySlot
	for _, one := range moves {
		before[one.slot] = one.from
	}
	m.ownersBefore = topologyOf(&before, previous)
}

// topologyOf returns the owners of the slots, and the other primaries of a view. The view alone
// would not do: it may lack a slot whose new owner its node has not heard of yet.
func topologyOf(bySlot *[slot.DefaultCount]*clusternodes.Primary, view *clusternodes.View) *slot.Topology {
	t := slot.NewTopology(slot.DefaultCount, nil)
	indexOf := func(node slot.Node) int {
		i := slices.IndexFunc(t.Nodes, func(known slot.Node) bool { return known.ID == node.ID })
		if i < 0 {
			i = len(t.Nodes)
			t.Nodes = append(t.Nodes, node)
		}
		return i
	}
	var latest *clusternodes.Primary // neighbouring slots mostly share their owner
	var index int
	for s, owner := range bySlot {
		if owner == nil {
			continue
		}
		if owner != latest {
			latest = owner
			index = indexOf(owner.Node)
		}
		t.SetOwner(slot.Slot(s), index)
	}
	for _, primary := range view.Primaries {
		indexOf(primary.Node)
	}
	return t
}
