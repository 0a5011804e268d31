// The interfaces in this file are the optional abilities of a Cluster and of a Driver.
// Code that needs one asserts it by its name here, so that the author of a target can
// find them all.

package targets

import (
	"context"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// KeyspaceReader is a Cluster that can look for keys in other ways than INFO. Without
// it, NodeStats.Keys decides whether a node holds the keys of others.
type KeyspaceReader interface {
	// Keyspace finds out whether a node holds keys, how many, and in which databases.
	Keyspace(ctx context.Context, node int) keyspace.Keyspace
}

// DatabaseCounter is a Cluster whose nodes may have several databases. A rollback then
// finds the keys that an interrupted move has left in any of them.
type DatabaseCounter interface {
	// CountInOtherDatabases is like Cluster.CountKeys for the databases other than 0.
	CountInOtherDatabases(ctx context.Context, node int, slots []slot.Slot) ([]int64, error)
}

// StrayChecker is a Cluster that can find keys which no client can reach.
type StrayChecker interface {
	// CheckStrays returns an error if a node holds keys in slots that it neither owns
	// nor imports.
	CheckStrays(ctx context.Context) error
}

// SlotsLister is a Cluster that can list the keys of many slots at once. That
// takes no longer than listing the keys of one slot.
type SlotsLister interface {
	// KeysInSlots returns, for each slot, the names of up to limit keys that a
	// node holds in it, even if another node owns the slot.
	KeysInSlots(ctx context.Context, node int, slots []slot.Slot, limit int) ([][]string, error)
}

// SlotMeasurer is a Cluster that can measure slots. A run does that while it sends no load, so
// that a migration begins when it is due. Without it, the moved bytes are those of Moved.
type SlotMeasurer interface {
	// MeasureSlots returns the size of each slot at its owner.
	MeasureSlots(ctx context.Context, slots []slot.Slot) (map[slot.Slot]SlotSize, error)
}

// ReplicasLister is a Cluster that can list its replicas.
type ReplicasLister interface {
	// Replicas returns the replicas of all primaries.
	Replicas(ctx context.Context) ([]Replica, error)
}

// StandbyReporter is a Cluster whose replicas may answer reads or become primaries
// during a run. The run then includes their counters.
type StandbyReporter interface {
	// Standby returns the statistics of the replicas. It leaves out those that do not
	// answer, and returns an error that names them.
	Standby(ctx context.Context) ([]serverinfo.Stats, error)
}

// SwitchReporter is a Cluster whose primaries may be replaced from outside, by
// Sentinels, by a takeover, or by a change of a host name.
type SwitchReporter interface {
	// Switches returns the replacements that have been noticed so far.
	Switches() []Switch
}

// Identifier is a Cluster that can tell which standalone server answers for it.
type Identifier interface {
	// Identify asks the server. It returns errors.ErrUnsupported if a cluster or Sentinels
	// decide who serves. With any other error, the address is set.
	Identify(ctx context.Context) (Identity, error)
}

// Observer is a Cluster whose servers can replace each other. The report of an outage
// then shows when the others noticed it, and when they elected a successor.
type Observer interface {
	// Observe asks a few other servers about a node that may be down. The argument s
	// is one of the slots that the node owned.
	Observe(ctx context.Context, node int, s slot.Slot) (Sighting, error)
}

// TopologyViewer is a Cluster whose nodes may disagree about the owners of slots.
type TopologyViewer interface {
	// TopologyOf returns the owner of each slot, as one node reports it.
	TopologyOf(ctx context.Context, node int) (*slot.Topology, error)
}

// MoveChecker is a Cluster that can check before a run whether slots can move.
type MoveChecker interface {
	// CheckMoves returns an error that names the obstacle, for example an
	// unfinished move, a missing permission or a port that cannot be
	// reached. It changes nothing.
	CheckMoves(ctx context.Context, moves []Move) error
}

// Restorable is a Cluster whose servers can return to the roles that they had
// before. Its methods identify a server by its id, which stays the same when
// the server's role changes.
type Restorable interface {
	// Members asks every server of the cluster for its state, including
	// replicas. It leaves out servers that do not answer. It returns an
	// error if none does.
	Members(ctx context.Context) ([]Member, error)
	// Promote makes a replica take the place of its primary.
	Promote(ctx context.Context, id string) error
	// Follow makes the server with the first id a replica of the server with
	// the second. If the second id is "", the server becomes a primary without
	// slots.
	Follow(ctx context.Context, id, of string) error
	// CloseSlot ends an unfinished move of a slot between two servers.
	// Afterwards, one of the two has the slot and all of its keys.
	CloseSlot(ctx context.Context, s slot.Slot, from, to string) error
}

// Replacer is a launched Cluster in which replicas take over.
type Replacer interface {
	// ReplaceNode waits until a replica has taken over from a killed node. It
	// makes the others forget that node, and launches a replica for the primary
	// that has the fewest. It returns when that replica has the keys, and all
	// primaries know it.
	ReplaceNode(ctx context.Context, node int) error
}

// Partitionable is a Cluster that can interrupt the connections between its
// nodes.
type Partitionable interface {
	// Partition separates the nodes with the given indexes from all others
	// until the caller calls heal. Clients can reach both sides.
	//
	// If along is true, each replica is on its primary's side. Otherwise,
	// all replicas are on the side with more than half of the primaries
	// that own slots, because only there can they be elected. If neither
	// side has more than half, the replicas are not on the side of the
	// given nodes.
	Partition(ctx context.Context, nodes []int, along bool) (heal func(), err error)
	// ProxyCost measures the delay that the proxy between the servers adds.
	ProxyCost(ctx context.Context) (ProxyCost, error)
}

// Recaller is a Cluster that can use what an earlier process knew, when it ends the
// moves which that process has left unfinished.
type Recaller interface {
	// Recall passes on the servers from before the moves, and the time at which the
	// moves began, which is zero if unknown. Only Node and Of of a Member are used.
	Recall(servers []Member, since time.Time)
}

// Connector is a Driver that can open its connections before a load.
type Connector interface {
	// Connect opens the connections of that many clients, as far as it can.
	Connect(ctx context.Context, connections int)
}

// NodeNamer is a Driver that may learn of further nodes from redirects.
type NodeNamer interface {
	// Nodes returns the addresses of the nodes, by the index that outcomes have.
	Nodes() []string
}

// Quoter is a Driver that keeps the texts of error replies.
type Quoter interface {
	// Quotes returns the text of the first error reply of each class.
	Quotes() map[string]string
}

// FaultReporter is a Driver that can break during a phase, as one does that runs in
// another process.
type FaultReporter interface {
	// Fault returns why the driver has stopped working, or nil.
	Fault() error
}

// LibraryReporter is a Driver that sends the load through a client library.
type LibraryReporter interface {
	request.Driver
	// Library describes the library, and the CPU time that it has used so far.
	Library() Library
}

// NodeSettings is a Cluster that can tell the settings of each of its nodes.
type NodeSettings interface {
	// SettingsOf returns what Description.Settings holds, for the node with an index.
	SettingsOf(ctx context.Context, node int) (map[string]string, error)
}
