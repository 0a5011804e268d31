package keycopy

// The events that only schema 2 has.
const (
	// eventFound lists keys that a run with other filters had written, or that were
	// lacked, and that this run has found unchanged.
	eventFound LogEvent = "found"
	// eventLacked lists copied keys that a backup lacked, which may have been another server's.
	eventLacked LogEvent = "lacked"
)

// hasFilters reports whether the first line of a run tells its filters, which schema 1 does not.
func (l *LogLine) hasFilters() bool { return l.Schema > 1 }

// oldLog converts a log of schema 1 or 2 while it is read. Such a log may list keys that are
// not the reading copy's: those of runs with other filters, and those that were lacked.
// They become the target's own.
type oldLog struct {
	filters string // of the copy that reads the log
	byType  bool   // they include types

	unfiltered   bool            // the latest run has schema 1
	otherFilters bool            // the latest run has other filters
	disowned     map[uint64]bool // hashes of the keys that are not the copy's
}

// line reads the next line of a log, before that changes the keys of the copy.
func (old *oldLog) line(l *LogLine, keys *owned) {
	switch l.Event {
	case EventBegin:
		old.begin(l, keys)
	case EventWrite:
		old.mark(l, keys, old.otherFilters)
	case eventFound:
		if !old.otherFilters {
			old.mark(l, keys, false)
		}
	case eventLacked:
		old.mark(l, keys, true)
	case EventDeleted:
		if old.otherFilters {
			old.mark(l, keys, true)
		}
	}
}

// begin reads the first line of a run. The keys of schema 1 count as copied with the filters of the next
// run that has any. The exception is a filter of types, since no name shows whether it selects a key.
func (old *oldLog) begin(l *LogLine, keys *owned) {
	followsUnfiltered := old.unfiltered
	old.unfiltered = !l.hasFilters()
	if old.unfiltered {
		old.otherFilters = old.byType
		return
	}
	old.otherFilters = l.Filters != old.filters
	if followsUnfiltered && old.otherFilters {
		for at := range keys.history.versions {
			old.disowned[at] = true
		}
	}
}

// mark records whether the keys of a line are disowned.
func (old *oldLog) mark(l *LogLine, keys *owned, disowned bool) {
	if !disowned && len(old.disowned) == 0 {
		return
	}
	for _, k := range l.Keys {
		if disowned {
			old.disowned[keys.hash(k.Name)] = true
		} else {
			delete(old.disowned, keys.hash(k.Name))
		}
	}
}
