package rollback

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// SlotChanges returns the slots that are logged as moved.
func (k *Tracker) SlotChanges() map[slot.Slot]admin.SlotChange {
	return k.pending.Undo.Changes().SlotChanges()
}

// LogServers records the servers of an attached cluster and their roles, as
// they are before the run. Of a standalone server, it records the identity.
func (k *Tracker) LogServers(ctx context.Context) error {
	k.logServer(k.identify(ctx))
	if !k.target.Attached() || !k.target.IsCluster() || k.target.About.Unseen != "" { // no run changes unseen servers
		return nil
	}
	members, err := admin.Members(ctx, k.target.Cluster)
	if err != nil {
		return fmt.Errorf("system %s: %w", k.target.Name, err)
	}
	k.pending.Undo.Servers(members)
	return nil
}

// LogMoves records which node owns each slot before the first slot moves, so
// that the slots can return by the same strategy. It also records slots that are to stay at
// their destination, because their move may be interrupted. It records nothing if a destination
// holds leftover keys.
func (k *Tracker) LogMoves(ctx context.Context, t *slot.Topology, moves []targets.Move, strategy targets.Strategy, stay bool) error {
	if err := admin.CheckLeftovers(ctx, k.target.Cluster, moves, strategy); err != nil {
		return err
	}
	changes := map[slot.Slot]admin.SlotChange{}
	for _, move := range moves {
		changes[move.Slot] = admin.SlotChange{Home: t.Nodes[move.From].ID, At: t.Nodes[move.To].ID, Stay: stay, Atomic: strategy == targets.Atomic}
	}
	return k.pending.Undo.Note(func(c *admin.RunChanges) { c.Moving(changes) })
}

// KeepSlots forgets slots that have arrived at a destination where they are to
// stay, so that nothing returns them. For slots that did not arrive, it
// restores the earlier entries, which are passed as the first argument.
func (k *Tracker) KeepSlots(before map[slot.Slot]admin.SlotChange, moves []targets.Move, moved []targets.Moved) {
	_ = k.pending.Undo.Note(func(c *admin.RunChanges) { // if this fails, a repair only checks more slots than necessary
		changes := c.SlotChanges()
		for _, move := range moves {
			if change, known := before[move.Slot]; known {
				changes[move.Slot] = change
			}
		}
		for _, move := range moved {
			delete(changes, move.Slot)
		}
		c.SetSlotChanges(changes)
	})
}

// CheckArrivals records the harm if slots that the run has moved have lost their keys since. Call it
// before the run's keys are removed, which may empty a slot too.
func (k *Tracker) CheckArrivals(ctx context.Context) {
	ctx, end := cleanup.Context(ctx)
	defer end()
	if err := admin.CheckArrivals(ctx, k.target.Cluster); err != nil {
		k.harmf("%v", err)
	}
	k.report.Notices.Add(admin.TakeEmptied(k.target.Cluster)...)
}

// ReturnSlots restores the primaries and the owners of the slots while it holds
// the lock on the cluster. If the run has lost the lock, ReturnSlots takes it
// again first.
func (k *Tracker) ReturnSlots(ctx context.Context) admin.Outcome {
	ctx, end := cleanup.Context(ctx)
	defer end()
	pending := k.pending.Undo.Changes()
	if k.forgetKeys == nil { // the keys are not logged for removal
		pending.KeptPrefix = k.prefix
	}
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout+k.slotsTime+admin.PromotionsLimit(ctx, k.target.Cluster, pending))
	defer cancel()
	if err := k.locks.Renew(ctx); err != nil && len(pending.Slots)+len(pending.Promoted) > 0 {
		return admin.Outcome{Left: pending, Stuck: []string{err.Error()}}
	}
	ctx, stop := k.locks.Under(ctx)
	defer stop()
	if !k.target.Shared() {
		return admin.RollBackOwn(ctx, k.target.Cluster, pending)
	}
	return admin.RollBack(ctx, k.target.Cluster, pending)
}

// noteEmptied adds a note for each node that had no slots before the run,
// received some, and has none again.
func (k *Tracker) noteEmptied(pending *admin.RunChanges) {
	for i, node := range k.target.Topology.Nodes {
		received := slices.ContainsFunc(pending.Slots, func(s admin.ChangedSlots) bool { return s.At == node.ID && !s.Stay })
		if received && k.target.Topology.Slots(i) == 0 {
			k.report.Notices.Addf(emptyNodeRestored, "%s has no slots, as before the run: it gave up the last one itself, "+
				"because the server turns a primary that loses its last slot into a replica (%s); it is still a primary",
				node.Addr(), targetstate.ReplicaSetting)
		}
	}
}

// CurrentMoves adapts planned moves to the current owners of the slots, and
// leaves out moves that are no longer necessary. If a replica has replaced a
// destination, the slots move to that replica.
func (k *Tracker) CurrentMoves(ctx context.Context, moves []targets.Move) (*slot.Topology, []targets.Move, error) {
	topology, err := k.target.Cluster.Topology(ctx)
	if err != nil {
		return nil, nil, err
	}
	destinations := map[int]int{} // for each planned destination, the node that serves in its place now
	var now []targets.Move
	for _, move := range moves {
		to, known := destinations[move.To]
		if !known {
			to = move.To
			if topology.Nodes[to].Away || admin.SteppedDown(ctx, k.target.Cluster, topology, to) {
				if to, err = k.successor(ctx, topology, to); err != nil {
					return nil, nil, err
				}
			}
			destinations[move.To] = to
		}
		if owner := topology.Owner(move.Slot); owner >= 0 && owner != to {
			now = append(now, targets.Move{Slot: move.Slot, From: owner, To: to})
		}
	}
	return topology, now, nil
}

// successor returns the node that has replaced the given node.
func (k *Tracker) successor(ctx context.Context, t *slot.Topology, node int) (int, error) {
	members, err := admin.Members(ctx, k.target.Cluster)
	if err != nil {
		return 0, err
	}
	id := k.pending.Undo.Serving(members, t.Nodes[node].ID)
	for i := range t.Nodes {
		if t.Nodes[i].ID == id && !t.Nodes[i].Away {
			return i, nil
		}
	}
	return 0, fmt.Errorf("%s is no longer a primary, and no node has replaced it", t.Nodes[node].Addr())
}
