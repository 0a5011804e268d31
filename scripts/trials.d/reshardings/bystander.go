package reshardings

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

const bystanderUsage = `Changes a cluster of three nodes while loadgen run measures it:

  redis-cli  redis-cli --cluster reshard moves some slots
  atomic     Valkey's CLUSTER MIGRATESLOTS moves them
  loss       the same, and then the destination is flushed
  scale-in   the first node gives all slots away, and is removed and stopped
  failover   a replica takes over, which is no migration

The run must report exactly the slots that changed owner, and lost writes only where
there are some. It must time redis-cli within a second, and name an atomic migration.

` + trial.ServerHelp

const (
	calmTime         = 3 * time.Second // of the load before a change
	waitLimit        = time.Minute
	toleratedSeconds = 1
)

// DefineBystander defines the flags of the trial bystander, and returns it.
func DefineBystander(flags *flag.FlagSet) trial.Trial {
	trial.DefineCoarse(flags)
	only := flags.String("only", "", "the one change to try")
	flags.IntVar(&someSlots, "slots", 1500, "number of slots that move, except in scale-in")
	duration := flags.Duration("duration", 15*time.Second, "length of each run, within which its change must end")
	return trial.New(bystanderUsage, func(ctx context.Context) (err error) {
		chosen := slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return *only != "" && c.name != *only })
		if len(chosen) == 0 {
			return fmt.Errorf("-only %s: there is no such change: %w", *only, trial.ErrUsage)
		}
		table := trial.LiveTable("change   \tslots\treported\tseconds\treported\tstart seen\tlost writes")
		for _, c := range chosen {
			if failure := c.try(ctx, *duration, table); failure != nil {
				err = errors.Join(err, fmt.Errorf("%s: %w", c.name, failure))
			}
		}
		return err
	})
}

// try makes the change during a run, and judges the record.
func (c *change) try(ctx context.Context, duration time.Duration, table *trial.Table) error {
	s, err := launch(ctx, trial.Server(c.product), c.replicas)
	if err != nil {
		return err
	}
	defer s.End()
	before, err := trial.Owners(s.Addrs[1])
	if err != nil {
		return err
	}
	dir := filepath.Join(trial.Folder(), c.name)
	run, err := trial.Start(ctx, trial.Program("loadgen"), "run", "--target", s.URL(), "--rate", "1000", "--keys", "20000",
		"--duration", duration.String(), "--out", dir)
	if err != nil {
		return err
	}
	defer run.Kill()
	if err := errors.Join(run.AwaitPrinted(ctx, waitLimit, "measuring"), await.Pause(ctx, calmTime)); err != nil {
		return err
	}
	began := time.Now()
	if err := c.act(ctx, s, before[0], before[len(before)/2]); err != nil {
		return err
	}
	seconds := time.Since(began).Seconds()
	failed := run.Code() != 0
	record, err := results.ReadRun(dir)
	after, unread := trial.Owners(s.Addrs[1])
	if err := errors.Join(err, unread); err != nil {
		return err
	}
	cutOff := record.Totals.ErrorKinds["unknown"] // on their way to a node that was stopped
	if record.Totals.Errors > cutOff || (cutOff == 0 && failed != c.loses) {
		return fmt.Errorf("requests failed, or the exit code is wrong: %s", run)
	}
	var changed []int
	for i := range before {
		if before[i] != after[i] {
			changed = append(changed, i)
		}
	}
	return c.judge(record, changed, seconds, table)
}

// judge compares a record with the slots that have changed owner in the given time.
func (c *change) judge(record *results.Record, changed []int, seconds float64, table *trial.Table) error {
	if c.replicas > 0 && len(record.Migrations) == 0 && len(changed) > 0 {
		table.Row("%s\t%d\tnone", c.name, len(changed))
		return nil
	}
	if c.replicas > 0 || len(record.Events) != 1 || len(record.Migrations) != 1 || record.Migrations[0].Observed == nil {
		return fmt.Errorf("%d slots changed owner, and the events are %+v", len(changed), record.Events)
	}
	m := record.Migrations[0]
	var reported []int
	for _, r := range m.Observed.Ranges {
		for s := r[0]; s <= r[1]; s++ {
			reported = append(reported, s)
		}
	}
	table.Row("%s\t%d\t%d\t%.2f\t%.2f\t%t\t%d", c.name, len(changed), m.Slots, seconds, m.Seconds, !m.Observed.StartUnseen, m.Lost)
	switch {
	case m.Observed.Unfinished:
		return errors.New("the change outlasted the run: lengthen -duration")
	case !slices.Equal(reported, changed), m.Observed.StartUnseen, (m.Strategy == "atomic") != c.atomic:
		return fmt.Errorf("the run has observed %+v", m.Observed)
	case m.Slots != len(changed):
		return fmt.Errorf("the run counts %d slots, but %d have changed owner", m.Slots, len(changed))
	case record.Integrity == nil || record.Integrity.Keys == 0 || (m.Lost+m.Doubled > 0) != c.loses:
		return fmt.Errorf("the read-back has found %+v", record.Integrity)
	case !c.atomic && math.Abs(m.Seconds-seconds) > toleratedSeconds:
		return trial.Verdict(errors.New("the time is off by more than a second"))
	}
	return nil
}
