package plane

import (
	"context"

	"slotbench/internal/base/lists"
	"slotbench/server/internal/raft"
)

// MayEvict reports whether a move to this node may evict its keys. Only
// CLUSTER MIGRATESLOTS may, as under the other control planes: its moves are
// the ones that have a name. A move that this node has not learned of yet may
// not.
func (p *Plane) MayEvict(move string) bool {
	ctx, cancel := context.WithTimeout(p.ctx, refreshTimeout)
	defer cancel()
	find := func() *raft.Move {
		s := p.memberState()
		if s == nil {
			return nil
		}
		return lists.Find(s.Moves, func(m *raft.Move) bool { return m.Name() == move })
	}
	m := find()
	if m == nil && p.Refresh(ctx) == nil { // the source may have heard of the decision first
		m = find()
	}
	return m != nil && m.Called != ""
}

// RefuseMove ends the operation of a move for which this node has no room. The
// source would only notice a closed connection, and try again.
func (p *Plane) RefuseMove(move, why, remedy string) {
	s := p.memberState()
	if s == nil {
		return
	}
	me, _ := s.Node(p.id())
	why = "node " + me.Addr() + " is full. " + why + ". " + remedy + ", or give the slots to another node"
	if err := p.order(&raft.Command{GiveUp: &raft.GiveUp{Move: move, Why: why, Final: true}}); err != nil {
		p.config.Log.Warn("cannot refuse a slot move", "name", move, "error", err)
	}
}
