package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

var (
	atomicRefused    = notice.Define("atomic_refused", notice.Warning)
	mayBecomeReplica = notice.Define("may_become_replica", notice.Warning)
)

// bestStrategy returns the atomic strategy if all servers support it, and
// otherwise key by key.
func bestStrategy(ctx context.Context, n *nodes.Nodes) (targets.Strategy, error) {
	d, err := n.Describe(ctx)
	if err != nil {
		return "", err
	}
	if slices.Contains(d.Can.Strategies, targets.Atomic) {
		return targets.Atomic, nil
	}
	return targets.KeyByKey, nil
}

// Notices says where the balancer has departed from its strategy, or from its promises.
func (b *Balancer) Notices() notice.List { return b.notices }

func (b *Balancer) notify(n notice.Notice) {
	b.notices.Add(n)
	b.options.Say(n.Text)
}

// moveAtomically is Move for the atomic strategy.
//
// A node that loses its last slot atomically becomes a replica, and copies all keys of the
// destination. So that slot moves key by key, in a step of its own, for the sake of the log.
func (b *Balancer) moveAtomically(ctx context.Context, s Step) ([]targets.Moved, error) {
	owners, err := b.nodes.Topology(ctx)
	if err != nil {
		return nil, err
	}
	if others := s.withoutLastSlots(owners.Slots); len(others) > 0 {
		s.Moves = others
	} else if err := b.nodes.Movable(ctx, s.Moves); err == nil {
		return b.moveBy(ctx, &s, targets.KeyByKey)
	} else if ctx.Err() == nil {
		b.notify(mayBecomeReplica.Newf("An emptied node may become a replica, because its last slot cannot move key by key (%v).", err))
	}
	moved, err := b.moveBy(ctx, &s, targets.Atomic)
	switch {
	case b.chosen || len(moved) > 0 || errors.Is(err, ErrSlotsOpen) || hasEvicted(err) || HasLostKeys(err):
		return moved, err
	case errors.Is(err, nodes.ErrNoPrimaryAuth):
		b.notify(atomicRefused.New("Slots move key by key, because the nodes cannot log in to each other. For atomic moves, set primaryauth (masterauth) on all nodes."))
	case errors.Is(err, nodes.ErrOtherDatabases):
		b.notify(atomicRefused.New("Slots move key by key, because a node has keys outside database 0. An atomic move could put keys into the wrong database."))
	default:
		return moved, err
	}
	b.options.Strategy = targets.KeyByKey
	return nil, nil
}

// withoutLastSlots returns the moves, less the smallest slot of each source that they would empty.
func (s *Step) withoutLastSlots(owned func(node int) int) (moves []targets.Move) {
	for _, from := range s.sources() {
		own := slices.DeleteFunc(slices.Clone(s.Moves), func(m targets.Move) bool { return m.From != from })
		if len(own) == owned(from) {
			slices.SortStableFunc(own, func(a, b targets.Move) int { return cmp.Compare(s.Bytes(a.Slot), s.Bytes(b.Slot)) })
			own = own[1:]
		}
		moves = append(moves, own...)
	}
	return moves
}
