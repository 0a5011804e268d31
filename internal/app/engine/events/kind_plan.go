package events

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

func init() { define(timeline.Plan, followPlan{}) }

// followPlan is a migration that takes its moves from a plan file.
type followPlan struct{ migrate }

// checkTarget returns an error if the plan moves an open slot, one whose earlier
// migration is unfinished. Its keys may be on two nodes, but the plan names only one.
func (followPlan) checkTarget(ctx context.Context, target targetstate.Target, s *step) error {
	open, err := openSlots(ctx, target)
	if err != nil {
		return err
	}
	for _, move := range s.Moves {
		if addr, isOpen := open[move.Slot]; isOpen {
			return app.Usagef("event %q: slot %d is open (half moved), so its keys may lie on two nodes; "+
				"if nobody is moving it, close it: redis-cli --cluster fix %s", s.Text, move.Slot, addr)
		}
	}
	return nil
}

// openSlots maps each open slot to the address of a node that reports it. Each node
// reports only its own open slots, so openSlots asks all of them.
func openSlots(ctx context.Context, target targetstate.Target) (map[slot.Slot]string, error) {
	open := map[slot.Slot]string{}
	var mu sync.Mutex
	return open, fanout.Each(ctx, target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if node.Away {
			return nil
		}
		text, err := target.Cluster.Command(ctx, i, "CLUSTER", "NODES")
		slots, _, unread := clustermap.OpenSlots([]byte(text))
		if err := cmp.Or(err, unread); err != nil {
			return fmt.Errorf("open slots of %s: %w", node.Addr(), err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, one := range slots {
			open[one.Slot] = max(open[one.Slot], node.Addr()) // the same one, whichever answers first
		}
		return nil
	})
}
