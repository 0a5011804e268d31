package node

import (
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/migrate/ranges"
)

// newSlotMoves returns the part of the node that migrates whole slots.
func (n *Node) newSlotMoves() *ranges.Moves {
	var intake ranges.Intake
	if n.raft != nil {
		intake = n.raft
	}
	return ranges.New(ranges.Config{
		Store: n.commands.Store, Flights: n.commands.Flights, Cluster: n.cluster,
		Limits: n.server.Limits,
		Record: n.control.recordForMigrations,
		Credentials: func() (user, password string) {
			c := n.server.Config().Replica
			return c.User, c.Password
		},
		WaitingLimit: func() int64 { return n.server.Config().ReplicaOutput.HardBytes },
		RateLimit:    func() int64 { return n.server.Config().Cluster.MigrationBytesPerSecond },
		Dial:         n.dial,
		Ended:        n.slotMoveEnded,
		Intake:       intake,
		Log:          n.config.Log,
	})
}

// arrivals returns the slot imports that were still in progress when an RDB
// file was written.
func arrivals(info *rdb.Info, count slot.Count) (all []command.Arrival) {
	for _, i := range info.SlotImports {
		all = append(all, command.ValkeyArrival(i.Name, i.Ranges))
	}
	if info.SlotTask != "" {
		all = append(all, command.RedisArrival(info.SlotTask, count))
	}
	return all
}

// endArrivals deletes the keys of unfinished migrations when the node has
// become a primary. A former replica has such keys if its primary was importing
// slots. A restarted node has them if it was importing slots when its files
// were written.
func (n *Node) endArrivals() {
	d := n.control.dispatcher
	if n.cluster == nil || !n.cluster.Gossips() {
		d.EndArrivals(func([]slot.Slot) {}) // keep the keys, since no other node has the slots
		return
	}
	// Run this in the background: the control plane must first finish the
	// step in which it promoted this node.
	n.role.late.Go(func() { d.EndArrivals(n.emptyAbandoned) })
}

// emptyAbandoned deletes the keys of a migration to the node's former primary.
func (n *Node) emptyAbandoned(slots []slot.Slot) {
	if n.raft != nil && n.raft.Refresh(n.alive) != nil { // afterwards, the topology shows the promotion
		return
	}
	n.moves.EmptyAbandoned(slots)
}
