package node

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/command"
	"slotbench/server/internal/dflycluster"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/gossip/plane"
	"slotbench/server/internal/topology"
)

// cluster is the control plane of a node that gossips. As long as the node is
// alone in its cluster, a client can send it a topology with DFLYCLUSTER
// CONFIG. Then the node stops gossiping, and only clients change its topology.
type cluster struct {
	*plane.Plane
	node   *Node
	closed sync.Once

	replacing sync.Mutex                        // held while dflyPlane may change
	dflyPlane atomic.Pointer[dflycluster.Plane] // the control plane after DFLYCLUSTER CONFIG; nil: the node gossips
}

// gossipRole implements plane.Node, through which the control plane controls
// the node.
type gossipRole struct{ *role }

// HoldWrites holds back clients' writes until a Unix time. 0 ends the pause.
func (r gossipRole) HoldWrites(untilMillis int64) {
	if err := r.role.HoldWrites(untilMillis); err != nil {
		r.node.config.Log.Warn("cannot pause writes for a failover", "error", err)
	}
}

// gossips reports whether the node's control plane is gossip. It returns an
// error if the configuration demands gossip, but the number of slots does not
// allow it.
func (n *Node) gossips() (bool, error) {
	possible := n.config.Slots == slot.DefaultCount
	switch n.config.Server.Cluster.Control {
	case server.ControlPushed:
		return false, nil
	case server.ControlGossip:
		if !possible {
			return false, fmt.Errorf("control gossip: the bus of Redis Cluster has %d slots, but this node has %d", slot.DefaultCount, n.config.Slots)
		}
	}
	return possible, nil
}

// clusterFile returns the path of the control plane's file. If no name is
// configured, the name is made from format and the node's port.
func (n *Node) clusterFile(format string) string {
	config := &n.config.Server
	path := cmp.Or(config.Cluster.File, fmt.Sprintf(format, n.server.Port()))
	if !filepath.IsAbs(path) {
		path = filepath.Join(config.Dir, path)
	}
	return path
}

// newCluster reads the node's file and opens the port of its bus.
func (n *Node) newCluster() (*cluster, error) {
	config := n.config.Server
	c := &cluster{node: n}
	p, err := plane.Open(plane.Config{
		Store: n.commands.Store, Self: slot.Node{ID: n.server.RunID(), Host: onlyHost(config.Bind), Port: n.server.Port()},
		Bind: config.Bind, Source: config.Cluster.Source(), BusPort: config.Cluster.Port, File: n.clusterFile("nodes-%d.conf"), Seed: rand.Uint64(),
		Settings: clusterSettings(&config), Node: gossipRole{n.role}, Log: n.config.Log,
		Unwritable: func() bool { return n.control.unwritable() != "" },
		Granting:   func() bool { return n.moves.Granting() },
		Durable:    n.aof.wanted.Load,
	})
	c.Plane = p
	return c, err
}

// onlyHost returns the only address on which the node listens. It returns "" if
// there are several.
func onlyHost(bind []string) string {
	if ip := net.ParseIP(strings.TrimPrefix(bind[0], "-")); len(bind) == 1 && ip != nil && !ip.IsUnspecified() {
		return ip.String()
	}
	return ""
}

func clusterSettings(c *server.Config) plane.Settings {
	return plane.Settings{
		Settings: gossip.Settings{
			TimeoutMillis: c.Cluster.TimeoutMillis, ValidityFactor: c.Cluster.ValidityFactor,
			PrimaryPingMillis: int64(c.Primary.PingSeconds) * 1000,
			MigrationBarrier:  c.Cluster.MigrationBarrier, ReplicaMigration: c.Cluster.ReplicaMigration,
			FullCoverage: c.Cluster.FullCoverage, NoFailover: c.Cluster.NoFailover,
			AnnounceHost: c.AnnounceIP, AnnouncePort: c.Cluster.AnnouncePort,
			AnnounceTLSPort: c.Cluster.AnnounceTLSPort, AnnounceBusPort: c.Cluster.AnnounceBusPort,
			Hostname: c.Cluster.Hostname, Nodename: c.Cluster.Nodename,
		},
		Manners: c.Cluster.Manners(), LinkLimitBytes: c.Cluster.LinkLimitBytes,
	}
}

// reconfigure applies changed parameters of the cluster.
func (c *cluster) reconfigure(next *server.Config) error {
	if c.Gossips() {
		c.Reconfigure(clusterSettings(next))
		return nil
	}
	return c.node.refuseNewAddress(next)
}

// refuseNewAddress returns an error if the new configuration changes the node's
// client address. It is for control planes that cannot inform the other nodes
// of a new address.
func (n *Node) refuseNewAddress(next *server.Config) error {
	if next.AnnounceIP != n.server.Config().AnnounceIP {
		return server.Fault{Parameter: "cluster-announce-ip", Why: "it cannot change while the server runs: set it on the command line"}
	}
	return nil
}

// Gossips reports whether the node still gossips.
func (c *cluster) Gossips() bool { return c.dflyPlane.Load() == nil }

// Configure replaces the topology with one given in Dragonfly's JSON format.
// The node stops gossiping.
func (c *cluster) Configure(config []byte) error {
	c.replacing.Lock()
	defer c.replacing.Unlock()
	if p := c.dflyPlane.Load(); p != nil {
		return p.Configure(config)
	}
	if err := dflycluster.Check(config, c.Map().Count()); err != nil {
		return err
	}
	if c.node.config.Server.Cluster.Control == server.ControlGossip {
		return errors.New("this node gossips, as it was started with --control gossip")
	}
	err := c.Retire(func() error {
		self := c.Map().Self().Node
		self.Host, self.Port = c.node.host(), c.node.server.Port()
		alone, err := c.Map().Alone(topology.Node{Node: self})
		if err != nil {
			return err
		}
		_ = c.Change(func(*topology.Map) (*topology.Map, error) { return alone, nil })
		p := c.node.newDflyPlane(c.Holder)
		c.dflyPlane.Store(p)
		return p.Configure(config)
	})
	if err == nil {
		_ = c.Plane.Close()
	}
	return err
}

// OnChange sets a function that is called after every change of the topology.
func (c *cluster) OnChange(changed func()) {
	c.Plane.OnChange(func() {
		changed()
		c.node.moves.TopologyChanged()
	})
}

// Close stops the node's current control plane.
func (c *cluster) Close() error {
	c.replacing.Lock()
	defer c.replacing.Unlock()
	c.closed.Do(func() {
		if p := c.dflyPlane.Load(); p != nil {
			_ = p.Close()
		} else {
			_ = c.Plane.Close()
		}
		c.node.role.late.Wait()
	})
	return nil
}

// current returns the control plane that is in charge now.
func (c *cluster) current() command.Cluster {
	if p := c.dflyPlane.Load(); p != nil {
		return p
	}
	return c.Plane
}

// AddSlots makes this node the owner of slots that have no owner. On error, no
// slot is changed.
func (c *cluster) AddSlots(slots []slot.Slot) error { return c.current().AddSlots(slots) }

// DeleteSlots removes the owners of slots. On error, no slot is changed.
func (c *cluster) DeleteSlots(slots []slot.Slot) error { return c.current().DeleteSlots(slots) }

// Migrating marks a slot of this node as migrating to another one.
func (c *cluster) Migrating(s slot.Slot, to string) error { return c.current().Migrating(s, to) }

// Importing marks a slot of another node as importing to this one.
func (c *cluster) Importing(s slot.Slot, from string) error { return c.current().Importing(s, from) }

// Stable removes the mark of a migrating or importing slot.
func (c *cluster) Stable(s slot.Slot) error { return c.current().Stable(s) }

// Assign makes a node the owner of a slot.
func (c *cluster) Assign(s slot.Slot, id string) error { return c.current().Assign(s, id) }
