package raft

import (
	"bytes"
	"encoding/json"
	"fmt"

	"slotbench/internal/redis/slot"
)

// Command is a change to a State that the cluster's nodes agree on. Exactly one
// of its pointer fields is set.
type Command struct {
	// ID is random. A command that is proposed twice is carried out once.
	ID uint64 `json:"id"`
	// Since is the value of State.Decisions when the command was first
	// proposed.
	Since    uint64 `json:"since"`
	AtMillis int64  `json:"at"` // Unix time of the proposal

	Join      *Node      `json:"join,omitempty"`
	Readdress *Node      `json:"readdress,omitempty"`
	Mark      *Mark      `json:"mark,omitempty"`
	Replicate *Replicate `json:"replicate,omitempty"`
	HandOver  *HandOver  `json:"handOver,omitempty"`
	Promote   *Promote   `json:"promote,omitempty"`
	Remove    *Remove    `json:"remove,omitempty"`
	Drop      *Drop      `json:"drop,omitempty"`
	Reassign  *Reassign  `json:"reassign,omitempty"`
	Rename    *Rename    `json:"rename,omitempty"`
	Pace      *Retime    `json:"pace,omitempty"`

	Allocate *Allocate `json:"allocate,omitempty"`
	Take     *Take     `json:"take,omitempty"`
	GiveUp   *GiveUp   `json:"giveUp,omitempty"`
	Own      *Own      `json:"own,omitempty"`
	Shift    *Shift    `json:"shift,omitempty"`
}

// The actions that a Command can contain.
type (
	// Mark notes that a node has failed, or that it is back.
	Mark struct {
		Node   string `json:"node"`
		Failed bool   `json:"failed"`
	}
	// Replicate turns a node without slots into a replica of a primary.
	Replicate struct {
		Node string `json:"node"`
		Of   string `json:"of"`
	}
	// HandOver makes a primary hold back writes until a replica has replaced
	// it. With Cancel, the primary accepts writes again.
	HandOver struct {
		To     string `json:"to"` // the replica
		Cancel bool   `json:"cancel,omitempty"`
	}
	// Promote makes a replica the primary. The former primary must have failed,
	// or must be handing over to this replica.
	Promote struct {
		Node string `json:"node"`
		For  string `json:"for"` // the primary that is replaced
	}
	// Remove removes a node, after its slots have moved to others.
	Remove struct {
		Node string `json:"node"`
	}
	// Drop completes the removal of a node whose slots have moved. The leader
	// proposes Drop only when the node is no longer a voter, because the
	// node's process may exit at once.
	Drop struct {
		Node string `json:"node"`
	}
	// Reassign gives the slots of a failed primary to the other primaries.
	// Their keys are lost.
	Reassign struct {
		Node string `json:"node"`
	}
	// Rename names the cluster.
	Rename struct {
		Name string `json:"name"`
	}

	// Retime changes the node timeout. Over means that all leases under a
	// longer timeout have ended.
	Retime struct {
		TimeoutMillis int64 `json:"timeout"`
		Over          bool  `json:"over,omitempty"`
	}

	// Allocate begins to move slots to the nodes that Wanted names.
	Allocate struct {
		Wanted []Allocation `json:"wanted"`
		Called string       `json:"called,omitempty"` // name for the move; ignored if there are several moves
	}
	// Take makes the target of a move the owner of its slots. The target
	// proposes it after the source has granted the slots.
	Take struct {
		Move string `json:"move"` // name of the attempt, from Move.Name
		Node string `json:"node"` // the target
	}
	// GiveUp ends an attempt to move slots. With Final, no other attempt
	// follows.
	GiveUp struct {
		Move  string `json:"move"` // name of the attempt, from Move.Name
		Why   string `json:"why"`
		Final bool   `json:"final,omitempty"`
	}
	// Own makes a node the owner of slots that are empty, or whose keys the
	// node already has.
	Own struct {
		Ranges []slot.Range `json:"ranges"`
		Node   string       `json:"node,omitempty"` // "": the slots become unowned
		By     string       `json:"by"`             // the node that proposes this
		Free   bool         `json:"free,omitempty"` // refuse slots that have an owner
	}
	// Shift changes one node's side of a slot that clients move key by key: the
	// node starts or stops sending or accepting keys.
	Shift struct {
		Slot slot.Slot `json:"slot"`
		Node string    `json:"node"`           // the node that changes
		Peer string    `json:"peer,omitempty"` // the other node; "": the side is closed
		Out  bool      `json:"out,omitempty"`  // Node sends the slot's keys; false: Node accepts them
	}
)

// Answer is the result of a command.
type Answer struct {
	Command   uint64   `json:"command"`
	Operation uint64   `json:"operation,omitempty"` // id of the operation that the command began or changed
	Refusal   *Refusal `json:"refusal,omitempty"`
}

// Err returns the refusal as an error, or nil.
func (a Answer) Err() error {
	if a.Refusal == nil {
		return nil
	}
	return a.Refusal
}

// Format is the version of the encoding of states and commands. It is the first
// byte of each. A node that reads a later version must stop, because its State
// would no longer equal the State of the other nodes.
const Format = 1

// FormatError reports an unknown version of the encoding.
type FormatError byte

// Error says that the node needs a newer program.
func (e FormatError) Error() string {
	return fmt.Sprintf("the cluster's state has format %d, and this program knows format %d: start it with a newer program", byte(e), Format)
}

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // the types can always be encoded
	}
	return append([]byte{Format}, text...)
}

func decode(data []byte, into any) error {
	if len(data) == 0 {
		return fmt.Errorf("nothing to decode")
	}
	if data[0] != Format {
		return FormatError(data[0])
	}
	decoder := json.NewDecoder(bytes.NewReader(data[1:]))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// Encode returns the state's encoding. Equal states have equal encodings.
func (s *State) Encode() []byte { return encode(s) }

// Decode parses an encoded state.
func Decode(data []byte) (*State, error) {
	s := new(State)
	err := decode(data, s)
	if err == nil {
		err = s.check()
	}
	if err != nil {
		return nil, fmt.Errorf("state of the cluster: %w", err)
	}
	return s, nil
}

// Encode returns the command's encoding.
func (c *Command) Encode() []byte { return encode(c) }

// DecodeCommand parses an encoded command.
func DecodeCommand(data []byte) (*Command, error) {
	c := new(Command)
	if err := decode(data, c); err != nil {
		return nil, fmt.Errorf("command for the cluster: %w", err)
	}
	return c, nil
}
