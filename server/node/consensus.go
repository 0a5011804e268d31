package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/command"
	"slotbench/server/internal/migrate/ranges"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/raft/plane"
	"slotbench/server/internal/topology"
)

// consensus is the control plane of a node whose cluster uses Raft.
type consensus struct {
	*plane.Plane
	node *Node
	file *plane.File
}

// joinPatience is how long a new node tries to reach the cluster that it should
// join.
const joinPatience = time.Minute

// openConsensus opens the node's file and determines the number of slots. If
// the node belongs to a cluster or should join one, it adopts that cluster's
// number of slots.
func (n *Node) openConsensus(ctx context.Context) error {
	path := n.clusterFile(logFormat)
	if c := &n.config.Server.Cluster; c.File == "" && c.Join == "" {
		if err := refuseSecondCluster(path); err != nil {
			return err
		}
	}
	file, err := plane.OpenFile(path)
	if err != nil {
		return err
	}
	slots, err := file.Slots()
	if join := n.config.Server.Cluster.Join; err == nil && slots == 0 && join != "" {
		slots, err = n.findCluster(ctx, join)
	}
	if err != nil {
		return errors.Join(err, file.Close())
	}
	if slots != 0 {
		n.config.Slots = slots
	}
	n.raft = &consensus{node: n, file: file}
	return nil
}

// findCluster returns the number of slots in the cluster of the node at addr.
// It tries again until the node answers.
func (n *Node) findCluster(ctx context.Context, addr string) (slot.Count, error) {
	if isOwnAddress(addr, n.config.Server.Bind, n.server.Port()) {
		return 0, fmt.Errorf("join %s: that is this node's own address. Name another member, or leave --join out to begin a new cluster", addr)
	}
	ctx, cancel := context.WithTimeout(ctx, joinPatience)
	defer cancel()
	asker := plane.Asker{Source: n.config.Server.Cluster.Source(), Password: func() string { return n.config.Server.Replica.Password }}
	for attempt := 1; ; attempt++ {
		contact, err := asker.Find(ctx, addr)
		if _, refused := errors.AsType[topology.Refusal](err); err == nil || refused {
			return contact.Slots, err
		}
		if attempt == 1 {
			n.config.Log.Warn("cannot join the cluster yet; retrying", "addr", addr, "error", err)
		}
		select {
		case <-ctx.Done():
			return 0, fmt.Errorf("join %s: %w", addr, err)
		case <-time.After(findPause):
		}
	}
}

// findPause is the delay between findCluster's attempts.
const findPause = 200 * time.Millisecond

// open opens the port of the bus, and creates the control plane.
func (c *consensus) open() error {
	n, config := c.node, c.node.config.Server
	host, port := cmp.Or(config.AnnounceIP, onlyHost(config.Bind)), cmp.Or(config.Cluster.AnnouncePort, n.server.Port())
	p, err := plane.Open(plane.Config{
		Store: n.commands.Store, File: c.file, Bind: config.Bind, Source: config.Cluster.Source(), Join: config.Cluster.Join,
		Port: n.server.Port(), NewPort: config.Port == 0, BusPort: config.Cluster.Port,
		Self: raft.Node{ID: n.server.RunID(), Host: host, Port: port, BusPort: config.Cluster.AnnounceBusPort, TLSPort: config.Cluster.AnnounceTLSPort,
			Hostname: config.Cluster.Hostname, Nodename: config.Cluster.Nodename},
		Settings: consensusSettings(&config), Node: consensusRole{n.role}, Log: n.config.Log,
	})
	c.Plane = p
	return err
}

func consensusSettings(c *server.Config) plane.Settings {
	return plane.Settings{
		Settings: raft.Settings{TimeoutMillis: c.Cluster.TimeoutMillis, ValidityFactor: c.Cluster.ValidityFactor, Reassign: c.Cluster.ReassignLost},
		Manners:  c.Cluster.Manners(), FullCoverage: c.Cluster.FullCoverage, NoFailover: c.Cluster.NoFailover,
	}
}

// reconfigure applies changed parameters of the cluster.
func (c *consensus) reconfigure(next *server.Config) error {
	c.Reconfigure(consensusSettings(next))
	return c.node.refuseNewAddress(next)
}

// OnChange sets a function that is called after every change of the topology.
func (c *consensus) OnChange(changed func()) {
	c.Plane.OnChange(func() {
		changed()
		c.node.moves.TopologyChanged()
	})
}

// Close stops the control plane.
func (c *consensus) Close() error {
	err := c.Plane.Close()
	c.node.role.late.Wait()
	return err
}

// consensusRole implements plane.Node, through which the control plane controls
// the node.
type consensusRole struct{ *role }

// MoveSlots begins to move slots from this node to another one.
func (r consensusRole) MoveSlots(name string, slots []slot.Range, target string) {
	self := r.node.raft.Map().Self().ID
	_ = r.node.moves.Begin([]command.SlotOrder{{Name: name, Ranges: slots, Source: self, Target: target}}) // never fails
}

// Data describes the node's data and files for the leader.
func (r consensusRole) Data() (at ancestry.Position, unwritable string, warnings []string) {
	return r.node.position(), r.node.control.unwritable(), r.node.diverged.warnings()
}

// Passwords returns the password that this node requires from its clients, and
// the password that it sends to other nodes.
func (r consensusRole) Passwords() (own, others string) {
	c := r.node.server.Config()
	return c.Password, c.Replica.Password
}

// slotMoveEnded informs the control plane that a migration from this node has
// failed or was cancelled.
func (n *Node) slotMoveEnded(m command.SlotMigration, cancelled bool) {
	if n.raft != nil {
		why := m.Message
		if cancelled {
			why = "it was cancelled"
		}
		n.raft.MoveEnded(m.Name, why, cancelled)
	}
}

// orderedMoves overrides the Begin method of ranges.Moves. With Raft, the
// cluster has to agree to a migration before it begins.
type orderedMoves struct {
	*ranges.Moves
	raft *consensus
}

// Begin asks the cluster to start migrations of slots from this node.
func (o orderedMoves) Begin(orders []command.SlotOrder) error {
	for _, order := range orders {
		if err := o.raft.MoveSlots(cmp.Or(order.Name, slot.NewID()), order.Ranges, order.Target); err != nil {
			return err
		}
	}
	return nil
}
