package events

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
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

func (command) risk(_ targetstate.Target, s *step) string {
	for _, words := range [][]string{s.Run, s.Undo} {
		if words != nil && !keepsData(lists.Map(words, func(word string) []byte { return []byte(word) })) {
			return fmt.Sprintf(", depending on what %s does: loadgen sends it unchecked", strings.ToUpper(words[0]))
		}
	}
	return ""
}

// keepsData reports whether a command is known to change no key, function, role or setting.
func keepsData(words [][]byte) bool {
	c := keyspec.Find(words)
	if c == nil || c.Writes() {
		return false
	}
	if c.Is(keyspec.Administers) {
		return c.IsHarmless(words)
	}
	return !c.Is(keyspec.Wipes | keyspec.StoresScripts | keyspec.Unconfined)
}

func (command) describe(s *step, _ float64) string { return strings.Join(s.Run, " ") }

// maxReplyBytes is the length at which a reply is cut off in the record.
const maxReplyBytes = 200

func (command) reshapes(event *timeline.Event) bool {
	return keyspec.Of(strings.ToUpper(event.Run[0])).Is(keyspec.Reshapes)
}
