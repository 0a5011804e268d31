package events

import (
	"context"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/base/await"
)

// The watch for the migrations of others ignores a slot from the moment at which a step begins to move
// it. Clients go on learning of that move, so the slot stays claimed until a program may move it again.

// claimSlots is called before a step moves slots.
func (r *Runner) claimSlots(s *step) {
	r.claimsMu.Lock()
	defer r.claimsMu.Unlock()
	r.Others.Claim(plan.SlotsOf(s.Moves))
	r.claims = append(r.claims, s)
}

// releaseSlots is called before a program begins. It releases the slots of the migrations that have
// ended, and waits until the watch has seen these.
func (r *Runner) releaseSlots(ctx context.Context) {
	r.claimsMu.Lock()
	defer r.claimsMu.Unlock()
	var going []*step
	for _, s := range r.claims {
		if !s.over.Load() {
			going = append(going, s)
			continue
		}
		_ = await.Pause(ctx, time.Until(s.Ended.Add(foreignmoves.SeenWithin)))
		r.Others.Release(plan.SlotsOf(s.Moves))
	}
	for _, s := range going { // they may share slots with the others
		r.Others.Claim(plan.SlotsOf(s.Moves))
	}
	r.claims = going
}
