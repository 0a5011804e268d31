package keycopy

// match says why a run uses its log.
type match int

const (
	proved   match = iota // the log is new, or addresses, ids, paths or contents show that it is the source's
	guessed               // only the keys of a backup suggest that it continues the log
	declared              // only Options.Log says so
)

// runFacts holds all that decides what a run may do to the target.
type runFacts struct {
	match         match
	afterGuess    bool // an earlier run in the log was guessed
	lookalike     bool // it fills in keys beside a backup with another log: see foundLog.hasLookalike
	older         bool // the backup is older than the newest save that was copied
	moved         bool // it is a pipe, or at another path than the save before it
	namesLog      bool // the user has set Options.Log
	assumeDeleted bool
	onConflict    Conflict
}

// fillsIn reports whether the user seems to restore missing keys, rather than to mirror a source.
func (f runFacts) fillsIn() bool { return f.onConflict == Skip && !f.namesLog }

// permissions says what a run may do. Single keys may still be exempt: see tie and author.
type permissions struct {
	add          bool // write missing keys; otherwise the run is refused, unless the target lacks all of them
	update       bool // overwrite the keys in the log
	delete       bool // delete those that the source no longer has
	deleteLacked bool // also those that were spared: see EventLacked
	spare        bool // instead of deleting keys, log them as lacked
}

// permissionsOf is the one place that decides whether a run may add, update or delete.
func permissionsOf(f runFacts) (may permissions) {
	// An older save is usually the result of a backup job that has failed. So the
	// user must say whether it is to fill in keys, or to roll the target back.
	may.add = !f.older || f.onConflict.resolves()
	may.update = !f.older || f.onConflict == Replace

	// A second backup must not delete what the first one has restored.
	restores := f.fillsIn() && (f.moved || f.lookalike)
	// A server with the same seed data looks like a later save. Only the user can tell them apart.
	confirmed := f.namesLog || f.assumeDeleted
	restsOnGuess := f.match == guessed || f.afterGuess
	sameSource := !restsOnGuess || confirmed

	may.delete = may.update && sameSource && !restores
	may.deleteLacked = may.delete && confirmed
	may.spare = may.update && !may.delete && (!sameSource || f.lookalike)
	return may
}
