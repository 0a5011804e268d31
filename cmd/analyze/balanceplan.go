package main

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/human"
	"slotbench/internal/keyset"
	"slotbench/internal/slot"
)

// balancePlan reads the cluster, and makes a plan for its present state.
func (p *program) balancePlan(ctx context.Context, o *balanceOptions) (*balanceReport, error) {
	report, err := p.accuratePlan(ctx, o)
	if report != nil {
		report.WhyNot = o.whyNot(report.planReport)
		o.metrics.plan(report)
	}
	return report, err
}

// accuratePlan makes a plan from sizes that are accurate enough for the
// tolerance, and that fit the nodes' own memory statistics. If the first sizes
// are not good enough, it reads the cluster again with a larger sample.
func (p *program) accuratePlan(ctx context.Context, o *balanceOptions) (*balanceReport, error) {
	report, err := p.balancePlanOnce(ctx, o, !o.reading.live.replication)
	if report == nil || err != nil || o.reading.live.replication {
		return report, err
	}
	sample, why := o.reading.live.sample, ""
	if report.doubt != "" {
		sample, why = 1, report.doubt
	} else if off := report.BytesError / float64(max(report.Bytes, 1)); report.Sampled && !o.sampleGiven {
		sample = finerSample(sample, off, o.tolerated/2)
		why = fmt.Sprintf("the sizes are accurate to ± %s, which is too little for --tolerance %s", human.Percent(off), o.tolerance)
	}
	if sample < o.reading.live.sample || report.doubt != "" && report.MeasuredBy == measuredByAccounts {
		fmt.Fprintf(p.stderr, "analyze: %s: reading again with --sample %d\n", why, sample)
		o.reading.live.sample = sample
		report, err = p.balancePlanOnce(ctx, o, report.doubt == "")
	}
	if report != nil && err == nil && report.doubt != "" {
		err = fmt.Errorf("the sizes of the slots are not known: %s; --replication reads every key as a replica does, and balances by that", report.doubt)
	}
	return report, err
}

// finerSample returns a new sampling interval; an interval of 100 means that
// one key in 100 is measured. The arguments are the old interval, the error
// that it gave, and the largest acceptable error. The error shrinks with the
// square root of the number of measured keys.
func finerSample(sample int, got, wanted float64) int {
	if got <= wanted {
		return sample
	}
	return max(1, int(float64(sample)*(wanted/got)*(wanted/got)))
}

// balancePlanOnce reads the cluster and makes a plan. accounts reports whether
// it may use the servers' own sizes of their slots, instead of measuring keys.
func (p *program) balancePlanOnce(ctx context.Context, o *balanceOptions, accounts bool) (*balanceReport, error) {
	summary, err := p.readForPlan(ctx, &o.planOptions, []string{o.topology}, keyset.Options{Accounts: accounts})
	if summary == nil {
		return nil, err
	}
	if !summary.HasBytes && len(o.by) == 0 {
		return nil, errors.Join(err, errors.New("the servers do not answer MEMORY USAGE: allow it to this user (ACL SETUSER USER +memory|usage), "+
			"read sizes with --replication, or balance the number of keys with --by keys"))
	}
	o.stop = ctx.Done()
	search := watchSearch(p.stderr)
	plan, failure := p.planWithoutGiants(ctx, o, summary)
	search.stop()
	if failure != nil {
		return nil, errors.Join(err, failure)
	}
	report := &balanceReport{planReport: plan, MeasuredBy: measuredBySample, OpsAreMicros: summary.OpsAreMicros,
		bytesBySlot: loadsOf(summary, slot.Count(o.slots))[byBytes], doubt: doubt(summary.Inputs[0].Nodes)}
	for _, g := range o.giants {
		report.Stay = append(report.Stay, stayingSlot{g.Slot, printable(g.Key), g.String() + ". The slot stays."})
	}
	switch {
	case o.reading.live.replication:
		report.MeasuredBy = measuredByReplication
	case summary.SlotsOnly:
		report.MeasuredBy = measuredByAccounts
	}
	return report, err
}
