package tend

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/slot"
	"slotbench/targets/nodes"
)

// The limits for ending the moves that a dead balancer left unfinished.
const (
	taskPoll     = 200 * time.Millisecond
	taskPatience = 10 * time.Minute // longest wait for an atomic migration that the servers still carry out
)

// closeLeft ends the step during which a balancer died. Servers complete an
// atomic migration by themselves. If a slot was moving key by key, closeLeft
// completes or undoes the move, so that all of its keys are on one node.
func (b *Balancer) closeLeft(ctx context.Context, left LeftOpen) error {
	begun := time.Now()
	if err := b.awaitTasks(ctx, left.Slots); err != nil {
		return err
	}
	transits, err := b.nodes.Transits(ctx)
	if err != nil {
		return err
	}
	// Slots move one after the other. Besides the slots that are marked as
	// moving, only the first slot without a recorded end can be in
	// disorder: perhaps only some nodes have its new owner.
	var slots []slot.Slot
	for i, s := range left.Slots {
		if i == 0 || slices.ContainsFunc(transits, func(t nodes.Transit) bool { return t.Holds(s) }) {
			slots = append(slots, s)
		}
	}
	b.options.Say(fmt.Sprintf("the last run was interrupted while slots moved: closing %s", slot.Text(slot.Ranges(slots))))
	var faults []error
	for _, s := range slots {
		if err := b.nodes.CloseSlot(ctx, s, left.Step.From, left.Step.To); err != nil {
			faults = append(faults, err)
		}
	}
	if len(faults) > 0 { // perhaps replicas have replaced the primaries
		if err := b.putBack(ctx, left, slots); err != nil {
			return errors.Join(append(faults, err)...)
		}
	}
	return b.options.Keep(&MoveLine{Event: EventClosed, Time: stamp(time.Now()), Slots: slot.Ranges(left.Slots), Seconds: time.Since(begun).Seconds()})
}

// awaitTasks waits until no atomic migration contains any of the slots.
func (b *Balancer) awaitTasks(ctx context.Context, slots []slot.Slot) error {
	ctx, cancel := context.WithTimeoutCause(ctx, taskPatience, errors.New("an atomic migration that the last run began does not end: see CLUSTER GETSLOTMIGRATIONS, or CLUSTER MIGRATION STATUS ALL"))
	defer cancel()
	for said := false; ; said = true {
		transits, err := b.nodes.Transits(ctx)
		if err != nil {
			return err
		}
		running := slices.IndexFunc(transits, func(t nodes.Transit) bool { return t.Task != "" && slices.ContainsFunc(slots, t.Holds) })
		if running < 0 {
			return nil
		}
		if !said {
			b.options.Say(fmt.Sprintf("the servers still move slots %s for the last run: waiting until they have finished", slot.Text(transits[running].Slots)))
		}
		if err := nodes.Pause(ctx, taskPoll); err != nil {
			return err
		}
	}
}

// putBack ends the unfinished moves of slots, even if replicas have replaced
// the nodes.
func (b *Balancer) putBack(ctx context.Context, left LeftOpen, slots []slot.Slot) error {
	changes := &RunChanges{Servers: left.Servers, Slots: []ChangedSlots{{Ranges: slot.Ranges(slots), Home: left.Step.From, At: left.Step.To, Stay: true}}}
	outcome := PutBack(ctx, b.cluster, changes)
	for _, kept := range outcome.Kept {
		b.options.Say(kept)
	}
	if len(outcome.Left.Slots) > 0 {
		return fmt.Errorf("%w: %s", ErrSlotsOpen, strings.Join(outcome.Stuck, "; "))
	}
	return nil
}
