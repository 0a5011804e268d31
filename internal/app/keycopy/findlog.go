// A log belongs to one source, and only that source updates the keys in it. A
// running source is known by its addresses, and a backup by its provenance or its keys.
// Any other source gets a log of its own, to which those keys are the target's.

package keycopy

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/keys/backupfiles"
)

// relationTo compares the source of a run with that of an earlier one, by their first lines.
func (l *LogLine) relationTo(earlier *LogLine) backupfiles.Relation {
	switch {
	case l.Backup != nil && earlier.Backup != nil:
		return l.Backup.RelationTo(earlier.Backup)
	case overlap(l.Source, earlier.Source): // version 1 knows a backup only by the names of its files
		return backupfiles.Relation{Proof: backupfiles.SamePath}
	}
	return backupfiles.Relation{}
}

// continues reports whether the evidence shows that a run has the source of an earlier one, in no older state.
func (l *LogLine) continues(earlier *LogLine) bool {
	r := l.relationTo(earlier)
	return r.Proof != backupfiles.NoProof && !r.Older
}

// hasPath reports whether the source of a run is a backup that has not come through a pipe.
func (l *LogLine) hasPath() bool {
	if l.Backup == nil {
		return false
	}
	return slices.ContainsFunc(l.Backup.Saves, func(s backupfiles.SaveFacts) bool { return s.Path != "" })
}

// sourceName returns the source in the first line of a run, for a message.
func (l *LogLine) sourceName() string {
	if l.Backup != nil {
		return l.Backup.Name()
	}
	return strings.Join(l.Source, ", ")
}

// foundLog is the log of earlier copies to the target.
type foundLog struct {
	path     string
	begin    *LogLine   // of its latest run
	runs     []*LogLine // the first line of each
	modified time.Time
	// guessedBy holds the values of the backup whose keys alone have chosen this log. It is nil otherwise.
	guessedBy map[uint64]version
}

// findLogs returns the logs of copies to a target in a folder. It finds them even
// if different nodes are the primaries now.
func findLogs(folder string, target []string) (found []foundLog) {
	entries, _ := os.ReadDir(folder) // opening the log reports a folder that is of no use
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), "copy-") || filepath.Ext(entry.Name()) != logSuffix {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		runs, err := readBegins(path)
		if err != nil || len(runs) == 0 || !overlap(runs[len(runs)-1].Target, target) {
			continue // a file that cannot be read is not the log of this copy
		}
		if info, err := os.Stat(path); err == nil {
			found = append(found, foundLog{path: path, begin: runs[len(runs)-1], runs: runs, modified: info.ModTime()})
		}
	}
	return found
}

const logSuffix = ".jsonl"

// chooseLog returns the log that a run continues, or else a free name like the usual one, with a nil begin.
func chooseLog(now *LogLine, logs []foundLog, usual string) foundLog {
	own := slices.DeleteFunc(slices.Clone(logs), func(l foundLog) bool { return !now.continues(l.begin) })
	if len(own) == 0 {
		path := usual
		for n := 2; ; n++ {
			if runs, _ := readBegins(path); len(runs) == 0 { // opening it reports any error
				return foundLog{path: path}
			}
			path = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(usual, logSuffix), n, logSuffix)
		}
	}
	return slices.MaxFunc(own, func(a, b foundLog) int {
		toA, toB := now.relationTo(a.begin), now.relationTo(b.begin)
		return cmp.Or(
			prefer(!a.begin.Named, !b.begin.Named),
			prefer(!toA.Partial, !toB.Partial),
			cmp.Compare(toA.Proof, toB.Proof),
			prefer(a.begin.Backup != nil, b.begin.Backup != nil),
			prefer(a.begin.continues(b.begin), b.begin.continues(a.begin)), // the later save
			prefer(a.path == usual, b.path == usual),
			a.modified.Compare(b.modified),
		)
	})
}

// prefer orders false before true.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// resume opens the log of the copy, and begins a run in it. It returns what the log says of earlier runs.
func (c *copying) resume(ctx context.Context, from Source) (_ *resumeState, err error) {
	named := c.Log != ""
	now := &LogLine{Event: EventBegin, Schema: LogSchema, Time: time.Now().UTC().Format(time.RFC3339), Named: named,
		Source: knownAs(ctx, from), Target: knownAs(ctx, Running(c.to.all)), Backup: c.Backup, Filters: c.filterText()}
	var logs []foundLog
	if c.DefaultLog != "" {
		logs = findLogs(filepath.Dir(c.DefaultLog), now.Target)
	}
	var chosen foundLog
	if !named {
		if chosen, err = c.reconsider(ctx, from, now, logs, chooseLog(now, logs, c.DefaultLog)); err != nil {
			return nil, err
		}
		switch c.Log = chosen.path; {
		case c.Log == c.DefaultLog:
		case chosen.begin == nil:
			c.tell(fmt.Sprintf("%s is the log of another source, or of a later save: this copy has the log %s", c.DefaultLog, c.Log))
		default:
			c.tell("the log of earlier copies between these servers is " + c.Log)
		}
	}
	f := runFacts{
		namesLog:      named,
		assumeDeleted: slices.Contains(c.Assume, AssumeDeleted),
		onConflict:    c.OnConflict,
	}
	f.lookalike = f.fillsIn() && chosen.hasLookalike(now, logs, c.owned)
	r, err := c.beginRun(ctx, from, now, chosen, f)
	if err != nil {
		return nil, err
	}
	c.others = newOtherLogs(now, logs, c.Log)
	if c.facts.match == declared || (!named && c.Backup != nil) {
		c.others.lendTo(c.owned)
	}
	return r, nil
}

// beginRun reads the log, completes the facts from it, and sets the permissions of the run.
// Unless the run is refused, it then writes its first line.
func (c *copying) beginRun(ctx context.Context, from Source, now *LogLine, chosen foundLog, f runFacts) (_ *resumeState, err error) {
	r := &resumeState{owned: c.owned, now: *now, byPath: f.fillsIn() && now.hasPath()}
	if c.journal, err = openJournal(c.Log, now.Target, r, c.DryRun); err != nil {
		return nil, err
	}
	last := r.begin
	if last != nil {
		now.Named = last.Named
		c.oldLog = last.Schema == 1
		f.match = chosen.matchOf(now, last)
		f.older = f.match == declared && now.relationTo(last).Older
		f.afterGuess = r.guessed
		f.moved = r.hasMoved(now)
	}
	c.facts = f
	c.may = permissionsOf(f)
	switch {
	case f.match == proved:
	case f.match == guessed:
		now.Guessed = true
		if err := c.logLacked(chosen.guessedBy); err != nil {
			return nil, err
		}
	case !f.namesLog: // another copy has just taken the name
		return nil, errOtherCopy(c.Log, last)
	case !c.may.update:
		if err := c.refuseOlder(ctx, from, c.may, last, c.Log); err != nil {
			return nil, err
		}
		c.warn(olderSave.Newf("this save is older than the one that was copied from %s, so it only adds missing keys", last.sourceName()))
		now.Source, now.Backup = last.Source, last.Backup // the next run is compared with the newest save too
	default:
		c.warn(sourceDeclared.Newf("--log declares that this source continues the copy from %s, although nothing else shows that: "+
			"the keys that were copied from there are updated, or deleted if it lacks them", last.sourceName()))
	}
	r.start(now)
	c.relation = r.relation
	return r, c.journal.write(now)
}

// matchOf returns why a run continues the log. last is its latest run now that it is locked:
// a guess no longer holds if another source has been copied since the log was chosen.
func (l *foundLog) matchOf(now, last *LogLine) match {
	switch {
	case now.continues(last):
		return proved
	case l.guessedBy != nil && last.relationTo(l.begin).Proof == backupfiles.SameContent:
		return guessed
	}
	return declared
}

// warnOfOldLog warns if keys are updated or deleted on the word of a log that cannot tell sources apart.
func (c *copying) warnOfOldLog() {
	if c.oldLog && c.count.Updated.Load()+c.count.Deleted.Load() > 0 {
		c.warn(oldLogContinued.Newf("%s is from an earlier release, and records neither paths nor filters. So this copy updates and deletes "+
			"its keys, even if they came from another backup or with other filters. Repeating the earlier command once records both", c.Log))
	}
}

// knownAs returns the names by which the log of a copy identifies the source or
// target. For a file these are its names, otherwise the addresses of all nodes.
// The addresses include replicas, since a replica may be the primary in the
// next run.
func knownAs(ctx context.Context, side Source) []string {
	names := side.Names()
	source, isRunning := side.(running)
	if !isRunning {
		return names
	}
	add := func(addr string) {
		if !slices.Contains(names, addr) {
			names = append(names, addr)
		}
	}
	for i := range source.nodes.List() {
		if source.nodes.Access().Cluster {
			view, err := source.nodes.View(ctx, i)
			if err != nil {
				continue
			}
			for _, node := range view.Servers() {
				add(node.Addr())
			}
			for _, p := range view.Failed {
				add(p.Addr())
			}
			break
		}
		if info, err := source.nodes.Info(ctx, i); err == nil {
			for _, r := range info.Replicas() {
				add(r.Addr())
			}
		}
	}
	return names
}

// readBegins returns the lines with EventBegin in a log. It parses no other lines.
func readBegins(path string) (all []*LogLine, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, 1<<16), math.MaxInt)
	for lines.Scan() {
		if bytes.HasPrefix(lines.Bytes(), []byte(`{"event":"begin"`)) {
			var l LogLine
			if json.Unmarshal(lines.Bytes(), &l) == nil {
				all = append(all, &l)
			}
		}
	}
	return all, lines.Err()
}
