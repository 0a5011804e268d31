package targets

import (
	"slotbench/internal/base/known"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/slot"
)

// The types that describe the slots of a cluster.
type (
	// Slot is the number of a hash slot.
	Slot = slot.Slot
	// SlotCount is the number of slots into which a cluster divides its keys.
	SlotCount = slot.Count
	// SlotRange holds the slots from First to Last, including both.
	SlotRange = slot.Range
	// Node is a server's ID, Host and Port.
	Node = slot.Node
	// Topology holds the Nodes of a cluster, and the owner of each slot as an index
	// into them. [NewTopology] and [EvenTopology] make one. Owner(slot) and
	// Owned(node) read it; SetOwner(slot, node) and SetRange(range, node) change it.
	// For all methods, run
	//
	//	go doc slotbench/internal/redis/slot.Topology
	Topology = slot.Topology
)

const (
	// DefaultSlots is the number of slots in Redis Cluster.
	DefaultSlots = slot.DefaultCount
	// NoOwner is the owner of a slot that no node serves.
	NoOwner = slot.NoOwner
)

type (
	// Keyspace is what one server holds. In the zero Keyspace, everything is unknown.
	Keyspace = keyspace.Keyspace
	// Known is a value that may be unknown. Its method Get returns the reason then.
	Known[T any] = known.Value[T]
)

// The types with which a driver connects. A target in another module leaves
// Access.Roster nil.
type (
	// Connection holds the options for opening a connection: user, password, TLS and
	// database.
	Connection = endpoint.Connection
	// Roster holds the node that is expected at each address of a cluster.
	Roster = nodeidentity.Roster
	// ExpectedNode is the node that a new connection must prove to have reached.
	ExpectedNode = nodeidentity.Expected
)

// The types with which a load is sent. The requests are those of package workloads.
type (
	// Driver sends loads to one target. Its method Run sends the [Load] of one phase,
	// and returns a [Tally].
	Driver = request.Driver
	// Load describes one phase to a driver: its Streams, its limits and its [Sink].
	Load = request.Load
	// End is the end of a [Load] that is decided while it runs. Load.Length allows for it.
	End = request.End
	// Stream holds the Source of a stream's requests, and their Schedule. A nil
	// Schedule means a closed loop.
	Stream = request.Stream
	// Churn describes how the clients of a load open and close their connections.
	Churn = request.Churn
	// Sink records finished requests, as results.Recorder does.
	Sink = request.Sink
	// Tally holds a driver's statistics for a phase. Origin (its start), End (when the
	// last request was due) and DrainEnd (when the last reply came) are nanoseconds on
	// the clock of the requests. Sent is the number of requests written. For all
	// fields, run
	//
	//	go doc slotbench/internal/load/request.Tally
	Tally = request.Tally
	// Connects counts the connections that a phase has opened, by the time that each took.
	Connects = request.Connects
)
