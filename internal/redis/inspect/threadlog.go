package inspect

import (
	"context"
	"slices"
)

// threadLog follows a slow log that the server merges from those of its threads. The entries
// are in the order of time, but each thread counts its own ids, so a new one may have a low id.
type threadLog struct {
	second int64   // of the newest entry that has been read
	ids    []int64 // of the entries of that second
}

// maxThreadEntries is the most entries that are read from such a log at once. One stall can fill
// the logs of all threads with commands that waited, by default 20 each.
const maxThreadEntries = 2048

func (l *threadLog) hasRead(e LogEntry) bool {
	return e.Second < l.second || (e.Second == l.second && slices.Contains(l.ids, e.ID))
}

// take returns those of some entries, oldest first, that it has not returned before.
func (l *threadLog) take(entries []LogEntry) []LogEntry {
	entries = slices.DeleteFunc(entries, l.hasRead)
	for _, e := range entries {
		if e.Second != l.second {
			*l = threadLog{second: e.Second}
		}
		l.ids = append(l.ids, e.ID)
	}
	return entries
}

// addedByThreads is added for such a log. It asks for more until it meets an old entry.
func (r *ActivityReader) addedByThreads(ctx context.Context, got []LogEntry) (entries []LogEntry, commands int) {
	const growth = 16
	newest := got[len(got)-1]
	for count := logMargin; r.started && count <= maxThreadEntries && !r.threadLog.hasRead(got[0]); count *= growth {
		commands++
		value, _ := r.client.Do(ctx, r.command(SourceSlowLog, count)...).Result() // after an error, got stands
		more := parseLog(value)
		if i := slices.Index(more, newest); i >= 0 { // later ones belong to the next reading
			got = more[:i+1]
		}
		if len(more) < count {
			break
		}
	}
	return r.threadLog.take(got), commands
}
