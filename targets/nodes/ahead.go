package nodes

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// The checks before a migration take dozens of round trips. Those of the servers' configuration stay
// true, so they can be made before it is due. What clients or other tools change is always checked
// just before a slot opens: owners, epochs, databases, big keys, leftovers, room and disks.

// AheadChecker is a cluster that can make some checks of Migrate beforehand.
type AheadChecker interface {
	CheckAhead(ctx context.Context, moves []targets.Move, strategy targets.Strategy)
}

// arrangement is what the lasting checks have found for some moves.
type arrangement struct {
	moves    []targets.Move
	strategy targets.Strategy // as it was asked for
	made     time.Time
	ahead    bool // it was made by CheckAhead

	hiding map[int]bool // by destination: see hidesKeys
	atomic RangeMover   // nil: key by key, for which the rest is set

	ownSlots slot.Count
	ports    map[[2]int]int
	sources  map[int]sourceTraits
	onBus    map[int]busTraits

	takesAtOnce map[int]bool // by destination; see take.go
}

// arrangementLasts is the age at which the lasting checks are made again.
const arrangementLasts = time.Minute

// CheckAhead makes the lasting checks for the next call of Migrate, which then begins sooner if it has
// the same moves and strategy. After a failure, Migrate checks again and reports it.
func (n *Nodes) CheckAhead(ctx context.Context, moves []targets.Move, strategy targets.Strategy) {
	if strategy != targets.Pushed { // which is not up to Migrate
		a, _ := n.arrange(ctx, moves, strategy)
		n.ahead.Store(a)
	}
}

// arranged returns what CheckAhead has found for the moves, or else makes its checks now.
func (n *Nodes) arranged(ctx context.Context, moves []targets.Move, strategy targets.Strategy) (*arrangement, error) {
	if a := n.ahead.Swap(nil); a != nil && a.strategy == strategy && slices.Equal(a.moves, moves) && time.Since(a.made) < arrangementLasts {
		a.ahead = true
		return a, nil
	}
	return n.arrange(ctx, moves, strategy)
}

func (n *Nodes) arrange(ctx context.Context, moves []targets.Move, wanted targets.Strategy) (*arrangement, error) {
	a := &arrangement{moves: slices.Clone(moves), strategy: wanted, made: time.Now(), hiding: map[int]bool{}}
	can, atomic, err := n.strategies(ctx, wanted)
	if err != nil {
		return nil, err
	}
	strategy, err := targets.Abilities{Strategies: can}.Choose(wanted)
	if err != nil {
		return nil, err
	}
	if strategy == targets.Atomic {
		a.atomic = atomic
		if _, err := n.checkMoves(ctx, moves); err != nil {
			return nil, err
		}
		return n.withHiding(ctx, a)
	}
	if a.ownSlots, err = n.OwnSlots(ctx); err != nil {
		return nil, err
	}
	m, err := n.newMover(ctx, moves, targets.Migration{})
	if err != nil {
		return nil, err
	}
	a.ports = m.ports
	if a.onBus, err = busTraitsOf(ctx, m.nodes, moves); err != nil {
		return nil, err
	}
	a.sources = map[int]sourceTraits{}
	a.takesAtOnce = map[int]bool{}
	for _, b := range batches(moves) {
		a.sources[b.From] = m.nodes[b.From].sourceTraits(ctx)
		if _, known := a.takesAtOnce[b.To]; !known {
			if a.takesAtOnce[b.To], err = m.nodes[b.To].takesAtOnce(ctx, a.onBus[b.To]); err != nil {
				return nil, err
			}
		}
		_, _ = m.nodes[b.To].databases(ctx) // it remembers a node that has only one
	}
	return n.withHiding(ctx, a)
}

// withHiding fills in a.hiding.
func (n *Nodes) withHiding(ctx context.Context, a *arrangement) (_ *arrangement, err error) {
	for _, b := range batches(a.moves) {
		if a.hiding[b.To], err = n.hidesKeys(ctx, n.node(b.To)); err != nil {
			return nil, err
		}
	}
	return a, nil
}
