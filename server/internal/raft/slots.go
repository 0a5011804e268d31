package raft

import (
	"slices"

	"slotbench/internal/redis/slot"
)

// valid returns a refusal if a range goes beyond the last slot, or nil.
func (s *State) valid(r slot.Range) *Refusal {
	if r.First > r.Last || int(r.Last) >= len(s.Owners) {
		return refuse(Invalid, "slots %d to %d: want a first and a last slot within 0 to %d", r.First, r.Last, len(s.Owners)-1)
	}
	return nil
}

// targets returns the node that each slot is to move to, or slot.NoOwner.
func (s *State) targets(wanted []Allocation) (to Owners, refusal *Refusal) {
	to = slices.Repeat(Owners{slot.NoOwner}, len(s.Owners))
	if len(wanted) == 0 {
		return nil, refuse(Invalid, "no slots are named")
	}
	for _, w := range wanted {
		at, refusal := s.primary(w.Node)
		if refusal == nil {
			refusal = s.valid(w.Slots)
		}
		switch {
		case refusal != nil:
			return nil, refusal
		case s.Nodes[at].Failed:
			return nil, refuse(Unavailable, "node %s does not answer", w.Node)
		case s.leaving(w.Node):
			return nil, refuse(Conflict, "node %s is about to leave the cluster", w.Node)
		}
		for x := range slot.In([]slot.Range{w.Slots}) {
			if to[x] != slot.NoOwner && int(to[x]) != at {
				return nil, refuse(Invalid, "slot %d is allocated to two nodes", x)
			}
			to[x] = int16(at)
		}
	}
	return to, nil
}

// allocate begins to move slots to the wanted nodes.
func (s *State) allocate(a Allocate, atMillis int64) (operation uint64, refusal *Refusal) {
	to, refusal := s.targets(a.Wanted)
	if refusal != nil {
		return 0, refusal
	}
	moving, repeated := s.moving(), s.operationOf(a.Called)
	running := uint64(0) // a running operation that already moves some of the slots there
	for x, node := range to {
		if node == slot.NoOwner {
			continue
		}
		if m := moving[x]; m >= 0 {
			if s.Moves[m].Target != s.Nodes[node].ID {
				return 0, refuse(Conflict, "slot %d is on its way to node %s by operation %d", x, s.Moves[m].Target, s.Moves[m].Operation)
			}
			running = s.Moves[m].Operation
			to[x] = slot.NoOwner
			continue
		}
		switch owner := s.Owners[x]; {
		case owner == node:
			to[x] = slot.NoOwner
		case owner == slot.NoOwner:
			s.Owners[x], s.Nodes[node].Epoch = node, s.Decisions
			to[x] = slot.NoOwner
		case s.Nodes[owner].Failed:
			return 0, refuse(Unavailable, "node %s, which has slot %d, does not answer", s.Nodes[owner].ID, x)
		case s.Opened(slot.Slot(x)):
			return 0, refuse(Conflict, "slot %d is being moved key by key: CLUSTER SETSLOT %d STABLE ends that", x, x)
		}
	}
	most := moveSlots
	if a.Called != "" { // a client tracks all these slots as a single move, by name
		most = len(s.Owners)
	}
	moves := s.plan(to, most)
	if len(moves) == 0 && running != 0 {
		return running, nil
	}
	if len(moves) == 0 && repeated != 0 {
		return repeated, nil
	}
	if len(moves) == 1 {
		moves[0].Called = a.Called
	}
	return s.begin(Operation{Kind: Allocating}, moves, atMillis), nil
}

// operationOf returns the operation with a move of that name, or 0.
func (s *State) operationOf(called string) uint64 {
	for _, m := range s.Moves {
		if called != "" && m.Called == called {
			return m.Operation
		}
	}
	return 0
}

// plan returns the moves that bring slots to new owners. Each move has at most
// maxSlots slots.
func (s *State) plan(to Owners, maxSlots int) (moves []Move) {
	filling := map[[2]int16]int{} // by source and target: the index of the last move, which may have room
	sizes := []int{}
	for x, node := range to {
		if node == slot.NoOwner {
			continue
		}
		pair := [2]int16{s.Owners[x], node}
		at, found := filling[pair]
		if !found || sizes[at] == maxSlots {
			at = len(moves)
			filling[pair], sizes = at, append(sizes, 0)
			moves = append(moves, Move{Source: s.Nodes[pair[0]].ID, Target: s.Nodes[pair[1]].ID})
		}
		sizes[at]++
		moves[at].Ranges = extend(moves[at].Ranges, slot.Slot(x))
	}
	return moves
}

// attempt returns the index of the move whose current attempt has the given
// name, or -1.
func (s *State) attempt(name string) int {
	return slices.IndexFunc(s.Moves, func(m Move) bool { return m.Name() == name })
}

// take makes the target of a move the owner of its slots.
func (s *State) take(t Take, atMillis int64) (operation uint64, refusal *Refusal) {
	at := s.attempt(t.Move)
	if at < 0 || s.Moves[at].Target != t.Node {
		return 0, refuse(Conflict, "the migration was given up")
	}
	m := s.Moves[at]
	node := int16(s.Index(t.Node))
	for x := range slot.In(m.Ranges) {
		s.Owners[x] = node
	}
	s.Nodes[node].Epoch = s.Decisions
	s.Moves = slices.Delete(s.Moves, at, at+1)
	if o := s.operation(m.Operation); o != nil {
		o.Moved += m.Slots()
	}
	s.settle(m.Operation, atMillis)
	return m.Operation, nil
}

// giveUp ends an attempt to move slots. After maxTries failed attempts, the
// operation fails.
func (s *State) giveUp(g GiveUp, atMillis int64) *Refusal {
	at := s.attempt(g.Move)
	if at < 0 {
		return nil // the attempt has ended already
	}
	m := &s.Moves[at]
	m.Try++
	m.Failed++
	if g.Final || m.Failed >= maxTries {
		s.fail(m.Operation, g.Why, atMillis)
		return nil
	}
	if o := s.operation(m.Operation); o != nil {
		o.Error = g.Why
	}
	return nil
}

// spread distributes the slots of one node among the other primaries, so that
// these then have equal numbers of slots. It returns nil if there are no other
// primaries.
func (s *State) spread(from int) (to Owners) {
	var others []int
	counts := s.Owners.Count(len(s.Nodes))
	sum := counts[from]
	for i, n := range s.Nodes {
		if i != from && n.Of == "" && !n.Failed && !s.leaving(n.ID) {
			others = append(others, i)
			sum += counts[i]
		}
	}
	if len(others) == 0 {
		return nil
	}
	lacks := func(i int) int { // how many more slots a node may get; together, the nodes have room for all slots to distribute
		share := sum / len(others)
		if i < sum%len(others) {
			share++
		}
		return max(0, share-counts[others[i]])
	}
	to = make(Owners, len(s.Owners))
	next, room := 0, lacks(0)
	for x, owner := range s.Owners {
		to[x] = slot.NoOwner
		if int(owner) != from {
			continue
		}
		for room == 0 {
			next++
			room = lacks(next)
		}
		to[x] = int16(others[next])
		room--
	}
	return to
}

// CanSpread reports whether other primaries can take the slots of a node.
func (s *State) CanSpread(id string) bool {
	return slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.ID != id && n.Of == "" && !n.Failed && !s.leaving(n.ID) })
}

// remove begins to remove a node.
func (s *State) remove(r Remove, atMillis int64) (operation uint64, refusal *Refusal) {
	if s.WasRemoved(r.Node) {
		return 0, nil
	}
	at, refusal := s.known(r.Node)
	if refusal != nil {
		return 0, refusal
	}
	if o := s.removal(r.Node); o != nil {
		return o.ID, nil
	}
	owned := s.Owners.Count(len(s.Nodes))[at]
	switch {
	case len(s.Nodes) == 1:
		return 0, refuse(Conflict, "node %s is the only one", r.Node)
	case owned > 0 && s.Nodes[at].Failed:
		return 0, refuse(Unavailable, "node %s does not answer and has %d slots: start it again, or send "+
			"CONFIG SET reassign-lost-slots yes to every node, which gives the slots to others without their keys", r.Node, owned)
	case slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Source == r.Node || m.Target == r.Node }):
		return 0, refuse(Conflict, "slots are on their way from or to node %s: wait until they have moved", r.Node)
	case slices.ContainsFunc(s.Open, func(o Open) bool { return int(s.Owners[o.Slot]) == at }):
		return 0, refuse(Conflict, "slots of node %s are being moved key by key", r.Node)
	}
	var moves []Move
	if owned > 0 {
		to := s.spread(at)
		if to == nil {
			return 0, refuse(Conflict, "there is no other primary for the %d slots of node %s", owned, r.Node)
		}
		moves = s.plan(to, moveSlots)
	}
	return s.begin(Operation{Kind: Removing, Node: r.Node}, moves, atMillis), nil
}

// reassign gives the slots of a failed primary to the other primaries. Their
// keys are lost.
func (s *State) reassign(r Reassign, atMillis int64) (operation uint64, refusal *Refusal) {
	at, refusal := s.known(r.Node)
	if refusal != nil {
		return 0, refusal
	}
	owned := s.Owners.Count(len(s.Nodes))[at]
	if !s.Nodes[at].Failed || owned == 0 {
		return 0, refuse(Conflict, "node %s has not failed, or has no slots", r.Node)
	}
	to := s.spread(at)
	if to == nil {
		return 0, refuse(Conflict, "there is no other primary for the %d slots of node %s", owned, r.Node)
	}
	for _, m := range slices.Clone(s.Moves) {
		if m.Source == r.Node {
			s.fail(m.Operation, "node "+r.Node+" has failed; its slots were reassigned and their keys are lost", atMillis)
		}
	}
	for x, node := range to {
		if node != slot.NoOwner {
			s.Owners[x], s.Nodes[node].Epoch = node, s.Decisions
		}
	}
	s.closeSlotsOf(r.Node)
	return s.begin(Operation{Kind: Reassigning, Node: r.Node, Slots: owned, Moved: owned}, nil, atMillis), nil
}

// own changes the owner of slots. It refuses slots that an operation moves.
func (s *State) own(o Own) *Refusal {
	node := slot.NoOwner
	if o.Node != "" {
		at, refusal := s.primary(o.Node)
		if refusal != nil {
			return refusal
		}
		if s.leaving(o.Node) {
			return refuse(Conflict, "node %s is about to leave the cluster", o.Node)
		}
		node = at
	}
	moving, seen := s.moving(), make([]bool, len(s.Owners))
	for _, r := range o.Ranges {
		if refusal := s.valid(r); refusal != nil {
			return refusal
		}
		for x := range slot.In([]slot.Range{r}) {
			owner := int(s.Owners[x])
			open := slices.IndexFunc(s.Open, func(o Open) bool { return o.Slot == x })
			switch {
			case seen[x]:
				return refuse(Invalid, "Slot %d specified multiple times", x)
			case o.Free && owner != slot.NoOwner:
				return refuse(Conflict, "Slot %d is already busy", x)
			case node == slot.NoOwner && owner == slot.NoOwner:
				return refuse(Conflict, "Slot %d is already unassigned", x)
			case moving[x] >= 0 && owner != node:
				return refuse(Conflict, "slot %d is on its way to node %s", x, s.Moves[moving[x]].Target)
			case owner == slot.NoOwner, owner == node, s.Nodes[owner].ID == o.By:
			case open < 0 || !s.Open[open].Migrating || s.Open[open].Target != o.Node:
				return refuse(Conflict, "slot %d is served by node %s: only that node can give it away, or the one to which it is migrating", x, s.Nodes[owner].ID)
			}
			seen[x] = true
			if open >= 0 {
				s.Open = slices.Delete(s.Open, open, open+1)
			}
			s.Owners[x] = int16(node)
			if node != slot.NoOwner && owner != node {
				s.Nodes[node].Epoch = s.Decisions
			}
		}
	}
	return nil
}

// shift changes one node's side of a slot that clients move key by key.
func (s *State) shift(h Shift) *Refusal {
	if refusal := s.valid(slot.Range{First: h.Slot, Last: h.Slot}); refusal != nil {
		return refusal
	}
	at, refusal := s.primary(h.Node)
	if refusal != nil {
		return refusal
	}
	open := slices.IndexFunc(s.Open, func(o Open) bool { return o.Slot == h.Slot })
	if h.Peer == "" {
		if open >= 0 {
			o := &s.Open[open]
			o.Migrating = o.Migrating && o.Source != h.Node
			o.Importing = o.Importing && o.Target != h.Node
			if !o.Migrating && !o.Importing {
				s.Open = slices.Delete(s.Open, open, open+1)
			}
		}
		return nil
	}
	if _, refusal := s.primary(h.Peer); refusal != nil {
		return refuse(Unknown, "I don't know about node %s", h.Peer)
	}
	mine := int(s.Owners[h.Slot]) == at
	switch {
	case h.Peer == h.Node:
		return refuse(Conflict, "slot %d cannot move from a node to itself", h.Slot)
	case h.Out && !mine:
		return refuse(Conflict, "I'm not the owner of hash slot %d", h.Slot)
	case !h.Out && mine:
		return refuse(Conflict, "I'm already the owner of hash slot %d", h.Slot)
	case s.moving()[h.Slot] >= 0:
		return refuse(Conflict, "slot %d is being moved as a whole", h.Slot)
	}
	o := Open{Slot: h.Slot, Source: h.Node, Target: h.Peer, Migrating: true}
	if !h.Out {
		o = Open{Slot: h.Slot, Source: h.Peer, Target: h.Node, Importing: true}
	}
	if open < 0 {
		s.Open = append(s.Open, o)
		return nil
	}
	if old := s.Open[open]; old.Source == o.Source && old.Target == o.Target {
		o.Migrating, o.Importing = o.Migrating || old.Migrating, o.Importing || old.Importing
	}
	s.Open[open] = o
	return nil
}

// reopening returns the commands that restore the marks which a promotion removes,
// with the new primary in place of the former one. They are refused if the
// promotion is. The promotion cannot keep the marks itself: all versions must
// derive the same state from a log.
func (s *State) reopening(p Promote) (commands []*Command) {
	for _, o := range s.Open {
		switch p.For {
		case o.Source:
			o.Source = p.Node
		case o.Target:
			o.Target = p.Node
		default:
			continue
		}
		if o.Importing {
			commands = append(commands, &Command{Shift: &Shift{Slot: o.Slot, Node: o.Target, Peer: o.Source}})
		}
		if o.Migrating {
			commands = append(commands, &Command{Shift: &Shift{Slot: o.Slot, Node: o.Source, Peer: o.Target, Out: true}})
		}
	}
	return commands
}
