package preflight

import (
	"context"
	"fmt"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/exposure"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// Served returns an error for an attached cluster that accepts requests
// although some of its slots have no owner. The run could neither write nor
// read keys in these slots.
//
// When a node gives up slots with CLUSTER DELSLOTS, the other nodes still name
// it as their owner. So Served asks each node for its own slots.
func Served(ctx context.Context, target targetstate.Target) error {
	if !target.Attached() || !target.IsCluster() {
		return nil
	}
	t := target.Topology.Clone()
	// Another check reports nodes that do not answer.
	views, _ := fanout.Map(ctx, t.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) (string, error) {
		if node.Away || t.Slots(i) == 0 {
			return "", nil
		}
		return target.Cluster.Command(ctx, i, "CLUSTER", "NODES")
	})
	for i, text := range views {
		own, _, unread := clustermap.Parse([]byte(text))
		if text == "" || unread != nil || own.Count() != t.Count() || own.Slots(slot.NoOwner) == int(own.Count()) {
			continue
		}
		for s := range slot.Slot(t.Count()) {
			if t.Owner(s) == i && own.Owner(s) == slot.NoOwner {
				t.SetOwner(s, slot.NoOwner)
			}
		}
	}
	if t.Slots(slot.NoOwner) == 0 {
		return nil
	}
	return app.Usagef("slots %s of system %s have no owner that serves, so requests for their keys would fail: "+
		"start the node that had them, or assign them to another one (redis-cli --cluster fix HOST:PORT)", slot.Text(t.Owned(slot.NoOwner)), target.Name)
}

// atomicChecker is a cluster that knows when an atomic migration would harm its keys.
type atomicChecker interface {
	CheckAtomic(ctx context.Context, moves []targets.Move) error
}

// AtomicMoves refuses before the run what the mover would refuse when an atomic migration is due.
func AtomicMoves(ctx context.Context, target targetstate.Target, planned []exposure.Migration) error {
	checker, can := target.Cluster.(atomicChecker)
	for _, m := range planned {
		if can && target.Attached() && m.Strategy == targets.Atomic {
			if err := checker.CheckAtomic(ctx, m.Moves); err != nil {
				return app.Usage(err)
			}
		}
	}
	return nil
}

// Moves checks the planned migrations before the run. It returns an error
// if a migration would fail or leave a slot half moved, because a permission is
// missing or another migration is under way. It ignores open slots that the run
// does not move.
func Moves(ctx context.Context, target targetstate.Target, planned []targets.Move) (notes notice.List, err error) {
	checker, can := target.Cluster.(targets.MoveChecker)
	if !can || !target.Attached() {
		return nil, nil
	}
	var moves []targets.Move
	seen := map[slot.Slot]bool{}
	for _, move := range planned {
		from := target.Topology.Owner(move.Slot)
		if !seen[move.Slot] && from >= 0 && from != move.To && move.To < len(target.Topology.Nodes) {
			seen[move.Slot] = true
			moves = append(moves, targets.Move{Slot: move.Slot, From: from, To: move.To})
		}
	}
	if len(moves) == 0 {
		return nil, nil
	}
	if err := checker.CheckMoves(ctx, moves); err != nil {
		return nil, app.Usage(err)
	}
	members, err := admin.Members(ctx, target.Cluster)
	if err != nil {
		return nil, err
	}
	var open []string
	for _, m := range members {
		for s := range m.Open {
			open = append(open, fmt.Sprintf("%d at %s", s, m.Addr()))
		}
	}
	if len(open) > 0 {
		notes.Addf(foreignMigration, "slots are open in a migration that this run did not start, and stay as they are: %s",
			strings.Join(open[:min(len(open), maxOpenNamed)], ", "))
	}
	return notes, nil
}

// maxOpenNamed is the maximum number of slots listed in the note about slots
// that other users have left open.
const maxOpenNamed = 8
