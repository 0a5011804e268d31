package gossip

import "slotbench/internal/redis/slot"

// Link is the number of a connection to another node. The Machine assigns these
// numbers.
type Link uint64

// Local is the state of the node's own server. Callers pass the current state
// to every step of the Machine.
type Local struct {
	NowMillis int64 // Unix time
	Offset    int64 // replication offset: end of the data that a primary has written or a replica has applied
	Linked    bool  // for a replica: the link to the primary is up
	AgeMillis int64 // for a replica: time since its primary last sent something
	HasKeys   func(slot.Slot) bool
	// Unwritable reports whether the node cannot write its data files. It may be nil.
	Unwritable func() bool
	// Granting reports that the node has granted slots to another node, and does not
	// know yet whether that node has taken them. It matters only while writes are paused.
	Granting bool
}

// Effects holds the work that the caller must do after a step, in the order of
// the fields.
type Effects struct {
	// Save means that Machine.File must be on disk before any of the work below
	// is done.
	Save bool
	// Handover means that the file records a grant of slots, or their takeover. It must
	// survive every failure that the node's keys survive.
	Handover bool
	// Changed means that Machine.Map returns a new map.
	Changed bool
	// Lost holds slots that another node has taken over. Delete their keys.
	Lost []slot.Slot
	// Follow is the node's new role in replication. Nil means no change.
	Follow *Follow
	// PauseMillis is how long the server must hold back clients' writes. A negative
	// value ends a pause, and 0 changes nothing. Begin the pause before the next
	// step. The Machine assumes that no client writes after that step's
	// Local.Offset: see Machine.Advance.
	PauseMillis int64
	Close       []Link // links to close; do not call Machine.Unlinked for them
	Dial        []Dial
	Send        []Send
	Delivered   []Delivery
	Notes       []string // log messages
}

// Follow is the node's role in replication: a replica of the primary at this
// address, or a primary.
type Follow struct {
	Host string // "": the node is a primary
	Port int
	ID   string // the primary's id; the node copies no other node at that address
}

// Dial is a link to open. Call Machine.Linked afterwards, or Machine.Unlinked
// if the connection fails.
type Dial struct {
	Link Link
	Host string
	Port int // port of the bus
}

// Send is a message to send on an open link.
type Send struct {
	Link    Link
	Message *Message
}

// Delivery is a published message that has arrived from another node, for this
// node's subscribers.
type Delivery struct {
	Channel, Payload []byte
	Shard            bool
}
