package nodes

import (
	"context"
	"slices"

	"slotbench/internal/lists"
	"slotbench/internal/slot"
	"slotbench/targets"
)

// Migrate moves slots key by key, or atomically if the servers support that.
func (n *Nodes) Migrate(ctx context.Context, moves []targets.Move, how targets.Migration) ([]targets.Moved, error) {
	if err := n.clusterOnly("migrate slots"); err != nil {
		return nil, err
	}
	can, atomic, err := n.strategies(ctx, how.Strategy)
	if err != nil {
		return nil, err
	}
	strategy, err := targets.Abilities{Strategies: can}.Choose(how.Strategy)
	if err != nil {
		return nil, err
	}
	if strategy == targets.Atomic {
		return n.MigrateRanges(ctx, moves, how, atomic)
	}
	own, err := n.OwnSlots(ctx)
	if err != nil {
		return nil, err
	}
	if own < slot.DefaultCount {
		return n.migrateGroups(ctx, moves, how, int(slot.DefaultCount/own))
	}
	return n.migrateKeyByKey(ctx, moves, how)
}

// migrateGroups moves slots key by key between servers that have fewer slots
// than the protocol. Each of their slots stands for a group of neighbouring
// slots. When the first slot of a group moves, the others move with it. The
// last argument is the size of a group.
func (n *Nodes) migrateGroups(ctx context.Context, moves []targets.Move, how targets.Migration, each int) ([]targets.Moved, error) {
	firsts := slices.DeleteFunc(slices.Clone(moves), func(m targets.Move) bool { return int(m.Slot)%each != 0 })
	group := func(first targets.Moved) []targets.Moved {
		all := []targets.Moved{first}
		first.Keys, first.Bytes = 0, 0 // the first slot has the keys and bytes of the whole group
		for range each - 1 {
			first.Slot++
			all = append(all, first)
		}
		return all
	}
	if end := how.End; end != nil {
		how.End = func(first targets.Moved) {
			for _, m := range group(first) {
				end(m)
			}
		}
	}
	moved, err := n.migrateKeyByKey(ctx, firsts, how)
	return slices.Concat(lists.Map(moved, group)...), err
}

// strategies returns the strategies that the nodes support, and a RangeMover
// for the atomic one if they support it. If wanted is key by key, it does not
// ask the nodes.
func (n *Nodes) strategies(ctx context.Context, wanted targets.Strategy) ([]targets.Strategy, RangeMover, error) {
	can := []targets.Strategy{targets.KeyByKey}
	if wanted == "" || wanted == targets.KeyByKey {
		return can, nil, nil
	}
	atomic, err := n.atomicMover(ctx)
	if err != nil {
		return nil, nil, err
	}
	if atomic != nil {
		can = append(can, targets.Atomic)
	}
	return can, atomic, nil
}

// atomicMover returns the RangeMover for the nodes' atomic migration. It
// returns nil unless all nodes support the same kind.
func (n *Nodes) atomicMover(ctx context.Context) (RangeMover, error) {
	all := n.all()
	can := make([][2]bool, len(all))
	err := n.each(func(i int, node node) error {
		answers, err := node.pipeline(ctx, CallTimeout, listMigrations)
		if err != nil {
			return err
		}
		for kind, answer := range answers {
			can[i][kind] = answer.Err() == nil
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for kind, mover := range []RangeMover{valkeyMover{n}, redisMover{n}} {
		if !slices.ContainsFunc(can, func(node [2]bool) bool { return !node[kind] }) {
			return mover, nil
		}
	}
	return nil, nil
}
