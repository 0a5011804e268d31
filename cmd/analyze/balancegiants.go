package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/keyset"
	"slotbench/internal/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// maxGiantRounds limits the number of plans. A plan that moves slots with keys
// that are too large to move is replaced by a new one without these slots.
const maxGiantRounds = 8

// stayingSlot is a slot that does not move because one of its keys is too large.
type stayingSlot struct {
	Slot slot.Slot `json:"slot"`
	Key  string    `json:"key"`
	Why  string    `json:"why"`
}

// planWithoutGiants makes a plan that does not move slots with very large keys,
// since the transfer of such a key would block its node for too long.
func (p *program) planWithoutGiants(ctx context.Context, o *balanceOptions, summary *keyset.Summary) (*planReport, error) {
	for range maxGiantRounds {
		plan, err := newPlanReport(&o.planOptions, summary)
		if err != nil {
			return nil, err
		}
		var heavy []slot.Slot
		bytes := loadsOf(summary, slot.Count(o.slots))[byBytes]
		for m := range plan.file.Slots() {
			if bytes[m.Slot] >= nodes.GiantBytes {
				heavy = append(heavy, m.Slot)
			}
		}
		if len(heavy) == 0 {
			return plan, nil
		}
		giants, err := o.giantsIn(ctx, heavy)
		if err != nil {
			fmt.Fprintf(p.stderr, "analyze: warning: cannot find out whether the heavy slots of the plan have keys that are too large to move: %s\n", err)
		}
		if err != nil || len(giants) == 0 {
			return plan, nil
		}
		for _, g := range giants {
			if !slices.ContainsFunc(o.giants, func(known nodes.Giant) bool { return known.Slot == g.Slot }) {
				o.giants, o.pinned = append(o.giants, g), append(o.pinned, slot.Range{First: g.Slot, Last: g.Slot})
			}
		}
	}
	return nil, errors.New("too many slots have keys that are too large to move: name those that are to stay with --pin")
}

// giantsIn returns the keys in these slots that are too large to move. It
// returns none if slots move atomically, since the servers then send a large key
// in pieces.
func (o *balanceOptions) giantsIn(ctx context.Context, slots []slot.Slot) ([]nodes.Giant, error) {
	access := o.reading.live.access
	n, err := redis.Connect(ctx, o.url, redis.AttachOptions{TLS: access.TLS, Reach: access.Reach})
	if err != nil {
		return nil, err
	}
	defer n.Close()
	if o.strategy != targets.KeyByKey {
		d, err := n.Describe(ctx)
		if err != nil {
			return nil, err
		}
		if slices.Contains(d.Can.Strategies, targets.Atomic) {
			return nil, nil // servers send a key in pieces
		}
	}
	return n.Giants(ctx, slots)
}
