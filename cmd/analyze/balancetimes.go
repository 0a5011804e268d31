package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
)

// balanceTimes holds the flags that decide when slots move.
type balanceTimes struct {
	every   time.Duration
	windows []string
	when    string
	dryRun  bool

	agenda    rebalance.Agenda
	condition rebalance.Condition
}

// defaultWhen is the default of --when if --every is set. Without such a
// condition, slots would move whenever a few keys are written.
const defaultWhen = "max/mean > 1.05"

// minEvery is the smallest value of --every.
const minEvery = time.Second

func (b *balanceTimes) add(f *pflag.FlagSet) {
	f.BoolVar(&b.dryRun, "dry-run", false, "move nothing, and say what --apply would do in the next window")
	f.DurationVar(&b.every, "every", 0, "keep running until Ctrl-C, and check the cluster again after this `time`, such as 10m")
	f.StringArrayVar(&b.windows, "window", nil, "when slots may move, such as 'Sat,Sun 02:00-05:00 Europe/Berlin'; may be repeated")
	f.StringVar(&b.when, "when", "", "how uneven the cluster must be for slots to move (default with --every: '"+defaultWhen+"')")
}

// check parses the flags.
func (b *balanceTimes) check(f *faults) {
	if b.every < 0 || b.every > 0 && b.every < minEvery {
		f.addf("--every %s: want %s or more, such as 10m", b.every, minEvery)
	}
	b.agenda = rebalance.Agenda{Every: b.every, Windows: parseWindows(f, b.windows)}
	if b.when == "" && b.every > 0 {
		b.when = defaultWhen
	}
	if b.when == "" {
		return
	}
	var err error
	if b.condition, err = rebalance.ParseCondition(b.when); err != nil {
		f.addf("--when %q: %w", b.when, err)
	}
}

// errWindow is the context's cancellation cause when a time window ends.
// No slot may move after that.
var errWindow = errors.New("the window ends")

// balance balances a cluster, once or, with --every, repeatedly. Slots move
// only within the time windows.
func (p *program) balance(ctx context.Context, flags *balanceOptions) (err error) {
	if err := flags.checkFlags(); err != nil {
		return err
	}
	if flags.metrics, err = newBalanceMetrics(flags.metricsAddr); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, flags.metrics.close()) }()
	if flags.metrics.server != nil {
		fmt.Fprintf(p.stderr, "analyze: metrics: http://%s/metrics\n", flags.metrics.server.Addr)
	}
	for last := (time.Time{}); ; last = time.Now() {
		span, err := flags.times.agenda.Next(time.Now(), last)
		if err != nil {
			return err
		}
		if flags.apply && !flags.times.dryRun || flags.times.every > 0 {
			if !p.await(ctx, span) {
				return nil // a signal is the normal way to stop a balancer that is waiting
			}
		}
		round := *flags
		flags.metrics.readings.Inc()
		flags.metrics.lastReading.SetToCurrentTime()
		if err = p.balanceOnce(ctx, &round, span); err != nil && !errors.Is(err, errWindow) {
			flags.metrics.failures.Inc()
		}
		flags.order = round.order // nodes keep their numbers in later rounds
		switch {
		case isMisuse(err), flags.times.dryRun, ctx.Err() != nil:
			return err
		case errors.Is(err, errWindow):
			fmt.Fprintln(p.stderr, "analyze: the window ends: the remaining slots move in the next one")
		case flags.times.every == 0:
			return err
		case err != nil: // the next attempt may succeed
			fmt.Fprintln(p.stderr, "analyze:", endpoint.RemoveSecrets(err.Error(), []string{flags.url}))
		}
	}
}

// longestSleep limits how long await sleeps before it rechecks the clock,
// which may have been adjusted in the meantime.
const longestSleep = time.Minute

// await waits until a time span begins. It returns false if ctx has ended.
func (p *program) await(ctx context.Context, span rebalance.Span) bool {
	if wait := time.Until(span.Begin); wait > minEvery {
		fmt.Fprintf(p.stderr, "analyze: the next check of the cluster is in %s, on %s\n", human.Seconds(wait.Seconds()), formatTime(span.Begin))
	}
	for ctx.Err() == nil && time.Until(span.Begin) > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(min(time.Until(span.Begin), longestSleep)):
		}
	}
	return ctx.Err() == nil
}

// balanceOnce reads the cluster once, and reports a plan. With --apply it also
// executes the plan.
func (p *program) balanceOnce(ctx context.Context, o *balanceOptions, span rebalance.Span) error {
	if err := o.readOwners(ctx); err != nil {
		return err
	}
	if o.apply && !o.times.dryRun {
		if err := p.apply(ctx, o, span.End); err != nil {
			return err
		}
		return p.checkStrays(ctx, o)
	}
	if o.times.dryRun {
		o.schedule(span)
	}
	if err := p.refuseOpen(ctx, &o.planOptions); err != nil {
		return err
	}
	report, err := p.balancePlan(ctx, o)
	if report == nil {
		return err
	}
	return errors.Join(err, p.print(o.format, report), report.toleranceError(&o.planOptions))
}

// assumedRate is the migration rate, in bytes per second, that a dry run assumes
// if --max-rate is not set.
const assumedRate = 16e6

// schedule sets the options that make the plan include a schedule of its moves.
func (o *balanceOptions) schedule(span rebalance.Span) {
	o.speed = speed{o.limits.BytesPerSecond, byBytes, "--max-rate"}
	if o.speed.perSecond == 0 {
		o.speed.perSecond, o.speed.from = assumedRate, "assumed; --max-rate sets it"
	}
	o.windows, o.parsedWindows, o.begin = o.times.windows, o.times.agenda.Windows, span.Begin
}

// whyNot returns the reason not to execute a plan, or "" if there is none.
func (o *balanceOptions) whyNot(r *planReport) string {
	if o.times.when != "" && r.Plan.SlotsMoved > 0 && !o.times.condition.Holds(r.Before.worst()) {
		return fmt.Sprintf("Nothing moves, because max/mean is %s and --when asks for '%s'.", formatRatio(r.Before.worst()), o.times.condition)
	}
	return ""
}
