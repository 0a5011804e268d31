package events

import (
	"context"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/redisclient"
)

func init() { define(timeline.Command, command{}) }

// command sends a command of the user's to a node. The reply may hold secrets, and is not kept.
type command struct{}

func (command) act(ctx context.Context, r *Runner, s *step) error {
	if r.target.Attached() && s.Undo != nil {
		if err := r.setup.Changes.LogCommand(s.NodeIndex, s.Undo); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, actLimit)
	defer cancel()
	_, err := r.target.Cluster.Command(ctx, s.NodeIndex, s.Run...)
	return redisclient.WithoutReply(err)
}
