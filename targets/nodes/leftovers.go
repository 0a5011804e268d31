package nodes

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// checkEmptied returns an error if an old owner has keys in the moved slots. It
// skips a node that became a replica after its last slot had moved, because
// such a node copies the keys of the new owner.
// With that error, it returns how many such keys all sources hold.
func checkEmptied(ctx context.Context, nodes []node, moved []targets.Moved,
	count func(ctx context.Context, node int, slots []slot.Slot) ([]int64, error)) (left int64, first error) {
	bySource := map[int][]slot.Slot{}
	for _, done := range moved {
		bySource[done.From] = append(bySource[done.From], done.Slot)
	}
	for from, slots := range bySource {
		view, err := nodes[from].view(ctx)
		if err != nil {
			return 0, err
		}
		if view.IsReplica() {
			continue
		}
		counts, err := count(ctx, from, slots)
		if err != nil {
			return 0, err
		}
		for i, count := range counts {
			left += count
			if count != 0 && first == nil {
				first = fmt.Errorf("migrate: slot %d has moved, but %s still holds %d of its keys",
					slots[i], nodes[from].Addr(), count)
			}
		}
	}
	return left, first
}

// settleWhileFalling is like settle, but waits for another limit whenever the number of keys that
// ask returns has reached a new low. A source deletes moved keys in the background, which takes
// the longer the more there are. An error with 0 keys says nothing about their number.
func settleWhileFalling(ctx context.Context, limit time.Duration, ask func(context.Context) (int64, error)) error {
	var lowest int64
	for {
		fell := false
		err := settle(ctx, limit, func(ctx context.Context) error {
			left, err := ask(ctx)
			if left > 0 && (lowest == 0 || left < lowest) {
				fell = lowest > 0
				lowest = left
			}
			return err
		})
		if err == nil || !fell || ctx.Err() != nil {
			return err
		}
	}
}
