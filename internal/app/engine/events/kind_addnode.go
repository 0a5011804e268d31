package events

import (
	"context"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/load/timeline"
)

func init() { define(timeline.AddNode, addNode{}) }

// addNode launches one more node, without slots.
type addNode struct{}

func (addNode) act(ctx context.Context, r *Runner, s *step) error {
	ctx, cancel := context.WithTimeout(ctx, actLimit)
	defer cancel()
	node, err := r.target.Cluster.AddNode(ctx)
	if err == nil {
		r.numbers.renumber(s, node)
	}
	for i := 0; i < s.Replicas && err == nil; i++ {
		err = r.target.Cluster.(plan.ReplicaAdder).AddReplica(ctx, node)
	}
	return err
}
