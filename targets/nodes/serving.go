package nodes

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// servingPoll is the time between two checks whether a started server is ready.
const servingPoll = 5 * time.Millisecond

// AwaitServing waits until a node replies and has loaded its data. It also
// checks the node's process id, because another server may have used the port
// before.
func (n *Nodes) AwaitServing(ctx context.Context, i, pid int) error {
	err := Until(ctx, servingPoll, func(ctx context.Context) error {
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
