package transfer

import (
	"context"
	"fmt"

	"slotbench/internal/slot"
	"slotbench/targets/nodes"
)

// Unread describes slots of the source that no primary served.
type Unread struct {
	nodes.Unserved
	// FromReplica reports whether a replica was read instead of the
	// primary. It may lack the last writes.
	FromReplica bool `json:"from_replica,omitempty"`
}

// unread holds the slots of the source that no node served while the source was
// read.
type unread struct {
	slots *slot.Topology
	all   []Unread
}

// noteUnread records the slots that no node served while the source was read.
// replicas holds the addresses of replicas that were read instead of their
// primaries.
func (c *copying) noteUnread(ctx context.Context, of *nodes.Nodes, t *slot.Topology, replicas map[string]bool) error {
	missing, err := of.Unserved(ctx, t, c.wanted)
	if err != nil {
		return err
	}
	u := &unread{slots: t}
	for _, one := range missing {
		u.all = append(u.all, Unread{one, replicas[one.Replica]})
	}
	c.unread.Store(u)
	return nil
}

// unreadable reports whether no node served a key's slot. Such a key may still
// exist, although it was not read.
func (c *copying) unreadable(key []byte) bool {
	u := c.unread.Load()
	return u != nil && len(u.all) > 0 && u.slots.Owner(slot.Of(key)) == slot.NoOwner
}

// unreadSlots returns the slots that no node served.
func (c *copying) unreadSlots() []Unread {
	if u := c.unread.Load(); u != nil {
		return u.all
	}
	return nil
}

// readReplicas reads the replicas of dead primaries, if the replicas answer.
func (r running) readReplicas(ctx context.Context, c *copying, from *route) error {
	missing, err := r.nodes.Unserved(ctx, from.now.Load(), c.Slots)
	if err != nil {
		return err
	}
	for _, u := range missing {
		if u.Replica == "" || !from.servesStale(ctx, u.Replica) {
			continue
		}
		from.replicas[u.Replica] = true
		if err := r.readNode(ctx, c, from, u.Replica, (*link).scan); err != nil {
			return fmt.Errorf("replica of %s, which is down: %w", u.Node, err)
		}
	}
	return nil
}

// servesStale reports whether a replica answers requests although its primary
// does not. The setting replica-serve-stale-data may forbid that.
func (r *route) servesStale(ctx context.Context, addr string) bool {
	l, err := dial(ctx, r.access, addr)
	if err != nil {
		return false
	}
	defer l.Close()
	_, err = l.ask("SCAN", "0", "COUNT", "1")
	return err == nil
}
