package node

import (
	"context"
	"io"
	"sync"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/command"
	"slotbench/server/internal/migrate/ranges"
)

// controlPlane is a control plane whose nodes exchange messages, by gossip or
// Raft. A dflycluster.Plane is not one, since it gets its topology only from clients.
type controlPlane interface {
	command.Cluster
	command.Gossiping
	ranges.Cluster
	io.Closer
	// Start connects the node to the other nodes. If the node was a replica, Start
	// calls role.Follow before it returns. Otherwise, a node that loads its data
	// quickly would take itself for promoted, and leave its primary's history.
	Start()
	// Loaded informs the control plane that the node's data are loaded.
	Loaded()
	// reconfigure applies changed parameters.
	reconfigure(next *server.Config) error
}

// role makes the node a primary or a replica at the control plane's request.
type role struct {
	node *Node

	mu     sync.Mutex
	ready  bool       // the node's data are loaded
	wanted *slot.Node // the primary to follow as soon as the data are loaded; nil: none requested yet

	reporting sync.Mutex     // locked while the parameter replicaof is being updated
	late      sync.WaitGroup // background work that must end before the control plane is closed
}

// NowMillis returns the Unix time in milliseconds.
func (r *role) NowMillis() int64 { return nowMillis() }

// Replication returns the node's replication offset. The other results are for
// a replica: whether the link to its primary is up, and the time since the
// primary last sent something.
func (r *role) Replication() (offset int64, linked bool, ageMillis int64) {
	_, offset = r.node.primary.Position()
	if r.node.replica.Follows() {
		var age time.Duration
		linked, age = r.node.replica.Age(time.Now())
		ageMillis = age.Milliseconds()
	}
	return offset, linked, ageMillis
}

// Follow makes the node a replica of the given primary. With the zero Node, it
// makes the node a primary. If the data are not loaded yet, the change is
// deferred until they are.
func (r *role) Follow(primary slot.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ready {
		r.wanted = &primary
		return
	}
	r.follow(primary)
}

// follow changes the node's role at once, and updates the parameter replicaof
// in the background. It must not wait for this update, since a running CONFIG
// SET may be waiting for the control plane.
func (r *role) follow(primary slot.Node) {
	r.node.replica.FollowNode(primary.ID, primary.Host, primary.Port)
	r.late.Go(func() {
		r.reporting.Lock()
		defer r.reporting.Unlock()
		now, _ := r.node.replica.Upstream()
		r.node.server.SetPrimary(now.Host, now.Port)
	})
}

// loaded records that the node's data are loaded, and applies any role change
// that the control plane requested earlier.
func (r *role) loaded() {
	r.mu.Lock()
	r.ready = true
	if r.wanted != nil {
		r.follow(*r.wanted)
	}
	if !r.node.replica.Follows() && r.node.primary.Adopted() { // the node was promoted while it loaded a replica's snapshot
		r.node.changeRole(false)
	}
	r.mu.Unlock()
	if !r.node.replica.Follows() {
		r.node.control.dispatcher.EndArrivals(r.node.cluster.EmptySlots)
	}
	r.node.cluster.Loaded()
}

// HoldWrites holds back clients' writes until the Unix time untilMillis. An
// argument of 0 ends the pause. When HoldWrites returns without an error, no
// write is running.
func (r *role) HoldWrites(untilMillis int64) error {
	ctx, cancel := context.WithTimeout(r.node.alive, holdPatience)
	defer cancel()
	return r.node.control.dispatcher.HoldWrites(ctx, untilMillis)
}

// holdPatience is how long, at most, HoldWrites waits for running scripts.
// After that, the manual failover fails.
const holdPatience = 5 * time.Second

// Deliver sends a message that was published at another node to this node's
// subscribers.
func (r *role) Deliver(channel, message []byte, shard bool) {
	r.node.control.dispatcher.Deliver(channel, message, shard)
}

// Fail stops the node after a fatal error in the control plane.
func (r *role) Fail(err error) {
	r.node.config.Log.Error("stopping the node after a fatal error in the control plane", "error", err)
	r.node.fault.CompareAndSwap(nil, &err)
	r.node.stop()
}
