package events

import (
	"context"

	"slotbench/internal/load/timeline"
	"slotbench/targets"
)

func init() { define(timeline.ReplaceNode, replaceNode{}) }

// replaceNode puts a new replica in the place of a killed node.
type replaceNode struct{}

func (replaceNode) act(ctx context.Context, r *Runner, s *step) error {
	ctx, cancel := context.WithTimeout(ctx, actLimit)
	defer cancel()
	return r.target.Cluster.(targets.Replacer).ReplaceNode(ctx, s.NodeIndex)
}
