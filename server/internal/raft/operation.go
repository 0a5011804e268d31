package raft

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Operation is a long-running admin request. It can also record that slots lost
// their keys, which operators need to know.
type Operation struct {
	ID          uint64         `json:"id"`
	Kind        OperationKind  `json:"kind"`
	Node        string         `json:"node,omitempty"` // the node that leaves, or whose slots were lost
	Slots       int            `json:"slots"`          // number of slots that have to move
	Moved       int            `json:"moved"`          // number of slots that have moved
	State       OperationState `json:"state"`
	Error       string         `json:"error,omitempty"` // why the operation failed, or why its last attempt failed
	BeganMillis int64          `json:"began"`           // Unix time
	EndedMillis int64          `json:"ended,omitempty"` // 0: it is still running
}

// OperationKind is the purpose of an operation.
type OperationKind string

// The kinds of operation.
const (
	Allocating  OperationKind = "allocate" // slots move to nodes that an operator has chosen
	Removing    OperationKind = "remove"   // a node leaves after its slots have moved
	Reassigning OperationKind = "reassign" // slots of a dead node without replicas went to other nodes, without their keys
)

// OperationState says whether an operation has ended.
type OperationState string

// The states of an operation.
const (
	Running OperationState = "running"
	Done    OperationState = "done"
	Failed  OperationState = "failed"
)

// Move is a group of slots that an operation moves together from one node to
// another. The source copies the keys, one Move after the other.
type Move struct {
	ID        uint64       `json:"id"`
	Operation uint64       `json:"operation"`
	Ranges    []slot.Range `json:"ranges"`
	Source    string       `json:"source"` // node id
	Target    string       `json:"target"`
	Try       int          `json:"try"`    // number of attempts that have ended without success
	Failed    int          `json:"failed"` // number of attempts that ended with GiveUp
	// Called is the name that an operator has given to the move, or "".
	Called string `json:"called,omitempty"`
}

const (
	// moveSlots is the largest number of slots that move together. Writes to
	// all of them pause while the target becomes their owner.
	moveSlots = 512
	// maxTries is the number of failed attempts after which an operation fails.
	maxTries = 10
)

// Name returns the name of the current attempt. Each attempt has its own name,
// so the target of an earlier attempt cannot take the slots any more.
func (m *Move) Name() string {
	if m.Called != "" && m.Try == 0 {
		return m.Called
	}
	return fmt.Sprintf("%032x%08x", m.ID, m.Try)
}

// Slots returns the number of slots that move.
func (m *Move) Slots() int { return lists.SumOf(m.Ranges, slot.Range.Len) }

// begin adds an operation with its moves, and returns its id. Without moves,
// the operation is done at once.
func (s *State) begin(o Operation, moves []Move, atMillis int64) uint64 {
	o.ID, o.BeganMillis, o.State = s.Decisions, atMillis, Running
	for i := range moves {
		moves[i].Operation, moves[i].ID = o.ID, s.NextMove
		s.NextMove++
		o.Slots += moves[i].Slots()
	}
	s.Moves = append(s.Moves, moves...)
	s.Operations = append(s.Operations, o)
	if len(moves) == 0 {
		s.settle(o.ID, atMillis)
	}
	return o.ID
}

// hasMoves reports whether an operation has moves left.
func (s *State) hasMoves(operation uint64) bool {
	return slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Operation == operation })
}

// settle ends an operation that has no moves left. The exception is the removal
// of a node, which ends only with Drop.
func (s *State) settle(id uint64, atMillis int64) {
	o := s.operation(id)
	if s.hasMoves(id) || o == nil || o.State != Running || o.Kind == Removing {
		return
	}
	o.State, o.Error, o.EndedMillis = Done, "", atMillis
	s.forgetOperations()
}

// fail ends an operation without success. Slots that have moved stay with their
// new owners.
func (s *State) fail(id uint64, why string, atMillis int64) {
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool { return m.Operation == id })
	if o := s.operation(id); o != nil {
		o.State, o.Error, o.EndedMillis = Failed, why, atMillis
	}
	s.forgetOperations()
}

// Lost returns the number of slots whose keys were lost with failed nodes. It
// counts only the operations that the state still contains.
func (s *State) Lost() (slots int) {
	for _, o := range s.Operations {
		if o.Kind == Reassigning {
			slots += o.Slots
		}
	}
	return slots
}

// forgetOperations removes the oldest ended operations beyond MaxOperations.
func (s *State) forgetOperations() {
	ended := 0
	for _, o := range s.Operations {
		if o.State != Running {
			ended++
		}
	}
	s.Operations = slices.DeleteFunc(s.Operations, func(o Operation) bool {
		if o.State == Running || ended <= MaxOperations {
			return false
		}
		ended--
		return true
	})
}

// MayLeave reports whether a node is being removed and has no slots left.
func (s *State) MayLeave(id string) bool {
	o := s.removal(id)
	return o != nil && !s.hasMoves(o.ID)
}

// removal returns the operation that removes a node, or nil.
func (s *State) removal(node string) *Operation {
	return lists.Find(s.Operations, func(o *Operation) bool { return o.State == Running && o.Kind == Removing && o.Node == node })
}

// leaving reports whether an operation removes the node with that id.
func (s *State) leaving(id string) bool { return s.removal(id) != nil }

// moving returns, for each slot, the index in Moves of the move that contains
// it, or -1.
func (s *State) moving() []int {
	moving := slices.Repeat([]int{-1}, len(s.Owners))
	for i := range s.Moves {
		for at := range slot.In(s.Moves[i].Ranges) {
			moving[at] = i
		}
	}
	return moving
}
