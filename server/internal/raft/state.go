// A State holds what the nodes of a raft cluster agree on: the nodes, the owner
// of each slot, and the moves that have not ended.
//
// A State never changes. Apply is a pure function that returns the next State,
// so nodes that apply the same commands in the same order have the same State.

package raft

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// The limits of a State. Beyond MaxNodes, new nodes are refused. Beyond the
// other limits, the oldest elements are forgotten.
const (
	// MaxNodes is the largest number of members.
	MaxNodes = 1024
	// MaxOperations is the number of ended operations that are remembered.
	MaxOperations = 100
	// maxRemoved is the number of removed nodes that are remembered.
	maxRemoved = 1000
	// maxAnswers is the number of commands whose answers are remembered.
	maxAnswers = 1024
)

// State is one state of a cluster. Do not change it.
type State struct {
	ID         string      `json:"id"`             // 40 hex digits, chosen when the cluster began
	Name       string      `json:"name,omitempty"` // chosen by an operator
	Pace       Pace        `json:"pace"`
	Decisions  uint64      `json:"decisions"` // number of applied commands; clients see it as the cluster's epoch
	Nodes      []Node      `json:"nodes"`     // in the order in which they joined
	Owners     Owners      `json:"owners"`
	Open       []Open      `json:"open,omitempty"`  // slots that clients move key by key
	Moves      []Move      `json:"moves,omitempty"` // in the order in which they begin
	NextMove   uint64      `json:"nextMove"`
	Operations []Operation `json:"operations,omitempty"` // oldest first
	Removed    []string    `json:"removed,omitempty"`    // ids of removed nodes, which must not come back; oldest first
	Answers    []Answer    `json:"answers,omitempty"`    // answers to the latest commands; oldest first
}

// Node is a member of the cluster.
type Node struct {
	ID       string `json:"id"`             // 40 hex digits
	Host     string `json:"host,omitempty"` // "": not known yet, since no other node has connected
	Port     int    `json:"port"`
	BusPort  int    `json:"busPort"`
	TLSPort  int    `json:"tlsPort,omitempty"`
	Hostname string `json:"hostname,omitempty"`
	Nodename string `json:"nodename,omitempty"`
	Of       string `json:"of,omitempty"` // id of this node's primary; "": the node is a primary
	Epoch    uint64 `json:"epoch"`        // the decision that last gave the node slots
	Failed   bool   `json:"failed,omitempty"`
	// HandingTo is the replica that is about to replace this primary at an
	// operator's request. Until then, the primary holds back writes.
	HandingTo string `json:"handingTo,omitempty"`
	HandingAt uint64 `json:"handingAt,omitempty"` // the decision that began this handover
}

// Pace holds the node timeout. A lease lasts for a fraction of it.
type Pace struct {
	TimeoutMillis int64 `json:"timeout"`
	// FormerMillis is the longest timeout that may still determine a running
	// lease.
	FormerMillis int64 `json:"former"`
}

// Addr returns the address for clients as host:port.
func (n Node) Addr() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

// Bus returns the address of the cluster bus as host:port, or "" if the host is
// not known.
func (n Node) Bus() string {
	if n.Host == "" {
		return ""
	}
	return net.JoinHostPort(n.Host, strconv.Itoa(n.BusPort))
}

// Readdressed returns a copy of n that has the addresses and names of the
// argument. If the argument has no host, the old host stays.
func (n Node) Readdressed(now Node) Node {
	now.Of, now.Epoch, now.Failed, now.HandingTo, now.HandingAt = n.Of, n.Epoch, n.Failed, n.HandingTo, n.HandingAt
	now.Host = cmp.Or(now.Host, n.Host)
	return now
}

// Open is a slot that clients move key by key, with SETSLOT and MIGRATE.
type Open struct {
	Slot      slot.Slot `json:"slot"`
	Source    string    `json:"source"` // node id
	Target    string    `json:"target"`
	Migrating bool      `json:"migrating,omitempty"` // for a missing key, the source redirects the client to the target
	Importing bool      `json:"importing,omitempty"` // the target serves clients that the source has redirected
}

// NewState returns the state of a new cluster, whose only node owns all slots.
func NewState(id string, slots slot.Count, timeoutMillis int64, only Node) *State {
	return &State{ID: id, Pace: Pace{timeoutMillis, timeoutMillis}, Nodes: []Node{only}, Owners: make(Owners, slots)}
}

// Count returns the number of slots.
func (s *State) Count() slot.Count { return slot.Count(len(s.Owners)) }

// Index returns the index in Nodes of the node with that id, or -1.
func (s *State) Index(id string) int {
	return slices.IndexFunc(s.Nodes, func(n Node) bool { return n.ID == id })
}

// Node returns the node with that id.
func (s *State) Node(id string) (n Node, found bool) {
	if at := s.Index(id); at >= 0 {
		return s.Nodes[at], true
	}
	return Node{}, false
}

// SlotsOf returns the slots that a node owns, as ranges in ascending order.
func (s *State) SlotsOf(id string) []slot.Range {
	at := s.Index(id)
	if at < 0 {
		return nil
	}
	return s.Owners.of(int16(at))
}

// Opened reports whether clients move a slot key by key.
func (s *State) Opened(at slot.Slot) bool {
	return slices.ContainsFunc(s.Open, func(o Open) bool { return o.Slot == at })
}

// Operation returns the operation with that id.
func (s *State) Operation(id uint64) (o Operation, found bool) {
	if o := s.operation(id); o != nil {
		return *o, true
	}
	return Operation{}, false
}

// operation returns the operation with that id, or nil.
func (s *State) operation(id uint64) *Operation {
	return lists.Find(s.Operations, func(o *Operation) bool { return o.ID == id })
}

// WasRemoved reports whether the node with that id has left the cluster.
func (s *State) WasRemoved(id string) bool { return slices.Contains(s.Removed, id) }

// Replicas returns the indices in Nodes of a primary's replicas.
func (s *State) Replicas(id string) (indices []int) {
	for i, n := range s.Nodes {
		if n.Of == id {
			indices = append(indices, i)
		}
	}
	return indices
}

// clone returns a copy of the state. The copy may be changed, except for the
// ranges in its moves.
func (s *State) clone() *State {
	next := *s
	next.Nodes, next.Owners, next.Open = slices.Clone(s.Nodes), slices.Clone(s.Owners), slices.Clone(s.Open)
	next.Moves, next.Operations = slices.Clone(s.Moves), slices.Clone(s.Operations)
	next.Removed, next.Answers = slices.Clone(s.Removed), slices.Clone(s.Answers)
	return &next
}

// latest appends an element to a list, and returns the last `most` elements.
func latest[T any](list []T, next T, most int) []T {
	if len(list) >= most {
		list = append(list[:0], list[len(list)-most+1:]...)
	}
	return append(list, next)
}
