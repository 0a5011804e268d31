package topology

import (
	"iter"
	"slices"

	"slotbench/internal/redis/slot"
)

// pages holds the states of all slots, divided into pages of pageSlots slots.
// If a slot changes, only its page is copied. All other pages are shared with
// the previous Map. So a change costs little, even if there are many slots.
type pages struct {
	parts  []*page
	shared []*page // the previous Map's pages: a page that is also in p.parts must be copied before it is changed
	count  int     // number of slots
}

const pageSlots = 128

type page [pageSlots]cell

func newPages(count int) pages {
	p := pages{parts: make([]*page, (count+pageSlots-1)/pageSlots), count: count}
	all := make([]page, len(p.parts))
	for i := range all {
		for j := range all[i] {
			all[i][j] = cell{none, none}
		}
		p.parts[i] = &all[i]
	}
	return p
}

// at returns the state of a slot.
func (p *pages) at(s slot.Slot) cell { return p.parts[s/pageSlots][s%pageSlots] }

// copy returns a copy that can be changed.
func (p *pages) copy() pages { return pages{slices.Clone(p.parts), p.parts, p.count} }

func (p *pages) put(s slot.Slot, c cell) {
	i := s / pageSlots
	if p.shared != nil && p.parts[i] == p.shared[i] {
		own := *p.parts[i]
		p.parts[i] = &own
	}
	p.parts[i][s%pageSlots] = c
}

// all returns every slot with its state, in ascending order.
func (p *pages) all() iter.Seq2[slot.Slot, cell] {
	return func(yield func(slot.Slot, cell) bool) {
		for i := range p.count {
			if s := slot.Slot(i); !yield(s, p.at(s)) {
				return
			}
		}
	}
}

// Differences returns the slots that differ between m and other, in ascending
// order. Both must have the same nodes.
func (m *Map) Differences(other *Map) iter.Seq[slot.Slot] {
	return func(yield func(slot.Slot) bool) {
		for i, part := range m.cells.parts {
			if part == other.cells.parts[i] {
				continue
			}
			for j, c := range part {
				if c != other.cells.parts[i][j] && !yield(slot.Slot(i*pageSlots+j)) {
					return
				}
			}
		}
	}
}

// Peer returns the node that an open slot is migrating to or importing from, as
// an index into Nodes. If the slot is not open, it returns slot.NoOwner.
func (m *Map) Peer(s slot.Slot) int { return int(m.cells.at(s).peer) }
