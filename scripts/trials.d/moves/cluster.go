package moves

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

const (
	slots            = int(slot.DefaultCount)
	movesNodeTimeout = 3 * time.Second
	movesWholeLimit  = 60 * time.Second // for a cluster to recover from a fault
	deletedLimit     = 20 * time.Second // for a node to delete the keys of slots that have left
)

// node is a server of the cluster.
type node struct {
	*trial.Instance
	name string // name of the product
	id   string
}

// movesCluster has three nodes: the first one owns the slots that move, and the
// second one receives them. The third node is needed for a majority, which must
// agree that a node has failed.
type movesCluster struct {
	commands map[string][]string // the servers' command lines, by product name
	fsync    string
	nodes    []*node
}

// form starts one node for each product name and joins the nodes into a cluster.
// Call close even after an error.
func (c *movesCluster) form(ctx context.Context, names ...string) error {
	for i, name := range names {
		n, err := c.start(ctx, name)
		if err != nil {
			return err
		}
		_, epochErr := n.ask("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
		_, slotsErr := n.ask("CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(i*slots/len(names)), strconv.Itoa((i+1)*slots/len(names)-1))
		if err := errors.Join(epochErr, slotsErr, c.meet(n)); err != nil {
			return err
		}
	}
	return trial.Await(ctx, movesWholeLimit, c.whole)
}

// start starts a node that is not connected to the others yet.
func (c *movesCluster) start(ctx context.Context, name string) (*node, error) {
	s, err := trial.Serve(ctx, c.commands[name], nil, "--appendonly", "yes", "--appendfsync", c.fsync,
		"--cluster-enabled", "yes", "--cluster-node-timeout", strconv.FormatInt(movesNodeTimeout.Milliseconds(), 10),
		"--cluster-require-full-coverage", "no", "--repl-diskless-sync-delay", "0")
	if err != nil {
		return nil, err
	}
	n := &node{Instance: s, name: name}
	c.nodes = append(c.nodes, n)
	n.id, err = n.ask("CLUSTER", "MYID")
	return n, err
}

// meet connects the last node to the others.
func (c *movesCluster) meet(n *node) (err error) {
	for _, other := range c.nodes[:len(c.nodes)-1] {
		_, fault := n.ask("CLUSTER", "MEET", trial.Host, strconv.Itoa(other.Node.Port))
		err = errors.Join(err, fault)
	}
	return err
}

// addReplica adds a replica of the first node, and returns once the replica has all
// data.
func (c *movesCluster) addReplica(ctx context.Context, name string) (*node, error) {
	n, err := c.start(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := c.meet(n); err != nil {
		return nil, err
	}
	err = trial.Await(ctx, movesWholeLimit, func() error { // fails until the new node has found the first node in the cluster
		_, err := n.ask("CLUSTER", "REPLICATE", c.nodes[0].id)
		return err
	})
	return n, errors.Join(err, trial.Await(ctx, movesWholeLimit, n.checkLinked), trial.Await(ctx, movesWholeLimit, c.whole))
}

// checkLinked returns an error unless the replica is connected to its primary
// and has finished its first synchronisation.
func (n *node) checkLinked() error {
	text, err := n.ask("INFO", "replication")
	if err == nil && !strings.Contains(text, "master_link_status:up") {
		err = fmt.Errorf("%s is not replicating its primary", n.name)
	}
	return err
}

func (n *node) kill(ctx context.Context) error { return n.Signal(ctx, syscall.SIGKILL) }

// ask sends one command to a node.
func (n *node) ask(args ...string) (string, error) {
	reply, err := trial.Ask(n.Addr, args...)
	return reply.Text, err
}

func (c *movesCluster) addrs() []string {
	return lists.Map(c.nodes, func(n *node) string { return n.Addr })
}

// setFsync sets appendfsync on all nodes, until they restart.
func (c *movesCluster) setFsync(policy string) (err error) {
	for _, n := range c.nodes {
		_, fault := n.ask("CONFIG", "SET", "appendfsync", policy)
		err = errors.Join(err, fault)
	}
	return err
}

func (c *movesCluster) close() {
	for _, n := range c.nodes {
		n.Close()
	}
	c.nodes = nil
}

// whole returns an error unless all nodes serve requests and agree on the owner
// of each slot, no slot is open, and no migration is running.
func (c *movesCluster) whole() error {
	for _, n := range c.nodes {
		select {
		case <-n.Ended():
			return fmt.Errorf("%s has ended", n.name)
		default:
		}
		moves, err := n.moves()
		if err != nil {
			return err
		}
		for _, m := range moves {
			if !m.over() {
				return fmt.Errorf("%s has a migration that does not end: %s (%s)", n.name, m.state, m.message)
			}
		}
	}
	return trial.Whole(c.addrs())
}

// move is a slot migration, as CLUSTER GETSLOTMIGRATIONS reports it.
type move struct{ name, state, message string }

func (m move) over() bool {
	return m.state == "success" || m.state == "failed" || m.state == "cancelled"
}

// migrationStates holds the states that a migration goes through on its source
// node, in order, beginning with the snapshot of the keys.
var migrationStates = []string{"snapshotting", "replicating", "waiting-to-pause", "failover-paused", "failover-granted"}

// reached reports whether a migration is over or has reached the given state,
// which is one of migrationStates.
func (m move) reached(state string) bool {
	return m.over() || slices.Index(migrationStates, m.state) >= slices.Index(migrationStates, state)
}

// moves returns the migrations that a node remembers, the newest first.
func (n *node) moves() (all []move, err error) {
	reply, err := trial.Ask(n.Addr, "CLUSTER", "GETSLOTMIGRATIONS")
	if strings.Contains(reply.Text, "unknown subcommand") { // Redis has no such command, and no migration to report
		return nil, nil
	}
	for _, e := range reply.Elems {
		var m move
		for field, to := range map[string]*string{"name": &m.name, "state": &m.state, "message": &m.message} {
			value, _ := e.Field(field)
			*to = value.Text
		}
		all = append(all, m)
	}
	return all, err
}

// move returns a migration by name. Its state is "forgotten" if the node does
// not remember it, for example after a restart.
func (n *node) move(name string) (move, error) {
	all, err := n.moves()
	for _, m := range all {
		if m.name == name {
			return m, nil
		}
	}
	return move{state: "forgotten"}, err
}

// awaitNoStrayKeys waits until no node holds keys of a slot that it does not own.
// If such keys remain, it returns their count along with the error.
func (c *movesCluster) awaitNoStrayKeys(ctx context.Context) (count int, err error) {
	err = trial.Await(ctx, deletedLimit, func() error {
		keys, err := trial.Keys(c.nodes[0].Addr)
		keys = slices.DeleteFunc(keys, func(k trial.Key) bool { return !k.Stray })
		count = len(keys)
		if count > 0 {
			return fmt.Errorf("%d keys are on nodes that do not own their slots, such as %s on %s", count, keys[0].Name, keys[0].Holder)
		}
		return err
	})
	return count, err
}
