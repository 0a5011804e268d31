package nodes

import (
	"context"
	"fmt"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/targets"
)

// awaitEpochs waits until a destination that takes a slot is sure to have a higher epoch than the
// source. In Redis Cluster, the claim with the highest epoch decides who owns a slot.
//
// A node that takes a slot sets its own epoch above all epochs that it has received. The source
// may have a newer one, because it has just taken slots. Its claim would then win, and the
// destination would delete the keys.
//
// If two primaries have the same epoch, one of them raises it when it notices. So the source must
// not share its epoch, and the destination must know the highest, or it would choose that too.
func awaitEpochs(ctx context.Context, nodes []node, move targets.Move) error {
	return settle(ctx, busLimit, func(ctx context.Context) error {
		views, err := fanout.Map(ctx, nodes, fanout.NoTimeout, func(ctx context.Context, i int, n node) (clusternodes.View, error) {
			if i == move.From || i == move.To {
				return n.view(ctx)
			}
			return n.viewIfPrimaryAnswers(ctx), nil
		})
		if err != nil {
			return fanout.First(err)
		}
		return checkEpochs(nodes, views, move)
	})
}

// viewIfPrimaryAnswers returns the view of a node that takes no part in a move, or an empty one.
func (n node) viewIfPrimaryAnswers(ctx context.Context) clusternodes.View {
	if n.passive || n.gone {
		return clusternodes.View{}
	}
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	view, _ := n.view(ctx)
	return view
}

// checkEpochs returns an error unless the nodes' own views show what awaitEpochs waits for.
func checkEpochs(nodes []node, views []clusternodes.View, move targets.Move) error {
	from, to := nodes[move.From], nodes[move.To]
	source, destination := views[move.From], views[move.To]
	var highestKnown uint64
	for _, status := range destination.Statuses {
		highestKnown = max(highestKnown, status.Epoch)
	}
	notHeard := func(other node, epoch uint64) error {
		return fmt.Errorf("%s has not heard yet that %s is at epoch %d", to.Addr(), other.Addr(), epoch)
	}
	if destination.Statuses[from.ID].Epoch < source.OwnEpoch() {
		return notHeard(from, source.OwnEpoch())
	}
	for i, view := range views {
		if _, isPrimary := view.Primary(view.Myself); !isPrimary || i == move.From {
			continue
		}
		if view.OwnEpoch() == source.OwnEpoch() && source.Reaches(view.Myself) {
			return fmt.Errorf("%s and %s are both at epoch %d", from.Addr(), nodes[i].Addr(), source.OwnEpoch())
		}
		if view.OwnEpoch() > highestKnown && destination.Reaches(view.Myself) {
			return notHeard(nodes[i], view.OwnEpoch())
		}
	}
	return nil
}
