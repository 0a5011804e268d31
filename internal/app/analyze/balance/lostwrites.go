package balance

import (
	"context"

	"slotbench/internal/app"
	"slotbench/internal/app/lostwrites"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/walk"
)

// judgeLostWrites refuses the moves of a report if they can lose the writes of other clients,
// and the user has not accepted that. Where it does not refuse, it warns: a command that only
// plans moves nothing, and an application may begin to write to any cluster.
func (o *round) judgeLostWrites(ctx context.Context, r *Report) error {
	if !o.pushed || o.AllowLostWrites || r.Plan.SlotsMoved == 0 || r.WhyNot != "" {
		return nil
	}
	n, err := o.connect(ctx, true)
	if err != nil {
		return err
	}
	defer n.Close()
	r.losesWrites = lostwrites.Check(ctx, n.Access(), o.plan.Current, walk.Options{})
	if ctx.Err() != nil { // the scan has not ended, so its error says nothing about the keys
		return context.Cause(ctx)
	}
	if r.losesWrites == nil || !(o.Apply || o.DryRun) {
		r.Notices.Add(product.Named("dragonfly").MigrationWarnings()...)
		return nil
	}
	r.WhyNot = "Nothing moves without " + lostwrites.Flag + "."
	r.refused = app.Usagef("the plan is refused, because %v: %s", r.losesWrites, lostwrites.Remedy)
	return nil
}
