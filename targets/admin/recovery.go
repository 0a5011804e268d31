package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Poll interval and timeout for cleaning up the moves of a dead balancer.
const (
	taskPoll    = 200 * time.Millisecond
	taskTimeout = 10 * time.Minute // longest wait for an atomic migration that is still running on the servers
)

// setSteps notes the steps that are about to begin, which have one destination.
func (h *Holder) setSteps(lines []*MoveLine) {
	h.Slots = lines[0].Slots
	h.From = lines[0].From
	h.To = lines[0].To
	h.More = map[string]SlotRanges{}
	for _, line := range lines[1:] {
		h.More[line.From] = line.Slots
	}
}

// steps returns what setSteps has noted, for a balancer that lacks the holder's log.
func (h *Holder) steps() []OpenStep {
	steps := []OpenStep{openStep(&MoveLine{Time: h.Since, Slots: h.Slots, From: h.From, To: h.To})}
	for _, from := range slices.Sorted(maps.Keys(h.More)) {
		steps = append(steps, openStep(&MoveLine{Time: h.Since, Slots: h.More[from], From: from, To: h.To}))
	}
	return steps
}

// Slots returns the slots that may be half moved.
func (l *LeftOpen) Slots() (slots []slot.Slot) {
	for _, step := range l.Steps {
		slots = append(slots, step.Left...)
	}
	slices.Sort(slots)
	return slots
}

// closeLeft ends the steps during which a balancer died, and logs that.
func (b *Balancer) closeLeft(ctx context.Context, left LeftOpen) error {
	begun := time.Now()
	end := b.closeSlots
	if b.pushed != nil {
		end = b.resumePushed
	}
	if err := end(ctx, left); err != nil {
		return err
	}
	return b.options.Keep(&MoveLine{Event: EventClosed, Time: stamp(time.Now()), Slots: slot.Ranges(left.Slots()), Seconds: time.Since(begun).Seconds()})
}

// closeSlots ends interrupted steps of Redis or Valkey. Servers complete an
// atomic migration by themselves. If slots were moving key by key, closeSlots
// completes or undoes each move, so that all keys of a slot are on one node.
func (b *Balancer) closeSlots(ctx context.Context, left LeftOpen) error {
	if err := awaitTasks(ctx, b.nodes, left.Slots(), b.options.Say); err != nil {
		return err
	}
	open, err := halfMoved(ctx, b.nodes, left.Steps)
	if err != nil {
		return err
	}
	for _, t := range open {
		b.options.Say("the last run was interrupted while slots moved: closing " + slot.Text(t.Slots))
	}
	recall(b.nodes, left.Servers, left.Steps[0].Time)
	switch err := b.nodes.CloseSlots(ctx, open, left.Steps[0].MayEvict); {
	case (hasEvicted(err) || HasLostKeys(err)) && !errors.Is(err, nodes.ErrLeftOpen):
		return err
	case hasOnlyOverwritten(err):
		b.options.Say("warning: " + err.Error())
	case err != nil:
		return errors.Join(err, ErrSlotsOpen)
	}
	return nil
}

// checkRestart returns an error if the destination of interrupted steps has restarted as a
// primary without an AOF. The keys that had reached it are then gone, from its replicas too.
func (b *Balancer) checkRestart(ctx context.Context, left LeftOpen) error {
	step := left.Steps[0]
	i := slices.IndexFunc(b.nodes.List(), func(n slot.Node) bool { return n.ID == step.To })
	began, err := time.Parse(time.RFC3339, step.Time)
	if i < 0 || err != nil || step.How == string(targets.Atomic) || b.pushed != nil {
		return nil
	}
	elapsed := time.Since(began)
	info, _ := b.nodes.Info(ctx, i) // without an answer, the uptime is unknown
	uptime, err := info.Number("uptime_in_seconds").Get()
	if err != nil || info["role"] != "master" || info.Int("aof_enabled") > 0 || time.Duration(uptime+1)*time.Second >= elapsed {
		return nil
	}
	return fmt.Errorf("%s has restarted since slots %s began to move to it, and has lost the keys that it had not saved; "+
		"no slot is open now, and the same command continues the plan", b.nodes.Name(step.To), slot.Text(slot.Ranges(left.Slots())))
}

// halfMoved returns the slots of interrupted steps that may need closing.
//
// The groups of a step move one after the other. Apart from the slots that are marked as
// moving or have keys on two nodes, only the first group not logged as moved can be
// inconsistent: some nodes may not know its new owner yet, or a failover hides its keys.
//
// The servers end an atomic step, and delete the copies. But the count of leftovers before it may
// have left a slot marked.
func halfMoved(ctx context.Context, n *nodes.Nodes, steps []OpenStep) (open []nodes.Transit, err error) {
	byKey := steps[0].How != string(targets.Atomic)
	transits, err := n.Transits(ctx)
	if err != nil {
		return nil, err
	}
	var strays []nodes.Stray
	if byKey {
		if strays, err = n.Strays(ctx); err != nil {
			return nil, err
		}
	}
	for _, step := range steps {
		var slots []slot.Slot
		for i, s := range step.Left {
			marked := slices.ContainsFunc(transits, func(t nodes.Transit) bool { return t.Holds(s) })
			if (byKey && i < nodes.MaxOpenSlots) || marked || slices.ContainsFunc(strays, func(stray nodes.Stray) bool { return stray.Slot == s }) {
				slots = append(slots, s)
			}
		}
		if len(slots) > 0 {
			open = append(open, nodes.Transit{Slots: slot.Ranges(slots), From: step.From, To: step.To})
		}
	}
	return open, nil
}

// transitLister is a cluster that knows which slots are moving.
type transitLister interface {
	Transits(ctx context.Context) ([]nodes.Transit, error)
}

var errStillMoving = errors.New("an atomic migration that the last run started has not finished: " +
	"see CLUSTER GETSLOTMIGRATIONS, or CLUSTER MIGRATION STATUS ALL")

// awaitTasks waits until no atomic migration contains any of the slots.
func awaitTasks(ctx context.Context, cluster transitLister, slots []slot.Slot, say func(string)) error {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	for said := false; ; said = true {
		transits, err := cluster.Transits(ctx)
		if err != nil {
			return err
		}
		running := slices.IndexFunc(transits, func(t nodes.Transit) bool { return t.Task != "" && slices.ContainsFunc(slots, t.Holds) })
		if running < 0 {
			return nil
		}
		if !said {
			say(fmt.Sprintf("the servers are still moving slots %s for the last run: waiting until they have finished", slot.Text(transits[running].Slots)))
		}
		if err := await.Pause(ctx, taskPoll); err != nil {
			return fmt.Errorf("%w (%w)", errStillMoving, err)
		}
	}
}
