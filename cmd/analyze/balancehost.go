package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/shell"
)

// balanceHost gives a balancer the flags and the streams of the program.
type balanceHost struct {
	program *program
	flags   planOptions // as they were given
	round   planOptions // parsed for the nodes of the present round
	applies bool
	hasPlan bool // the moves are given, so that the sizes only set their pace
}

// Wanted implements balance.Host.
func (h *balanceHost) Wanted(owners *slot.Topology) (*plan.Options, error) {
	h.round = h.flags
	h.round.plan.SetTopology(owners)
	h.flags.plan.Order = h.round.plan.Order // nodes keep their numbers in later rounds
	if err := h.round.validate([]string{h.round.topology}, time.Now()); err != nil {
		return nil, err
	}
	if i := slices.Index(h.round.plan.Weights, 0); i >= 0 && len(owners.Nodes) > 1 {
		return nil, app.Usagef("--weights: node %d has weight 0; to empty a node, use "+shell.Program("analyze")+" plan --remove", i)
	}
	return &h.round.plan, nil
}

// Read implements balance.Host.
func (h *balanceHost) Read(ctx context.Context, sample int, useSlotStats bool) (*keyset.Summary, error) {
	h.round.reading.live.sample = sample
	h.program.inputs = nil // a report is about the latest reading
	h.program.notices = nil
	summary, err := h.program.readForPlan(ctx, &h.round, []string{h.round.topology}, keyset.Options{
		UseSlotStats: useSlotStats,
		Rough:        h.hasPlan,
	})
	if h.applies { // the report comes too late to stop the moves
		for _, n := range h.program.notices.Serious() {
			h.Say(human.NoticeLine(n).Cleaned().Text)
		}
	}
	if summary != nil && summary.Keys > 0 && !summary.HasBytes && len(h.round.by) == 0 {
		return nil, errors.Join(err,
			fmt.Errorf("%w: balance the number of keys with --by keys, "+
				"or allow it to this user where an ACL forbids it (+memory|usage ~*)", balance.ErrNoSizes))
	}
	return summary, err
}

// ReadSizes implements balance.Host.
func (h *balanceHost) ReadSizes(ctx context.Context, sample int, useSlotStats bool) (*keyset.Summary, error) {
	p := h.program
	inputs, described, notices := slices.Clone(p.inputs), slices.Clone(p.described), slices.Clone(p.notices)
	defer func() { p.inputs, p.described, p.notices = inputs, described, notices }()
	reading := h.round.reading
	reading.live.sample = sample
	reading.monitor = 0
	return p.read(ctx, &reading, []string{h.round.topology}, keyset.Options{UseSlotStats: useSlotStats, Rough: h.hasPlan})
}

// Record implements balance.Host.
func (h *balanceHost) Record(ctx context.Context) (*keyset.Summary, error) {
	reading := h.round.reading
	reading.monitorOnly = true
	inputs := []string{h.round.topology}
	return h.program.read(ctx, &reading, inputs, keyset.Options{SplitOps: true, CountFor: h.round.counting(inputs)})
}

// Watch implements balance.Host.
func (h *balanceHost) Watch(poll func() live.Status) (end func()) {
	return h.program.progress.Watch(poll)
}

// Print implements balance.Host.
func (h *balanceHost) Print(r *balance.Report) error { return h.program.print(h.flags.output, r) }

// Say implements balance.Host.
func (h *balanceHost) Say(text string) { h.program.say(text) }

// IsMisuse implements balance.Host.
func (h *balanceHost) IsMisuse(err error) bool { return isMisuse(err) }
