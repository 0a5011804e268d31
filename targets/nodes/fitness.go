package nodes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// CheckDestinations returns an error if a node is unfit for the slots that it is to get:
// it cannot write to its disk, or lacks their function libraries. It changes nothing.
//
// Migrate checks the disks again before each step. It does not check the libraries,
// since a slot must always be able to return to the node that it came from.
func (n *Nodes) CheckDestinations(ctx context.Context, moves []targets.Move) error {
	checked := map[int]bool{}
	for _, b := range batches(moves) {
		if !checked[b.To] {
			checked[b.To] = true
			if err := n.CheckPersistence(ctx, b.To); err != nil {
				return err
			}
		}
		if err := n.checkLibraries(ctx, b.From, b.To); err != nil {
			return err
		}
	}
	return nil
}

// checkDisks returns an error if a key-by-key move would fail on a disk. MIGRATE is a
// write at its source too. Small slots move faster than INFO is read, so a node is asked
// at most once in memoryfit.ReadEvery.
func (m *mover) checkDisks(ctx context.Context, move targets.Move) error {
	due := slices.DeleteFunc([]int{move.To, move.From}, func(i int) bool { return time.Since(m.diskChecked[i]) < memoryfit.ReadEvery })
	err := fanout.Each(ctx, due, fanout.NoTimeout, func(ctx context.Context, _, i int) error { return m.all.CheckPersistence(ctx, i) })
	if err != nil {
		return fanout.First(err)
	}
	for _, i := range due {
		m.diskChecked[i] = time.Now()
	}
	return nil
}

// checkDisks returns an error if an atomic move would abort a server. A source that
// cannot save may give slots away, but its replicas must be able to delete the keys.
func (r *rangeMigration) checkDisks(ctx context.Context, b Batch) error {
	return fanout.First(fanout.Each(ctx, []int{b.To, b.From}, fanout.NoTimeout, func(ctx context.Context, _, i int) error {
		if i == b.To {
			return r.all.CheckPersistence(ctx, i)
		}
		info, err := r.nodes[i].statusInfo(ctx)
		if err != nil {
			return err
		}
		return r.all.checkReplicasSave(ctx, i, info)
	}))
}

// CheckOwners returns an error unless each slot is served by the destination of its last
// move, or by a replica that has taken over from that node.
func (n *Nodes) CheckOwners(ctx context.Context, moves []targets.Move) error {
	last := map[slot.Slot]int{}
	for _, move := range moves {
		last[move.Slot] = move.To
	}
	intended := map[int][]slot.Slot{}
	for s, to := range last {
		intended[to] = append(intended[to], s)
	}
	var errs []error
	for _, to := range slices.Sorted(maps.Keys(intended)) {
		errs = append(errs, n.checkOwner(ctx, n.node(to), intended[to]))
	}
	return errors.Join(errs...)
}

func (n *Nodes) checkOwner(ctx context.Context, owner node, slots []slot.Slot) error {
	view, err := n.presentPrimary(ctx, owner.ID)
	if err != nil {
		return fmt.Errorf("cannot tell whether %s still owns the slots that moved to it: %w", owner.Addr(), err)
	}
	elsewhere := slices.DeleteFunc(slots, view.Claims)
	if len(elsewhere) == 0 {
		return nil
	}
	slices.Sort(elsewhere)
	return fmt.Errorf("slots %s moved to %s, but are no longer there: slot %d belongs to %s",
		slot.Text(slot.Ranges(elsewhere)), owner.Addr(), elsewhere[0], n.Name(view.Owner(elsewhere[0])))
}
