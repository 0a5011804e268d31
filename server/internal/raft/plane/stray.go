package plane

import (
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// That another node owns a slot does not prove that this node's keys in it are garbage,
// even under a lease. A Take that this node proposed before it stopped may wait in some
// log, and be decided later. Then these keys are the only copy. So they stay until the
// move has left the state, or until its source begins another attempt.

// sweepStrayKeys deletes the keys of other nodes' slots. A restarted node may have
// read them from its files, and a node without a lease could not delete them.
// It spares the open slots whose target is this node, even if only the source has a mark.
// Slots that are moving here are left to a later call.
func (p *Plane) sweepStrayKeys(s *raft.State) {
	if !p.loaded.Load() {
		return
	}
	due := p.actor.spared
	if !p.swept.Swap(true) {
		due = slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(s.Count() - 1)}}))
	}
	if len(due) == 0 {
		return
	}
	p.actor.spared = nil
	incoming := p.incoming(s)
	for _, at := range due {
		opened := func(o raft.Open) bool { return o.Slot == at && o.Target == p.id() }
		switch {
		case p.config.Store.Account(at).Keys == 0 || slices.ContainsFunc(s.Open, opened):
		case incoming[at]:
			p.actor.spared = append(p.actor.spared, at)
		default:
			p.sweeper.Mark(at, p.isStray)
		}
	}
	if len(p.actor.spared) < len(due) {
		p.sweeper.Wake()
	}
}

// incoming reports for each slot whether a move may still give it to this node.
func (p *Plane) incoming(s *raft.State) []bool {
	slots := make([]bool, s.Count())
	for _, m := range s.Moves {
		if m.Target == p.id() {
			for at := range slot.In(m.Ranges) {
				slots[at] = true
			}
		}
	}
	return slots
}

// isStray is like topology.Map.Stray, but false during an import. A source may begin
// one before this node's state has the move.
func (p *Plane) isStray(s slot.Slot) bool {
	_, importing := p.importing.Load(s)
	return !importing && p.Map().Stray(s)
}

func (p *Plane) isForeign(s slot.Slot) bool { return p.Map().Foreign(s) }

// AwaitSlots prepares this node to receive other nodes' slots: it deletes the old
// keys that this node may still have in them. That needs no lease, since a source
// begins an attempt only after the cluster has ended the previous one.
func (p *Plane) AwaitSlots(slots []slot.Slot) {
	for _, s := range slots {
		p.importing.Store(s, true)
		p.sweeper.Empty(s, p.isForeign)
	}
}

// EmptySlots deletes the keys of a failed import. It leaves them to sweepStrayKeys if
// the slots may yet turn out to be this node's: without a lease, after a shutdown has
// interrupted TakeSlots, or while the move of another process's import is undecided.
func (p *Plane) EmptySlots(slots []slot.Slot) {
	var incoming []bool // nil: not known
	if p.leased(time.Now()) && p.ctx.Err() == nil {
		if s := p.published.Load(); s != nil {
			incoming = p.incoming(s)
		}
	}
	for _, s := range slots {
		if _, ours := p.importing.LoadAndDelete(s); incoming != nil && (ours || !incoming[s]) {
			p.sweeper.Empty(s, p.isForeign)
		} else {
			p.swept.Store(false)
		}
	}
}
