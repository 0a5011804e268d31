// Before a run writes its first line to the log, it is refused if the user must decide something.

package keycopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/targets/admin"
)

// beginRun opens the log of the copy, reads what it says of earlier runs, and begins a run in it.
func (c *copying) beginRun(ctx context.Context, from Source) (err error) {
	now := &LogLine{Event: EventBegin, Schema: LogSchema, Time: time.Now().UTC().Format(time.RFC3339),
		Source: knownAs(ctx, from), Target: knownAs(ctx, Running(c.to.all)), Backup: c.Backup, Filters: c.filterText()}
	isNew := false
	if c.Log == "" {
		if isNew, err = c.chooseLog(ctx, now); err != nil {
			return err
		}
		if err := c.checkChosenLog(ctx, from, isNew); err != nil {
			return err
		}
	}
	r := newResumeState(c.owned, &c.Options)
	if c.journal, err = c.openOwnLog(now, r, isNew); err != nil {
		return err
	}
	r.dropDisowned()
	_, earlierKeys := c.owned.counts()
	c.continues = earlierKeys > 0 || c.owned.hasDeleted()

	relation := r.relationOf(c.Backup)
	if relation.Older && c.OnConflict != Replace {
		if err := c.warnIfDry(c.refuseOlder(ctx, from, r.newest)); err != nil {
			return err
		}
		c.warn(olderSave.Newf("this save is older than what was copied from %s, so it only adds missing keys", r.newest.sourceName()))
		c.onlyAdds = true
		now.Older = true
	}
	c.source.Lineage, c.target.Lineage = r.lineages()
	c.doubtMissingShards(relation.Partial)
	return c.journal.write(now)
}

// checkChosenLog returns an error if a copy needs the user to name its log. Otherwise it says which log it has.
func (c *copying) checkChosenLog(ctx context.Context, from Source, isNew bool) error {
	if c.Delete && c.from == nil {
		return fmt.Errorf("--delete needs --log for a backup, since the next one may have no id that leads to the same log. "+
			"Name the log of its earlier copies, if there were any. %s", c.CommandLine.to("use the log "+c.Log, "--log", c.Log))
	}
	if c.Delete && isNew && len(c.otherLogs) > 0 { // a mirror whose source has new ids would never delete its older keys
		latest := c.otherLogs[0]
		return fmt.Errorf("--delete needs --log here: the folder has the log of a copy from %s to this target, "+
			"and nothing shows that this source is the same. %s. %s", latest.newest.sourceName(),
			c.CommandLine.to("continue that copy if it is, now and in future", "--log", latest.path),
			c.CommandLine.to("begin a log for another source", "--log", c.Log))
	}
	// The user may yet name another log, to which the keys that this run
	// writes would be the target's own. So it writes none if it would fail.
	if isNew && len(c.otherLogs) > 0 && !c.OnConflict.resolves() && !c.DryRun {
		if err := c.findConflict(ctx, from); err != nil {
			return err
		}
	}
	switch {
	case isNew && (len(c.otherLogs) > 0 || c.Log != c.DefaultLog):
		c.tell(fmt.Sprintf("no log here is known to be of this source and these filters, so this copy begins %s, "+
			"and the keys of earlier copies count as the target's own. To continue a log, name it with --log", c.Log))
	case c.Log != c.DefaultLog:
		c.tell("the log of earlier copies from this source is " + c.Log)
	}
	return nil
}

// openOwnLog opens the log, and reads it into r. It returns an error if the run cannot continue that log.
func (c *copying) openOwnLog(now *LogLine, r *resumeState, isNew bool) (*journal, error) {
	j, err := openJournal(c.Log, now.Target, r, c.DryRun)
	switch {
	case err != nil:
	case r.begin == nil:
		return j, nil
	case isNew:
		return j, fmt.Errorf("another copy has just begun the log %s: start the same command again", c.Log)
	case slices.Equal(r.begin.Source, []string{snapshotFile}):
		err = fmt.Errorf("log %s: %w", c.Log, unsuitableLog("it is a snapshot"))
	case !r.takesFilters(now.Filters):
		why := fmt.Sprintf("it belongs to a copy with %s, and this one has %s", describeFilters(r.begin.Filters), describeFilters(now.Filters))
		err = fmt.Errorf("log %s: %w", c.Log, unsuitableLog(why))
	case r.switched != "" && !slices.Contains(c.Assume, AssumeUnswitched):
		err = fmt.Errorf("log %s: clients were told at %s to switch to the target, and another copy would bring back "+
			"what they have deleted there since. %s", c.Log, r.switched, c.CommandLine.to("copy again if none of them did", "--assume", AssumeUnswitched))
	}
	if _, unsuitable := errors.AsType[unsuitableLog](err); unsuitable || errors.Is(err, admin.ErrNoLog) {
		return j, fmt.Errorf("%w. %s", err, c.CommandLine.to("begin another log", "--log", freeLogName(c.Log)))
	}
	return j, err
}

// doubtMissingShards keeps a backup that may lack a shard from deleting the keys of that shard.
// lacksShard reports whether the log shows that. The doubt lasts until a backup is whole.
func (c *copying) doubtMissingShards(lacksShard bool) {
	switch {
	case c.Backup == nil || c.onlyAdds:
	case lacksShard, slices.Contains(c.Assume, AssumePartial) && len(c.Backup.Saves) > 1:
		c.source.Suspect = allSlots
	case c.Backup.Whole:
		c.source.resolve(allSlots)
	}
}

// refuseOlder returns the error for a save that is older than the newest source in the log. It is usually the result
// of a backup job that has failed. There is no error with Skip, or if the target has none of its keys, as after FLUSHALL.
func (c *copying) refuseOlder(ctx context.Context, from Source, newest *LogLine) error {
	if c.OnConflict == Skip {
		return nil
	}
	return c.preview(ctx, from, func(present []*item) error {
		return fmt.Errorf("this save is older than what was copied from %s, and the target already has the key %.200q: nothing was copied. %s. %s",
			newest.sourceName(), present[0].key,
			c.CommandLine.to("add only the missing keys", "--on-conflict", string(Skip)),
			c.CommandLine.to("roll the target back", "--on-conflict", string(Replace)))
	})
}

// findConflict returns the error with which a copy that has no keys in its log would end.
func (c *copying) findConflict(ctx context.Context, from Source) error {
	return c.preview(ctx, from, func(present []*item) (conflict error) {
		byName := map[string]*item{}
		for _, i := range present {
			byName[string(i.key)] = i
		}
		err := c.lookAtEach(ctx, lists.Map(present, itemKey), func(name []byte, s *targetValue) {
			if !s.absent && !s.equals(byName[string(name)]) {
				conflict = c.conflictError(name)
			}
		})
		return errors.Join(conflict, err)
	})
}

// preview reads the source before anything is logged or written. Several goroutines
// call each with those of its keys that the target has, of which there is at least one.
func (c *copying) preview(ctx context.Context, from Source, each func(present []*item) error) error {
	p := c.forReading()
	p.Paced = c.Paced || c.MaxLatency > 0 || c.LatencyFactor > 0 // no latency has been measured yet
	return p.pass(ctx, from, func(ctx context.Context, node int) error {
		return p.serve(ctx, node, func(_ *link, b *batch) error {
			there, err := c.to.askEach(ctx, wordExists, lists.Map(b.items, func(i item) []byte { return i.key }))
			var present []*item
			for n := range there {
				if there[n] != 0 {
					present = append(present, &b.items[n])
				}
			}
			if err != nil || len(present) == 0 {
				return err
			}
			return each(present)
		})
	})
}

func itemKey(i *item) []byte { return i.key }
