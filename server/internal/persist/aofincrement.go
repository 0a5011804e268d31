package persist

import (
	"fmt"
	"os"

	"slotbench/internal/redis/aof"
	"slotbench/server/internal/journal"
)

// selectZero selects database 0. As in Redis, it precedes the first command
// that a process writes to an increment.
const selectZero = "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n"

// increment is a part of the append-only file. It receives commands.
type increment struct {
	file  aofFile
	bytes int64
	begun bool // this process has written commands to the file
}

// cut is a position in the journal. Changes before it belong to the current
// increment, and changes after it to the next one.
type cut struct {
	at     int64
	reader *journal.Reader
	next   *increment
}

// continueIn makes the writer use another increment for all changes after the
// journal's current end. If every slot is locked during the call, the current
// keys reflect exactly the changes before that position.
func (w *aofWriter) continueIn(next *increment) {
	reader := w.config.Journal.ReadOn()
	w.nextCut.Store(&cut{at: reader.Offset(), reader: reader, next: next})
}

// changeIncrement ends the current increment, and continues with the next one.
func (w *aofWriter) changeIncrement(c *cut) {
	if w.current != nil {
		w.retired = append(w.retired, w.current.file)
		w.earlierBytes += w.current.bytes
	} else {
		w.durable = c.at // the new base includes the earlier changes
	}
	if w.reader == nil || w.reader.Offset() < c.at {
		w.reader = c.reader
	}
	w.current, w.batch = c.next, nil
	w.renamed.Store(true)
	w.written.Store(w.reader.Offset())
	w.open.Store(true)
	w.nextCut.CompareAndSwap(c, nil)
}

// skipToCut switches to the next increment at once. It drops older changes that
// were not written yet, since the new base includes them. baseBytes is the size
// of that base.
func (w *aofWriter) skipToCut(baseBytes int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c := w.nextCut.Load(); c != nil {
		w.changeIncrement(c)
	}
	w.note(&w.unwritten, nil) // the new base includes the changes that could not be written
	w.earlierBytes = baseBytes
}

// begin makes the writer use an increment from now on. earlierBytes is the
// total size of the older files.
func (w *aofWriter) begin(into *increment, earlierBytes int64) {
	w.continueIn(into)
	w.skipToCut(earlierBytes)
}

// writeUntil writes the journal's changes up to the offset end, which must be
// a command boundary.
func (w *aofWriter) writeUntil(end int64) error {
	if w.current == nil {
		return nil
	}
	from := w.reader.Offset()
	w.fresh = w.fresh[:0]
	for p := w.reader.NextUntil(end); len(p) > 0; p = w.reader.NextUntil(end) {
		w.fresh = append(w.fresh, p)
	}
	first := len(w.batch) == 0
	w.batch = w.appendPosition(w.batch, from)
	if fresh := changesOf(w.fresh, from, w.counting); len(fresh) > 0 {
		if first {
			w.batch = w.appendHeading(w.batch)
		}
		w.batch = append(w.batch, fresh...)
	}
	clear(w.fresh)
	bytes := int64(0)
	for i, p := range w.batch {
		n, err := w.current.file.Write(p)
		bytes += int64(n)
		if err != nil {
			w.undo(bytes, i, n)
			return err
		}
	}
	w.current.bytes += bytes
	w.written.Store(w.reader.Offset())
	clear(w.batch)
	w.batch = w.batch[:0]
	return nil
}

// appendHeading appends what a write must contain before its commands: a
// timestamp, if enabled, and selectZero in a new increment.
func (w *aofWriter) appendHeading(pieces [][]byte) [][]byte {
	if w.config.Options().Timestamps {
		if now := w.config.Clock().Unix(); now != w.annotatedSecond {
			w.annotatedSecond = now
			pieces = append(pieces, annotation(now))
		}
	}
	return w.appendSelect(pieces)
}

// appendSelect appends selectZero, unless this process has written it to the
// increment.
func (w *aofWriter) appendSelect(pieces [][]byte) [][]byte {
	if !w.current.begun {
		w.current.begun = true
		pieces = append(pieces, []byte(selectZero))
	}
	return pieces
}

// annotation returns the comment line that records a timestamp, in Unix
// seconds, in an append-only file.
func annotation(second int64) []byte { return fmt.Appendf(nil, "%s%d\r\n", aof.Annotation, second) }

// undo removes the bytes of a failed write from the file. If that is
// impossible, it removes them from the batch, so that the next write continues
// after them. bytes is how much was written in total. The write stopped in
// w.batch[piece], after w.batch[piece][:part].
func (w *aofWriter) undo(bytes int64, piece, part int) {
	err := w.current.file.Truncate(w.current.bytes)
	if err == nil {
		return
	}
	w.config.Log.Error("the append-only file ends within a command until it can be written again", "file", w.current.file.Name(), "error", err)
	w.current.bytes += bytes
	w.batch[piece] = w.batch[piece][part:]
	w.batch = w.batch[piece:]
}

// aofFile is the file of an increment. Tests replace it with one in memory.
type aofFile interface {
	Name() string
	Write(p []byte) (n int, err error)
	Truncate(bytes int64) error
	Sync() error // stores the written bytes on disk
	Close() error
}

// diskFile is an aofFile on a disk.
type diskFile struct{ *os.File }

// Sync stores the file's bytes on disk. Where the system allows it, Sync skips
// the file's timestamps, which is faster.
func (f diskFile) Sync() error { return syncData(f.File) }
