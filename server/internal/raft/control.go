package raft

import (
	"context"

	"slotbench/internal/redis/slot"
)

// Control is a node's access to the cluster's state. It works on every node,
// because nodes pass proposals on to the leader.
//
// The methods with a context wait until the cluster has decided. An error of
// type *Refusal means that nothing has changed. After any other error, such as
// a cancelled context, the proposal may still be carried out. Repeating a
// proposal that was carried out changes nothing.
type Control interface {
	// View returns the cluster as this node knows it. It neither locks nor
	// waits.
	View() View
	// Refresh waits until View includes all decisions that the cluster made
	// before the call. It fails if no majority of the nodes answers.
	Refresh(ctx context.Context) error
	// Probe asks a member whether it serves clients. It returns the reason why it
	// does not, or "".
	Probe(ctx context.Context, n Node) (why string)
	// AddNode adds the node that clients reach at host:port. That node must be
	// alone in its cluster and have no keys. It gets no slots yet.
	AddNode(ctx context.Context, addr string) error
	// RemoveNode begins to remove a node, and returns the id of the operation.
	// First, the node's slots and their keys move to the other primaries.
	// The id is 0 if the node has left before.
	RemoveNode(ctx context.Context, id string) (operation uint64, err error)
	// Allocate begins to move slots with their keys to the wanted nodes, and
	// returns the id of the operation, for State.Operation. If the nodes have
	// the slots already, the operation is done at once. If an operation already
	// moves the same slots to the same nodes, Allocate returns its id.
	Allocate(ctx context.Context, wanted []Allocation) (operation uint64, err error)
	// Create forms a cluster from this node and others, and names it. Each of the
	// others must be a member already, or be alone and have no keys. No slot
	// changes its owner.
	Create(ctx context.Context, c Creation) error
}

// View is a cluster as one node knows it. Do not change it.
type View struct {
	*State          // nil: the node is joining a cluster, and has no state yet
	Self     string // this node's id
	Leader   string // id of the leader; "": none is known
	Term     uint64 // number of the latest election
	Voters   []string
	Learners []string // members that have the state but do not vote
	Full     bool     // this node's disk is full, so it takes no part in decisions
	Exposed  bool     // this node lacks the password that others have, so it takes no orders
	Warnings []Warning
	// Why is the reason why this node serves no clients now, or "" if it serves
	// them.
	Why string
}

// Allocation assigns slots to a node.
type Allocation struct {
	Node  string     `json:"node"` // id
	Slots slot.Range `json:"slots"`
}

// Creation describes a new cluster.
type Creation struct {
	Name  string
	Nodes []string   // addresses for clients, host:port; may include this node
	Slots slot.Count // 0: this node's slot count
}

// Reason classifies a Refusal, so that callers can choose an HTTP status.
type Reason string

// The reasons.
const (
	Invalid     Reason = "invalid"     // the proposal makes no sense, such as a slot beyond the last
	Unknown     Reason = "unknown"     // there is no such node or operation
	Conflict    Reason = "conflict"    // the current state does not allow the proposal
	Unavailable Reason = "unavailable" // a node does not answer, or there is no majority: try again later
)

// Refusal is the reason why a proposal was not carried out.
type Refusal struct {
	Reason Reason `json:"reason"`
	Text   string `json:"text"`
}

// Error returns the text.
func (r *Refusal) Error() string { return r.Text }
