package redis

import (
	"context"
	"fmt"
	"slices"

	"slotbench/targets"
	"slotbench/targets/nodes"
)

var (
	_ targets.Restorable  = (*cluster)(nil)
	_ targets.MoveChecker = (*cluster)(nil)
)

// CheckMoves returns an error if slots can't be moved.
func (c *cluster) CheckMoves(ctx context.Context, moves []targets.Move) error {
	return c.Movable(ctx, moves)
}

// Promote makes a replica the primary, in place of the primary that it copies.
// If that reverses a failover of this target, Close does not reverse it again.
func (c *cluster) Promote(ctx context.Context, id string) error {
	members, err := c.Members(ctx)
	if err != nil {
		return err
	}
	replica, there := find(members, id)
	if !there {
		return fmt.Errorf("promote %s: it does not answer", id)
	}
	if replica.Of == "" {
		return nil
	}
	primary, there := find(members, replica.Of)
	if !there { // the server does not answer: use the address that others report
		view, err := c.FirstView(ctx)
		if err != nil {
			return err
		}
		if p, known := view.Primary(replica.Of); known {
			primary.Node = p.Node
		}
	}
	c.mu.Lock()
	c.failovers = slices.DeleteFunc(c.failovers, func(h handover) bool { return h.from.ID == id })
	c.mu.Unlock()
	return c.promote(ctx, handover{from: primary.Node, to: replica.Node})
}

func find(members []targets.Member, id string) (targets.Member, bool) {
	i := slices.IndexFunc(members, func(m targets.Member) bool { return m.ID == id })
	if i < 0 {
		return targets.Member{}, false
	}
	return members[i], true
}

// Follow makes a server the replica of another primary. The first id names the
// server, and the second one the primary. If the second id is "", the server
// becomes a primary without slots. Valkey 9 has a command for that. On other
// servers, Follow resets the node softly, which keeps its id, and then adds it
// to the cluster again.
func (c *cluster) Follow(ctx context.Context, id, of string) error {
	members, err := c.Members(ctx)
	if err != nil {
		return err
	}
	replica, there := find(members, id)
	if !there {
		return fmt.Errorf("server %s does not answer", id)
	}
	one := c.Beside(replica.Node)
	defer one.Close()
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	if of != "" {
		if _, err := one.Do(ctx, 0, "CLUSTER", "REPLICATE", of); err != nil {
			return err
		}
		return until(ctx, fmt.Sprintf("%s does not become a replica again", replica.Addr()), func(ctx context.Context) error {
			return c.checkSeenAs(ctx, id, of)
		})
	}
	if replica.Of == "" {
		return nil
	}
	if _, err := one.Do(ctx, 0, "CLUSTER", "REPLICATE", "NO", "ONE"); err != nil {
		if err := resetSoftly(ctx, one, replica, members); err != nil {
			return err
		}
	}
	return until(ctx, fmt.Sprintf("%s does not become a primary again", replica.Addr()), func(ctx context.Context) error {
		view, err := one.View(ctx, 0)
		if err != nil {
			return err
		}
		for _, m := range members {
			if m.Of == "" && !knows(view, m.ID) {
				return fmt.Errorf("it does not know %s yet", m.Addr())
			}
		}
		return c.checkSeenAs(ctx, id, "")
	})
}

// resetSoftly makes a replica an empty primary. The reset removes all other
// nodes from its list, so that it must join the cluster again.
func resetSoftly(ctx context.Context, one *nodes.Nodes, replica targets.Member, members []targets.Member) error {
	i := slices.IndexFunc(members, func(m targets.Member) bool { return m.ID != replica.ID && m.Of == "" })
	if i < 0 {
		return fmt.Errorf("%s is a replica, and no primary answers whose cluster it could join", replica.Addr())
	}
	meet := []any{"CLUSTER", "MEET", members[i].Host, members[i].Port}
	view, _ := one.View(ctx, 0) // without a view, the server uses the default port of the bus
	if bus := view.Statuses[members[i].ID].BusPort; bus != 0 {
		meet = append(meet, bus)
	}
	if _, err := one.Do(ctx, 0, "CLUSTER", "RESET", "SOFT"); err != nil {
		return err
	}
	_, err := one.Do(ctx, 0, meet...)
	return err
}

// checkSeenAs returns an error if some server does not yet report another
// server's new role. The first id names the server with the new role. The
// second id names its new primary, or is "" if the server itself is now a
// primary.
func (c *cluster) checkSeenAs(ctx context.Context, id, of string) error {
	return c.checkViews(ctx, "it", func(view nodes.View) bool {
		replica, _ := view.Replica(id)
		return replica.Of == of && (of != "" || knows(view, id))
	})
}
