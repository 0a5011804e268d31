package moves

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

const (
	slots            = int(slot.DefaultCount)
	movesNodeTimeout = 3 * time.Second
	movesWholeLimit  = 60 * time.Second // for a cluster to recover from a fault
	deletedLimit     = 20 * time.Second // for a node to delete the keys of slots that have left
)

// movesCluster has three nodes: the first one owns the slots that move, and the
// second one receives them. The third node is needed for a majority, which must
// agree that a node has failed.
type movesCluster struct {
	commands map[string][]string // the servers' command lines, by product name
	fsync    string
	nodes    trial.Servers
}

// form starts a node of each product. A fourth one becomes a replica of the first.
// Close the nodes even after an error.
func (c *movesCluster) form(ctx context.Context, names ...string) error {
	for _, name := range names {
		_, err := c.nodes.Start(ctx, c.commands[name], "--appendonly", "yes", "--appendfsync", c.fsync,
			"--cluster-enabled", "yes", "--cluster-node-timeout", strconv.FormatInt(movesNodeTimeout.Milliseconds(), 10),
			"--cluster-require-full-coverage", "no", "--repl-diskless-sync-delay", "0")
		if err != nil {
			return err
		}
	}
	return c.nodes.Form(ctx, "0-5460", "5461-10921", "10922-16383")
}

// setFsync sets appendfsync on all nodes, until they restart.
func (c *movesCluster) setFsync(policy string) (err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.Tell("CONFIG", "SET", "appendfsync", policy))
	}
	return err
}

// whole returns an error unless all nodes serve requests and agree on the owner
// of each slot, no slot is open, and no migration is running.
func (c *movesCluster) whole() error {
	for _, n := range c.nodes {
		moves, err := movesOf(n)
		if err != nil {
			return err
		}
		for _, m := range moves {
			if !m.over() {
				return fmt.Errorf("%s has a migration that does not end: %s (%s)", n.Addr, m.state, m.message)
			}
		}
	}
	return trial.Whole(c.nodes.Addrs())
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

// movesOf returns the migrations that a node remembers, the newest first.
func movesOf(n *trial.Instance) (all []move, err error) {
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

// moveOf returns a migration by name. Its state is "forgotten" if the node does
// not remember it, for example after a restart.
func moveOf(n *trial.Instance, name string) (move, error) {
	all, err := movesOf(n)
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
