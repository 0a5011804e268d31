package raft

import (
	"slices"

	"slotbench/internal/redis/slot"
)

// With more slots than clients know, CLUSTER SLOTS shows only the owners of the
// first slot.DefaultCount. A node that has only later slots is hidden: clients
// reach it by redirections, but their SCAN, KEYS and FLUSHALL miss its keys.

// Hidden returns the ids of the nodes that will be hidden when all moves have
// ended.
func (s *State) Hidden() (ids []string) {
	if s.Count() <= slot.DefaultCount {
		return nil
	}
	owners := slices.Clone(s.Owners)
	for _, m := range s.Moves {
		target := int16(s.Index(m.Target))
		for x := range slot.In(m.Ranges) {
			owners[x] = target
		}
	}
	all := owners.Count(len(s.Nodes))
	shown := owners[:slot.DefaultCount].Count(len(s.Nodes))
	for i, n := range s.Nodes {
		if all[i] > 0 && shown[i] == 0 {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// CheckHiding returns a Refusal if an allocation or a removal would hide a node.
// Call it before proposing the command. It is no part of Apply, since a stored
// log must lead to the same state as when it was written.
func (s *State) CheckHiding(c Command) error {
	if s.Count() <= slot.DefaultCount || c.Allocate == nil && c.Remove == nil {
		return nil
	}
	next := s.clone()
	next.Decisions++
	c.Since = s.Decisions
	if _, refusal := next.carryOut(&c); refusal != nil {
		return nil // the cluster decides that, on its latest state
	}
	before := s.Hidden()
	for _, id := range next.Hidden() {
		if slices.Contains(before, id) {
			continue
		}
		n, _ := s.Node(id)
		advice := "give each node slot s together with slot s+16384"
		if c.Remove != nil {
			advice = "first allocate the slots of the node that leaves, and " + advice
		}
		return refuse(Conflict, "node %s (%s) would have only slots above 16383, so CLUSTER SLOTS would not name it, "+
			"and a client's SCAN would miss its keys: %s", n.Addr(), id, advice)
	}
	return nil
}
