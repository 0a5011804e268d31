// With Skip, weekday folders get a log each, and a week later each path finds its log again. That
// log lists only the keys that its backup has added, so it can show neither a deletion nor a loss.
// Such a log is recognised by the names that it shares with another.

package keycopy

import (
	"os"
	"slices"
	"time"

	"slotbench/internal/keys/backupfiles"
)

// hasLookalike reports whether the backups in a log have had over half of the keys of a backup at
// another path. A few shared names do not count, since unrelated servers have those too.
func (l *foundLog) hasLookalike(now *LogLine, logs []foundLog, like *owned) bool {
	before := l.saveBefore(now)
	if before == nil {
		return false
	}
	var own *loggedNames
	for _, other := range logs {
		if !other.mayBeOf(now, nil) {
			continue
		}
		if own == nil {
			own = l.readNames(like)
		}
		theirs := other.readNames(like)
		shared := own.countSeen(theirs.copied)
		// One restore from another path must not stop a nightly copy from deleting for good.
		if takesTurns := other.begin.Backup.MayFollow(before); takesTurns {
			shared += own.countSeen(theirs.skipped)
		}
		if 2*shared > len(theirs.copied)+len(theirs.skipped) {
			return true
		}
	}
	return false
}

// saveBefore returns the latest backup in a log that a run does not merely repeat, or nil.
func (l *foundLog) saveBefore(now *LogLine) *backupfiles.Provenance {
	for _, run := range slices.Backward(l.runs) {
		if now.relationTo(run).Proof != backupfiles.SameContent {
			return run.Backup
		}
	}
	return nil
}

// loggedNames holds the hashes of the names in a log.
type loggedNames struct {
	seen    map[uint64]bool // in any run
	copied  []uint64        // the log's own keys, unless they have expired or a backup has lacked them
	skipped []uint64        // the keys that its latest run has left to the target
}

func (n *loggedNames) countSeen(names []uint64) (seen int) {
	for _, at := range names {
		if n.seen[at] {
			seen++
		}
	}
	return seen
}

// readNames returns the names in a log as far as it can be read. It hashes them as like does.
func (l *foundLog) readNames(like *owned) *loggedNames {
	names := &loggedNames{seen: map[uint64]bool{}}
	file, err := os.Open(l.path)
	if err != nil {
		return names
	}
	defer file.Close()
	keys := newOwned()
	keys.seed = like.seed
	state := &resumeState{owned: keys}
	_, _ = ReadLog(file, func(line *LogLine) error {
		if line.Event == EventBegin {
			names.skipped = nil
		}
		for _, k := range line.Keys {
			at := keys.hash(k.Name)
			names.seen[at] = true
			if line.Event == EventKept {
				names.skipped = append(names.skipped, at)
			}
		}
		return state.line(line)
	})
	nowMillis := time.Now().UnixMilli()
	for at := range keys.earlier {
		sent := keys.history.of(at)
		last := sent[len(sent)-1] // the write that has logged the key has added one
		expired := last.expireMillis != 0 && last.expireMillis < nowMillis
		if !expired && keys.ties[at]&lacked == 0 {
			names.copied = append(names.copied, at)
		}
	}
	return names
}
