package main

import (
	"context"
	"fmt"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/clusternodes"
)

// refuseOpen returns an error if slots are open. The keys of an open slot may
// be on two nodes. If a plan moved the slot again, some keys would stay where
// no client looks for them. If refuseOpen cannot find out which slots are open,
// it prints a warning.
func (p *program) refuseOpen(ctx context.Context, o *planOptions) error {
	if o.topology == "" || o.plan.Current == nil {
		return nil
	}
	open, dragonfly, err := p.openSlots(ctx, o)
	if err != nil || len(open) == 0 {
		return err
	}
	err = plan.OpenSlotsError(open, dragonfly, o.plan.Current, o.topology)
	if o.whatIf != "" { // --what-if only compares, and moves nothing
		fmt.Fprintln(p.stderr, "analyze: warning:", err)
		return nil
	}
	return err
}

// openSlots returns the open slots, from the running cluster or the file in
// --topology.
func (p *program) openSlots(ctx context.Context, o *planOptions) (open []clusternodes.Open, dragonfly bool, err error) {
	if keyset.IsLive(o.topology) {
		return plan.OpenSlots(ctx, o.topology, o.reading.live.access, o.plan.Current, p.say)
	}
	text, err := readFileStart(o.topology, plan.MaxTopologyBytes)
	if err != nil {
		return nil, false, fmt.Errorf("--topology: %w", err)
	}
	open, reporter, err := clustermap.OpenSlots(text)
	if err != nil {
		return nil, false, fmt.Errorf("--topology %s: %w", o.topology, err)
	}
	if len(open) > 0 || len(o.plan.Current.Nodes) < 2 {
		return open, false, nil
	}
	which := "does not say which slots are open (half moved)"
	if reporter != "" {
		which = "names the open (half moved) slots only of " + plan.NodeName(o.plan.Current, reporter)
	}
	fmt.Fprintf(p.stderr, "analyze: %s %s; emitted scripts ask every node before they move anything\n", o.topology, which)
	return nil, false, nil
}
