package keycopy

import (
	"os"
	"slices"
	"sync"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/text/shell"
)

// otherLogs holds the logs of the other copies to the target that lie in the folder of
// Options.DefaultLog. A key belongs to one log: the one that has written it last.
type otherLogs struct {
	now  *LogLine // first line of this run
	logs []foundLog

	mu        sync.Mutex
	conflicts map[uint64]bool // hashes of the keys that the target had as its own
}

// newOtherLogs returns those of some logs that are not the copy's own.
func newOtherLogs(now *LogLine, logs []foundLog, own string) *otherLogs {
	ownInfo, _ := os.Stat(own) // a dry run may have none
	logs = slices.DeleteFunc(logs, func(l foundLog) bool {
		info, err := os.Stat(l.path)
		return err != nil || os.SameFile(info, ownInfo)
	})
	return &otherLogs{now: now, logs: logs, conflicts: map[uint64]bool{}}
}

// read calls use with the log and its keys, which it hashes as like does. It takes no
// lock, since that could make another copy fail. It skips a log that no copy can continue.
func (l *foundLog) read(like *owned, use func(j *journal, keys *owned) error) error {
	file, err := os.Open(l.path)
	if err != nil {
		return nil
	}
	defer file.Close()
	keys := newOwned()
	keys.seed = like.seed
	size, err := ReadLog(file, (&resumeState{owned: keys}).line)
	if err != nil {
		return nil
	}
	return use(&journal{file: file, size: size}, keys)
}

// lendTo lets a copy update the keys that its source has written under other logs: as an
// older save, as a single shard, or in an attempt that ended with a conflict.
func (o *otherLogs) lendTo(own *owned) {
	for _, l := range o.logs {
		if l.begin.Schema > 1 && !l.begin.Named && o.now.continues(l.begin) {
			_ = l.read(own, func(_ *journal, keys *owned) error {
				own.borrow(keys)
				return nil
			})
		}
	}
}

// noteConflict records that the target has a key as its own.
func (o *otherLogs) noteConflict(at uint64) {
	if o == nil || len(o.logs) == 0 {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.conflicts[at] = true
}

// settleOtherLogs tells the user which other log has the keys that were in conflict. It also
// takes the keys that this copy has written out of the other logs. Their copies would
// otherwise delete them, or take them to be unchanged. No pass may be under way.
func (c *copying) settleOtherLogs() {
	if c.others == nil {
		return
	}
	for _, l := range c.others.logs {
		related := c.others.now.relationTo(l.begin).Proof != backupfiles.NoProof
		if len(c.others.conflicts) == 0 && !related { // reading it takes about as long as its copy did
			continue
		}
		if err := l.read(c.owned, func(j *journal, keys *owned) error { return c.settleLog(&l, j, keys) }); err != nil {
			c.warn(otherLogStale.Newf("another log still lists keys that this copy has overwritten: %v. Repeat its copy with --verify", err))
		}
	}
	clear(c.others.conflicts)
}

func (c *copying) settleLog(l *foundLog, j *journal, keys *owned) error {
	var conflicts tally
	var taken []LogKey
	err := j.earlier(func(k LogKey) error {
		if !keys.isLeft(k.Name) {
			return nil
		}
		delete(keys.earlier, keys.hash(k.Name))
		if c.others.conflicts[keys.hash(k.Name)] {
			conflicts.add(k.Name)
		}
		if _, ours := c.owned.find(k.Name); ours {
			taken = append(taken, LogKey{Name: k.Name})
		}
		return nil
	})
	switch {
	case conflicts.keys == 0:
	case c.others.now.relationTo(l.begin).Older:
		c.warn(keysOfOtherSource.Newf("keys that were copied from a later save, %s, count as the target's own (%d), such as %.200q. "+
			"To go back to this save, which deletes the later keys, pass --log %s --on-conflict replace",
			l.begin.sourceName(), conflicts.keys, conflicts.example, shell.Word(l.path)))
	case c.others.now.Named && c.others.now.continues(l.begin): // the user has left that log on purpose
		c.warn(keysOfOtherSource.Newf("keys that were copied with the log %s count as the target's own (%d), such as %.200q. To move them "+
			"to this log, pass --on-conflict replace once", shell.Word(l.path), conflicts.keys, conflicts.example))
	default:
		c.warn(keysOfOtherSource.Newf("keys that were copied from %s count as the target's own (%d), such as %.200q. If this source is "+
			"a later state of that one, and is to update and delete its keys, pass --log %s from now on",
			l.begin.sourceName(), conflicts.keys, conflicts.example, shell.Word(l.path)))
	}
	if err != nil || len(taken) == 0 || c.DryRun {
		return err
	}
	return giveUp(l.path, "written by another copy", taken)
}
