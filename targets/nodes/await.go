package nodes

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// servingPoll is the interval between readiness checks of a starting server.
const servingPoll = 5 * time.Millisecond

// AwaitServing waits until a node replies and has loaded its data. It also
// checks the node's process id, because another server may have used the port
// before.
func (n *Nodes) AwaitServing(ctx context.Context, i, pid int) error {
	err := await.Until(ctx, servingPoll, func(ctx context.Context) error {
		info, err := n.Info(ctx, i)
		switch {
		case err != nil:
			return err
		case info["process_id"] != strconv.Itoa(pid):
			return fmt.Errorf("node %s: the port is served by process %s, not by %d",
				n.List()[i].Addr(), info["process_id"], pid)
		case info["loading"] == "1":
			return fmt.Errorf("node %s is loading", n.List()[i].Addr())
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return nil
}

// CheckLink returns an error if the first node is a replica that has not yet
// copied all data of its primary.
func (n *Nodes) CheckLink(ctx context.Context) error {
	info, err := n.Info(ctx, 0)
	if err == nil && info["master_link_status"] != "up" {
		err = fmt.Errorf("master_link_status:%s", info["master_link_status"])
	}
	return err
}

// AwaitSettled waits until each primary's own view of its slots agrees with the
// first node's view. It ignores primaries that do not answer.
//
// The views can differ after a failover. The old primary returns and still
// claims its old slots. The others see it as a primary without slots, until it
// becomes a replica a moment later.
func (n *Nodes) AwaitSettled(ctx context.Context) error {
	return settle(ctx, settleLimit, func(ctx context.Context) error {
		t, err := n.Topology(ctx)
		if err != nil {
			return err
		}
		return fanout.First(fanout.Each(ctx, t.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
			if node.Away {
				return nil
			}
			if own, err := n.View(ctx, i); err == nil && !isSettled(own, t.Owned(i)) {
				return fmt.Errorf("node %s and its peers do not yet agree on which slots it owns: start again in a moment", node.Addr())
			}
			return nil
		}))
	})
}

// isSettled reports whether a node sees itself as a primary with the given
// slots.
func isSettled(own clusternodes.View, slots []slot.Range) bool {
	return slices.ContainsFunc(own.Primaries, func(p clusternodes.Primary) bool { return p.ID == own.Myself && slices.Equal(p.Owned, slots) })
}

// gonePoll is the interval between attempts to reach a target that does not
// answer.
const gonePoll = 50 * time.Millisecond

// GoneWatch detects that no node of a target can be reached any more. Create
// the channel with a capacity of 1.
type GoneWatch chan struct{}

// Suspect reports that a request could not reach a node. It never blocks.
func (w GoneWatch) Suspect() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// Await waits until all nodes have been unreachable for the duration limit, and
// returns the connection error. It returns nil when ctx ends. reach tries to
// connect to any node. Await calls reach only after a call to Suspect.
func (w GoneWatch) Await(ctx context.Context, limit time.Duration, reach func(context.Context) error) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w:
		}
		lost := time.Now()
		for err := reach(ctx); err != nil; err = reach(ctx) {
			if time.Since(lost) >= limit {
				return fmt.Errorf("no node answers: %w", err)
			}
			if await.Pause(ctx, gonePoll) != nil {
				return nil
			}
		}
	}
}
