// Package balance evens out a running cluster. In each round it reads the sizes
// of the slots, makes a plan, and carries the plan out in small steps, each of
// which it logs first. Package admin moves the slots of a step. It runs once,
// or in time windows.
package balance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/lostwrites"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/dflycluster"
	"slotbench/targets/nodes"
)

// errWindow is the context's cancellation cause when a time window ends.
// No slot may move after that.
var errWindow = errors.New("the window ends")

// Options say how a cluster is balanced.
type Options struct {
	URL    string
	Access inspect.Access

	Sample        int  // the first reading measures one key in Sample
	SampleGiven   bool // the user chose Sample, so it stays even if the sizes are inexact
	Replication   bool // the Host reads exact sizes, as a replica does
	ReadsRequests bool // the Host records or counts requests too

	Apply  bool // move the slots
	DryRun bool // move nothing, and report what Apply would do in the next window
	Agenda rebalance.Agenda
	When   *rebalance.Condition // how uneven the cluster must be for slots to move; may be nil

	// Plan, if not nil, holds the moves to make, in place of those that balance would choose.
	Plan *rebalance.Plan
	// AcceptDoubts makes the moves of a Plan with doubts even if they leave the cluster uneven.
	AcceptDoubts bool
	// AllowLostWrites moves slots although the servers can lose writes to the keys of others.
	AllowLostWrites bool

	Strategy targets.Strategy // "" selects the best one
	Limits   admin.BalanceLimits
	Headroom string // Limits.Free as the user wrote it
	Log      string // the audit log; "" derives its name from the URL

	AdminOffset int // as in admin.BalanceOptions
}

// Host is the program around a balancer.
type Host interface {
	// Wanted returns the plan that the user wants for these nodes. It is called
	// once in each round, which may change the result.
	Wanted(owners *slot.Topology) (*plan.Options, error)
	// Read reads the sizes of the slots, measuring one key in sample. A summary
	// together with an error means that the cluster was read only in part.
	Read(ctx context.Context, sample int, useSlotStats bool) (*keyset.Summary, error)
	// ReadSizes is like Read, but leaves out the requests, and adds nothing to the report.
	ReadSizes(ctx context.Context, sample int, useSlotStats bool) (*keyset.Summary, error)
	// Record records or counts requests as Read does, and reads no keys.
	Record(ctx context.Context) (*keyset.Summary, error)
	// Watch shows the progress of a step until end is called.
	Watch(func() live.Status) (end func())
	// Print prints the report of a round.
	Print(*Report) error
	// Say prints a message.
	Say(text string)
	// IsMisuse reports whether an error is the user's, so that no later round
	// can succeed.
	IsMisuse(error) bool
}

// round is one reading of the cluster, with the plan and the moves that follow.
type round struct {
	*Options
	host    Host
	metrics *Metrics

	plan   *plan.Options
	pushed bool           // the nodes are Dragonfly
	giants []nodes.BigKey // very large keys, whose slots do not move
}

// Run balances a cluster, once or, if the agenda says so, repeatedly. Slots
// move only within the time windows.
func Run(ctx context.Context, o *Options, host Host, metrics *Metrics) error {
	for last := (time.Time{}); ; last = time.Now() {
		span, err := o.Agenda.Next(time.Now(), last)
		if err != nil {
			return err
		}
		if o.Apply && !o.DryRun || o.Agenda.Every > 0 {
			if !awaitSpan(ctx, span, host.Say) {
				return nil // a signal is the normal way to stop a balancer that is waiting
			}
		}
		metrics.readings.Inc()
		metrics.lastReading.SetToCurrentTime()
		r := &round{Options: o, host: host, metrics: metrics}
		if err = r.run(ctx, span); err != nil && !errors.Is(err, errWindow) {
			metrics.failures.Inc()
		}
		switch {
		case host.IsMisuse(err), admin.HasLostKeys(err), o.DryRun, ctx.Err() != nil:
			return err
		case errors.Is(err, errWindow):
			host.Say("the window ends: the remaining slots move in the next one")
		case o.Agenda.Every == 0:
			return err
		case err != nil: // the next attempt may succeed
			host.Say(endpoint.RemoveSecrets(err.Error(), []string{o.URL}))
		}
	}
}

// longestSleep limits how long awaitSpan sleeps before it rechecks the clock,
// which may have been adjusted in the meantime.
const longestSleep = time.Minute

// awaitSpan waits until a time span begins. It returns false if ctx has ended.
func awaitSpan(ctx context.Context, span rebalance.Span, say func(string)) bool {
	if wait := time.Until(span.Begin); wait > time.Second {
		say(fmt.Sprintf("the next check of the cluster is in %s, on %s",
			human.Seconds(wait.Seconds()), plan.FormatTime(span.Begin)))
	}
	for ctx.Err() == nil && time.Until(span.Begin) > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(min(time.Until(span.Begin), longestSleep)):
		}
	}
	return ctx.Err() == nil
}

// run reads the cluster once, and reports a plan. With --apply it also
// executes the plan.
func (o *round) run(ctx context.Context, span rebalance.Span) error {
	if o.Apply && !o.DryRun {
		o.awaitNewNodes(ctx)
	}
	if err := o.readOwners(ctx); err != nil {
		if o.Apply && isDenial(err) {
			return o.withRights(ctx, err)
		}
		return err
	}
	if o.Apply && !o.DryRun {
		if err := o.apply(ctx, span.End); err != nil {
			return err
		}
		return errors.Join(o.checkStrays(ctx), o.unfinishedError())
	}
	if o.DryRun {
		o.schedule(span)
	}
	if open, err := o.openSlots(ctx); err != nil {
		return err
	} else if len(open) > 0 {
		return plan.OpenSlotsError(open, o.pushed, o.plan.Current, o.URL)
	}
	report, err := o.makePlan(ctx)
	if report == nil {
		return err
	}
	if o.DryRun && report.Plan.SlotsMoved > 0 {
		err = errors.Join(err, o.checkRights(ctx, false))
	}
	report.howToApply = o.howToApply(report)
	if report.losesWrites != nil {
		err = errors.Join(err, report.refused)
	}
	return errors.Join(err, o.host.Print(report), report.ToleranceError(o.plan))
}

// unfinishedError returns an error if slots of a given plan have stayed because of big keys.
func (o *round) unfinishedError() error {
	if o.Plan == nil || len(o.giants) == 0 {
		return nil
	}
	return fmt.Errorf("%s of the plan did not move, because of big keys: split or delete them, or raise cluster-node-timeout "+
		"on all nodes, and run the command again", human.Counted(len(o.giants), "slot"))
}

// howToApply says how a command that only plans becomes one that moves slots.
func (o *Options) howToApply(r *Report) string {
	switch {
	case o.DryRun && o.Apply:
		return "leave out --dry-run"
	case o.DryRun:
		return "replace --dry-run by --apply"
	case r.losesWrites != nil:
		return "add --apply to the command, and " + lostwrites.Flag + " to accept that Dragonfly can lose writes"
	}
	return "add --apply to the command"
}

// assumedRate is the migration rate, in bytes per second, that a dry run assumes
// if --max-rate is not set.
const assumedRate = 16e6

// schedule sets the options that make the plan include a schedule of its moves.
func (o *round) schedule(span rebalance.Span) {
	o.plan.Speed = plan.Speed{PerSecond: o.Limits.BytesPerSecond, Unit: plan.Bytes, From: "--max-rate"}
	if o.plan.Speed.PerSecond == 0 {
		o.plan.Speed.PerSecond = assumedRate
		o.plan.Speed.From = "assumed; --max-rate sets it"
	}
	o.plan.Windows = o.Agenda.Windows
	o.plan.Begin = span.Begin
}

// whyNot returns the reason not to execute a plan, or "" if there is none.
func (o *round) whyNot(r *plan.Report) string {
	if o.When != nil && r.Plan.SlotsMoved > 0 && !o.When.Holds(r.Before.Worst()) {
		return fmt.Sprintf("Nothing moves, because the slot skew is %s and --when asks for '%s'.",
			plan.FormatRatio(r.Before.Worst()), o.When)
	}
	return ""
}

// SlotPriceBytes is the fixed cost of moving a slot, in bytes. About as many
// bytes could move while the new owner is announced to every node. Because of
// this cost, the plan prefers a few heavy slots to many light ones.
const SlotPriceBytes = 64 << 10

// If a single slot makes its node the fullest, that node's load may exceed the
// slot's load by giantTolerance.
const giantTolerance = 0.1

// readOwners reads the owners of the slots, and asks which plan is wanted for them.
func (o *round) readOwners(ctx context.Context) error {
	owners, err := o.owners(ctx)
	if err != nil {
		return err
	}
	if err := plan.RefuseEmulated(ctx, o.URL, o.Access, owners); err != nil {
		return err
	}
	if o.plan, err = o.host.Wanted(owners); err != nil {
		return err
	}
	if len(owners.Nodes) < 2 {
		return fmt.Errorf("%s is not a cluster of several nodes: there is nowhere to move a slot", keyset.Redacted(o.URL))
	}
	o.plan.RoundTrip = inspect.Cluster{URL: o.URL, Access: o.Access}.RoundTrip(ctx, owners)
	if o.Plan == nil {
		SetRules(o.plan)
	}
	return nil
}

// The defaults of the balancer's plans and limits.
const (
	// DefaultTolerance is how far a node may exceed its fair share.
	DefaultTolerance = rebalance.BalancerTolerance
	// DefaultShare is the fraction of each node's time that key-by-key moves may take.
	DefaultShare    = 0.5
	DefaultLagBytes = 64_000_000
	DefaultHeadroom = 0.1
)

// DefaultLimits returns the limits that apply unless the user sets others.
func DefaultLimits() admin.BalanceLimits {
	return admin.BalanceLimits{Share: DefaultShare, LagBytes: DefaultLagBytes, Free: DefaultHeadroom}
}

// SetRules sets what the balancer's plans have in common. The slot of its lock stays,
// unless its node leaves.
func SetRules(o *plan.Options) {
	if lock := admin.LockSlot(); len(o.Remove) == 0 || !slices.Contains(o.Remove, o.Current.Owner(lock)) {
		o.Pinned = append(o.Pinned, slot.Range{First: lock, Last: lock})
	}
	o.SlotPrice = SlotPriceBytes
	o.GiantTolerance = giantTolerance
}

func (o *round) owners(ctx context.Context) (*slot.Topology, error) {
	t, err := inspect.Cluster{URL: o.URL, Access: o.Access}.Topology(ctx)
	if dflycluster.IsUnconfigured(err) {
		return nil, fmt.Errorf("%s: %w. If it has restarted during a migration, the old configuration may lose keys: "+
			"to get the right one, run balance with another node's URL and --apply --log %s", keyset.Redacted(o.URL), err, o.logPath())
	}
	if err != nil {
		return nil, fmt.Errorf("%s: CLUSTER nodes: %w", keyset.Redacted(o.URL), err)
	}
	return t, nil
}

// openSlots returns the open slots, and notes whether the nodes are Dragonfly.
func (o *round) openSlots(ctx context.Context) (open []clusternodes.Open, err error) {
	open, o.pushed, err = plan.OpenSlots(ctx, o.URL, o.Access, o.plan.Current, o.host.Say)
	return open, err
}
