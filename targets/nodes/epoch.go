package nodes

import (
	"context"
	"fmt"
	"time"

	"slotbench/targets"
)

// epochLimit is the longest wait until a node has received another node's
// epoch. Nodes exchange messages at least once in half a node timeout.
const epochLimit = 20 * time.Second

// awaitEpochs waits until the destinations of moves have received the current
// epochs of their sources. In Redis Cluster, the claim with the highest epoch
// decides who owns a slot.
//
// A node that takes a slot sets its own epoch above all epochs that it has
// received. The source may have a newer epoch, because it has just taken slots.
// Its claim to the moved slot would then win, and the slot would return to it.
func awaitEpochs(ctx context.Context, nodes []node, moves []targets.Move) error {
	known := map[[2]int]bool{}
	for _, move := range moves {
		pair := [2]int{move.From, move.To}
		if known[pair] {
			continue
		}
		known[pair] = true
		from, to := nodes[move.From], nodes[move.To]
		if gossips, err := to.gossips(ctx); err != nil || !gossips {
			return err
		}
		if err := settle(ctx, epochLimit, func(ctx context.Context) error {
			own, err := from.view(ctx)
			if err != nil {
				return err
			}
			seen, err := to.view(ctx)
			if err != nil {
				return err
			}
			if epoch := own.Statuses[from.ID].Epoch; seen.Statuses[from.ID].Epoch < epoch {
				return fmt.Errorf("migrate: %s has not heard yet that %s is at epoch %d", to.Addr(), from.Addr(), epoch)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// gossips reports whether a node exchanges gossip messages with others. Without
// gossip, a slot cannot return to a node by itself.
func (n node) gossips(ctx context.Context) (bool, error) {
	info, err := n.fields(ctx, "CLUSTER", "INFO")
	return info.Int("cluster_stats_messages_received") > 0, err
}
