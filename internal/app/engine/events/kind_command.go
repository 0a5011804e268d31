package events

import (
	"context"
	"errors"
	"strings"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/keyspec"
)

func init() { define(timeline.Command, command{}) }

// command sends a command of the user's to a node, and records the reply.
type command struct{}

func (command) plan(p *planner, s *step) (err error) {
	if p.target.Attached() && s.Undo == nil && !s.NoUndo {
		return errors.New("an existing server must be left as it was: add undo='…' with the command that reverts this one, " +
			"or undo=none if there is nothing to revert")
	}
	s.node, err = p.model.liveNode(s.Node)
	return err
}

func (command) act(ctx context.Context, r *Runner, s *step) error {
	if r.target.Attached() && s.Undo != nil {
		if err := r.setup.Changes.LogCommand(s.node, s.Undo); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, actLimit)
	defer cancel()
	reply, err := r.target.Cluster.Command(ctx, s.node, s.Run...)
	s.detail = reply
	if len(reply) > maxReplyBytes {
		s.detail = reply[:maxReplyBytes] + "…"
	}
	return err
}

func (command) describe(s *step, _ float64) string { return strings.Join(s.Run, " ") }

// maxReplyBytes is the length at which a reply is cut off in the record.
const maxReplyBytes = 200

func (command) reshapes(event *timeline.Event) bool {
	return keyspec.Of(strings.ToUpper(event.Run[0])).Is(keyspec.Reshapes)
}
