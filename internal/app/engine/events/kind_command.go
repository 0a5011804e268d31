package events

import (
	"context"

	"slotbench/internal/load/timeline"
)

func init() { define(timeline.Command, command{}) }

// command sends a command of the user's to a node, and records the reply.
type command struct{}

func (command) act(ctx context.Context, r *Runner, s *step) error {
	if r.target.Attached() && s.Undo != nil {
		if err := r.setup.Changes.LogCommand(s.NodeIndex, s.Undo); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, actLimit)
	defer cancel()
	reply, err := r.target.Cluster.Command(ctx, s.NodeIndex, s.Run...)
	s.Detail = reply
	if len(reply) > maxReplyBytes {
		s.Detail = reply[:maxReplyBytes] + "…"
	}
	return err
}

// maxReplyBytes is the length at which a reply is cut off in the record.
const maxReplyBytes = 200
