package gossip

import "slotbench/internal/redis/slot"

// Type is the type of a message. The numbers are the same as on Redis's cluster
// bus.
type Type uint16

// The types of messages.
const (
	Ping         Type = iota // requests a Pong; carries gossip about other nodes
	Pong                     // answers a Ping; nodes also send it without a Ping, to announce a change
	Meet                     // a Ping that also asks the receiver to join the cluster
	Fail                     // the node Message.Failed has failed, as a majority agrees
	Publish                  // a message for the subscribers of all nodes
	AuthRequest              // a replica requests a vote
	AuthAck                  // grants the vote
	Update                   // corrects an outdated claim: another node claims the slots under a higher epoch
	PauseStart               // a replica asks its primary to hold back writes for a manual failover
	Module                   // never sent, and ignored
	PublishShard             // a message for the subscribers of a shard
)

// Flags holds a node's role and state. The bits are the same as on Redis's
// cluster bus.
type Flags uint16

// The flags of a node.
const (
	Primary   Flags = 1 << iota // with or without slots
	Replica                     // it replicates from a primary
	Suspected                   // this node cannot reach it (PFAIL)
	Failed                      // a majority cannot reach it (FAIL)
	Myself
	Handshake  // its id is not known yet
	NoAddress  // its address is not known
	MeetFirst  // a Meet must be sent to it
	MigratesTo // it accepts replicas from other primaries
	NoFailover // as a replica, it never begins an election
)

// Slots is a set of slots, with one bit for each slot, as on Redis's cluster
// bus.
type Slots [slot.DefaultCount / 8]byte

// Has reports whether s is in the set.
func (b *Slots) Has(s slot.Slot) bool { return b[s>>3]&(1<<(s&7)) != 0 }

// Add puts s into the set.
func (b *Slots) Add(s slot.Slot) { b[s>>3] |= 1 << (s & 7) }

// Remove takes s out of the set.
func (b *Slots) Remove(s slot.Slot) { b[s>>3] &^= 1 << (s & 7) }

// without returns the slots of this set that are not in other.
func (b *Slots) without(other *Slots) *Slots {
	rest := *b
	for i := range rest {
		rest[i] &^= other[i]
	}
	return &rest
}

// Message is a message from one node to another. It does not change after it is
// sent, since one message may go to many nodes.
type Message struct {
	Type Type

	// These fields are in every message, and describe its sender.
	Sender       string // its id: 40 hex digits
	Flags        Flags
	Of           string // id of the primary that it replicates from; "": it is a primary
	Host         string // its announced address; "": use the address of the connection
	Port         int    // port for clients
	TLSPort      int    // alternate port: the TLS port, or the plain port if Port uses TLS; 0: none
	BusPort      int
	CurrentEpoch uint64
	ConfigEpoch  uint64 // epoch of its claim; for a replica, of its primary's claim
	Offset       int64  // replication offset: end of the data that a primary has written or a replica has applied
	Slots        *Slots // slots that it claims; for a replica, its primary's slots; nil: none
	Down         bool   // the cluster does not serve clients, in the sender's view
	Paused       bool   // the sender is a primary that holds back writes for a manual failover
	Forced       bool   // requests a vote although the primary has not failed
	Extends      bool   // the sender understands extensions: Hostname, Nodename, ShardID and Forgotten

	// These fields are used in Ping, Pong and Meet.
	Gossip    []Rumour
	Hostname  string
	Nodename  string // human-readable name
	ShardID   string // shared by a primary and its replicas; "": not sent
	Forgotten []Forgotten

	Failed  string // used in Fail: id of the failed node
	Claim   *Claim // used in Update: the newer claim
	Channel []byte // Channel and Payload are used in Publish and PublishShard
	Payload []byte
}

// Rumour is an entry of a message's gossip: the sender's news of a third node.
type Rumour struct {
	ID           string
	Host         string
	Port         int
	TLSPort      int
	BusPort      int
	Flags        Flags
	PingSentUnix int64 // time of the sender's unanswered ping, in seconds; 0: none
	PongUnix     int64
}

// Claim states that a node owns slots.
type Claim struct {
	ID    string // id of the owner
	Epoch uint64
	Slots *Slots
}

// Forgotten names a node that an operator has removed. No node may add it again
// for the given number of seconds.
type Forgotten struct {
	ID      string
	Seconds int64
}
