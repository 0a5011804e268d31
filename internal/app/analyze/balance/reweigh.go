package balance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
)

// Clients write while slots move, so the sizes from which a plan was made are old when it ends.
// But reading all keys again takes about as long as moving a tenth of them. So the balancer first
// asks the nodes for their totals. If these confirm the plan, its figures stand. The totals would be
// no better, since they include memory that belongs to no key.
//
// Otherwise either the keys have changed, or a node has memory that is not theirs. Only the first
// reading can tell, so the balancer repeats it, unless that has used replication, or has scanned
// more than MaxRescannedKeys. The result is then only expected.

// MaxRescannedKeys is the size of the largest cluster that is scanned again after the moves.
const MaxRescannedKeys = 1_000_000

// reweigh confirms the planned imbalance by keys and bytes, or replaces it with that of a new reading.
// The argument failure is the error with which the moves have ended.
func (o *round) reweigh(ctx context.Context, r *Report, failure error) {
	isSize := func(name string) bool { return name == plan.Keys.String() || name == plan.Bytes.String() }
	a := r.Applied
	if a == nil || a.Slots == 0 || !slices.ContainsFunc(r.BalancedBy, isSize) {
		return
	}
	if failure != nil {
		a.SizesUnmeasured = endedEarly
		return
	}
	if totals, err := o.weighNodes(ctx); err == nil {
		if limit := min(o.plan.Tolerance, DefaultTolerance) / 2; r.Drift(totals) < limit {
			a.SizesConfirmedWithin = limit
			return
		}
	}
	summary, err := o.readAgain(ctx, r)
	if err != nil {
		a.SizesUnmeasured = endpoint.RemoveSecrets(err.Error(), []string{o.URL})
		return
	}
	a.After = r.Reweighed(summary)
	a.SizesMeasured = true
	o.metrics.setImbalance(r, a.After)
}

// checkRepeatable returns an error if the reading for a plan is too costly to repeat.
func (r *Report) checkRepeatable() error {
	const advice = "; the command measures it without --apply"
	switch {
	case r.MeasuredBy == measuredByReplication:
		return errors.New("every primary would have to send all its keys again" + advice)
	case r.MeasuredBy == measuredBySample && r.Keys > MaxRescannedKeys:
		return errors.New("it takes another scan of " + human.Counted(r.Keys, "key") + advice)
	}
	return nil
}

// reading holds the arguments of Host.Read.
type reading struct {
	sample       int
	useSlotStats bool
}

// readAgain reads the sizes as they were read for a plan, so that the two are comparable.
func (o *round) readAgain(ctx context.Context, r *Report) (summary *keyset.Summary, err error) {
	if err := r.checkRepeatable(); err != nil {
		return nil, err
	}
	o.host.Say("measuring the slots again")
	if r.reading != nil {
		summary, err = o.host.ReadSizes(ctx, r.reading.sample, r.reading.useSlotStats)
	} else {
		summary, _, err = o.weighMoves(ctx)
	}
	if err = cmp.Or(context.Cause(ctx), err); err == nil && slices.Contains(r.BalancedBy, plan.Bytes.String()) {
		err = checkBytes(summary)
	}
	return summary, err
}

// checkBytes returns an error if the bytes of a reading would not do for a plan either.
func checkBytes(s *keyset.Summary) error {
	switch {
	case s.Unsized > 0:
		return fmt.Errorf("%w for %s", ErrNoSizes, human.Counted(s.Unsized, "key"))
	case !s.HasBytes:
		return ErrNoSizes
	}
	if mismatch := sizeMismatch(s.Servers()); mismatch != "" {
		return errors.New(mismatch)
	}
	return nil
}
