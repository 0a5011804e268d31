package events

import (
	"context"

	"slotbench/internal/app"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
)

func init() { define(timeline.Failover, failover{}) }

// failover promotes a replica of a node, or of the primary that the run has put in its place.
type failover struct{}

func (failover) act(ctx context.Context, r *Runner, s *step) error {
	if !r.target.IsCluster() { // a cluster has its own limit, which allows for a second election
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, actLimit)
		defer cancel()
	}
	r.nodes.Disturb()
	err := r.setup.Changes.FailOver(ctx, s.NodeIndex)
	if cluster, tells := r.nodes.Target.Cluster.(forcer); tells && err == nil && cluster.WasForced(s.NodeIndex) {
		s.Forced = true
		s.Detail = "ordered with FORCE, since the primary was down; a replica took its place"
	}
	return err
}

// forcer is a cluster that fails over by force if a primary is down.
type forcer interface {
	WasForced(node int) bool
}

// successorFinder is a cluster that can tell which replica a failover would promote.
type successorFinder interface {
	Successor(ctx context.Context, primary slot.Node) (slot.Node, error)
}

// CheckFailovers returns a usage error if a node of an existing cluster is to fail over, and
// has no replica. Local nodes all start with as many.
func (t *Timeline) CheckFailovers(ctx context.Context) error {
	cluster, ok := t.target.Cluster.(successorFinder)
	if !ok || !t.target.Attached() || !t.target.IsCluster() {
		return nil
	}
	for _, s := range t.steps {
		if s.Kind != timeline.Failover {
			continue
		}
		if _, err := cluster.Successor(ctx, t.target.Topology.Nodes[s.NodeIndex]); err != nil {
			return app.Usagef("event %q: %v; name a node with a running replica", s.Text, err)
		}
	}
	return nil
}
