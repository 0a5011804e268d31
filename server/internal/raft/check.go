package raft

import (
	"fmt"

	"slotbench/internal/redis/slot"
)

// check returns an error if the state contradicts itself.
func (s *State) check() error {
	if err := s.Count().Validate(); err != nil {
		return err
	}
	ids := map[string]*Node{}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if ids[n.ID] != nil {
			return fmt.Errorf("node %s is listed twice", n.ID)
		}
		ids[n.ID] = n
	}
	if len(ids) == 0 || len(ids) > MaxNodes {
		return fmt.Errorf("invalid number of nodes: %d", len(ids))
	}
	for x, owner := range s.Owners {
		if owner < slot.NoOwner || int(owner) >= len(s.Nodes) {
			return fmt.Errorf("slot %d has the invalid owner %d; there are %d nodes", x, owner, len(s.Nodes))
		}
		if owner != slot.NoOwner && s.Nodes[owner].Of != "" {
			return fmt.Errorf("slot %d belongs to the replica %s", x, s.Nodes[owner].ID)
		}
	}
	for id, n := range ids {
		if of := ids[n.Of]; n.Of != "" && (of == nil || of.Of != "") {
			return fmt.Errorf("node %s is a replica of %s, which is not a primary", id, n.Of)
		}
		if to := ids[n.HandingTo]; n.HandingTo != "" && (to == nil || to.Of != id) {
			return fmt.Errorf("node %s hands over to %s, which is not its replica", id, n.HandingTo)
		}
	}
	return s.checkMoves(ids)
}

// checkMoves returns an error if the moves, operations and open slots
// contradict each other.
func (s *State) checkMoves(ids map[string]*Node) error {
	left := map[uint64]int{} // number of slots that still have to move, by operation
	moving := make([]bool, len(s.Owners))
	for i := range s.Moves {
		m := &s.Moves[i]
		if m.ID >= s.NextMove || ids[m.Target] == nil || ids[m.Target].Of != "" || m.Source == m.Target {
			return fmt.Errorf("invalid move %d from %s to %s", m.ID, m.Source, m.Target)
		}
		for x := range slot.In(m.Ranges) {
			if refusal := s.valid(slot.Range{First: x, Last: x}); refusal != nil {
				return refusal
			}
			owner := s.Owners[x]
			if moving[x] || owner == slot.NoOwner || s.Nodes[owner].ID != m.Source {
				return fmt.Errorf("slot %d is in two moves, or its move's source does not own it", x)
			}
			moving[x] = true
			left[m.Operation]++
		}
	}
	for _, o := range s.Operations {
		if o.State == Running && (left[o.ID] == 0 && o.Kind != Removing || o.Moved+left[o.ID] != o.Slots) || o.State != Running && left[o.ID] > 0 {
			return fmt.Errorf("operation %d is inconsistent: state %s, %d of %d slots moved, %d still to move", o.ID, o.State, o.Moved, o.Slots, left[o.ID])
		}
		delete(left, o.ID)
	}
	if len(left) > 0 {
		return fmt.Errorf("moves refer to %d unknown operations", len(left))
	}
	for _, o := range s.Open {
		if ids[o.Source] == nil || ids[o.Target] == nil || !o.Migrating && !o.Importing || moving[o.Slot] {
			return fmt.Errorf("invalid open slot %d from %s to %s", o.Slot, o.Source, o.Target)
		}
	}
	return nil
}
