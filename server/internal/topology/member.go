package topology

import "slotbench/internal/redis/slot"

// Member holds all information that this node has about a node of its cluster.
// Only a control plane whose nodes exchange messages provides it.
type Member struct {
	Node
	TLSPort  int    // secondary port: the TLS port, or the plaintext port if Port uses TLS; 0: none
	Nodename string // name that an operator has chosen
	ShardID  string // id of the shard, which is the same for a primary and its replicas; "": unknown

	// Roles and states of the node. All three roles may be false, for example
	// during a handshake.
	Myself, Primary, Replica                                 bool
	Suspected, Failed, Handshake, AddressUnknown, NoFailover bool

	PingSentMillis    int64 // Unix time of the unanswered ping; 0: none
	PongMillis        int64 // Unix time of the last pong; 0: there was none
	Linked            bool  // this node is connected to the member
	LinkSinceMillis   int64 // timestamp at which this node opened the connection to the member; 0: there is none
	InLinkSinceMillis int64 // timestamp at which the member opened its connection to this node; 0: there is none

	Reports int   // number of primaries that have reported the member as unreachable
	Offset  int64 // replication offset
	Slots   []slot.Range
}

// Traffic counts the messages of one type that a node has sent and
// received.
type Traffic struct {
	Type           string // name of the type in CLUSTER INFO
	Sent, Received int64
}

// Detail is a field of CLUSTER INFO that only some control planes have.
type Detail struct{ Name, Value string }
