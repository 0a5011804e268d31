package plane

import (
	"cmp"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// A primary deletes the keys of the slots that it has lost, and its replicas follow. A
// replica that takes over before it has received the deletions must delete the keys
// itself. If their slots came back, keys that clients have deleted since would reappear.

// noteDepartures records, on a replica, the slots with keys that its shard loses in a
// new state. It forgets a slot that comes back, since its new keys may be the only copy.
func (p *Plane) noteDepartures(s *raft.State) {
	old := p.actor.shown
	if old == nil || old == s || p.actor.follows.ID == "" {
		return
	}
	me, _ := s.Node(p.id())
	before, ours := old.Index(p.actor.follows.ID), s.Index(cmp.Or(me.Of, p.id()))
	for at := range slot.Slot(s.Count()) {
		switch owner := int(s.Owners[at]); {
		case owner == ours:
			delete(p.actor.departed, at)
		case before >= 0 && int(old.Owners[at]) == before && owner != slot.NoOwner && p.config.Store.Account(at).Keys > 0:
			if p.actor.departed == nil {
				p.actor.departed = map[slot.Slot]bool{}
			}
			p.actor.departed[at] = true
		}
	}
	for _, o := range s.Open {
		if s.Index(o.Target) == ours {
			delete(p.actor.departed, o.Slot)
		}
	}
}

// sweepDeparted starts to delete the keys of the departed slots. Call it when the node
// has become a primary, and before its topology says so: no import can have begun then.
func (p *Plane) sweepDeparted() {
	if p.swept.Load() { // otherwise, sweepStrayKeys has yet to run
		for at := range p.actor.departed {
			p.sweeper.Mark(at, func(slot.Slot) bool { return true })
		}
		p.sweeper.Wake()
	}
	p.actor.departed = nil
}
