package keycopy

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// journal writes the log of a copy. It writes each line with a single system
// call before the keys are written. The log therefore names all keys that the
// copy has begun to write, even if this program is killed. A nil journal writes
// nothing.
type journal struct {
	file    *os.File
	size    int64 // size of the log
	dry     bool  // the log is only read
	mu      sync.Mutex
	buf     []byte
	batch   atomic.Int64
	failure error // of the first write that failed; a line after a partial one would make the log unreadable
}

// openJournal opens or creates a log of copies to a target, and records in r what earlier
// runs have written. It returns an error if the log belongs to another target. If dry is
// true, the journal writes nothing, and is nil if there is no log.
func openJournal(path string, target []string, r *resumeState, dry bool) (j *journal, err error) {
	flags := os.O_RDWR | os.O_CREATE
	if dry {
		flags = os.O_RDONLY
	}
	j, err = openLog(path, flags, r.line, func() error {
		if r.begin != nil && !overlap(r.begin.Target, target) {
			return errOtherCopy(r.begin)
		}
		return nil
	})
	switch {
	case dry && errors.Is(err, os.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case dry:
		j.dry = true
		return j, syscall.Flock(int(j.file.Fd()), syscall.LOCK_UN)
	}
	return j, nil
}

// unsuitableLog is the reason why a copy needs another file as its log.
type unsuitableLog string

func (e unsuitableLog) Error() string { return string(e) }

// errOtherCopy returns the error for a log whose latest run has another target.
func errOtherCopy(begin *LogLine) error {
	if len(begin.Target) == 0 {
		return unsuitableLog("it is the log of another command")
	}
	return unsuitableLog(fmt.Sprintf("it belongs to a copy from %s to %s", begin.sourceName(), strings.Join(begin.Target, ", ")))
}

// scratchJournal returns a log that no later copy can find. A copy needs the names
// of its keys to check the target, even if the user wants no log.
func scratchJournal() (*journal, error) {
	file, err := os.CreateTemp("", "slotbench-copy-")
	if err != nil {
		return nil, fmt.Errorf("log: %w", err)
	}
	j := &journal{file: file}
	return j, errors.Join(os.Remove(file.Name()), j.write(&LogLine{Event: EventBegin, Schema: LogSchema}))
}

// openLog opens and reads a log, and locks it against other programs. Unless check is nil, it then decides
// whether the log may be changed. New lines are appended after the last complete line.
func openLog(path string, flags int, each func(*LogLine) error, check func() error) (j *journal, err error) {
	file, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return nil, fmt.Errorf("log: %w", err)
	}
	j = &journal{file: file}
	defer func() {
		if err != nil {
			_ = file.Close()
			err = fmt.Errorf("log %s: %w", path, err)
		}
	}()
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.New("another copy is writing it")
	}
	if j.size, err = ReadLog(file, each); err != nil {
		return nil, err
	}
	if check != nil {
		if err := check(); err != nil {
			return nil, err
		}
	}
	if flags&os.O_RDWR == 0 {
		return j, nil
	}
	if err := file.Truncate(j.size); err != nil { // remove the part of a line that a killed copy left
		return nil, err
	}
	_, err = file.Seek(j.size, io.SeekStart)
	return j, err
}

// overlap reports whether two lists have an element in common. One common
// address is enough, since a cluster may have gained new nodes.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(one string) bool { return slices.Contains(b, one) })
}

// write appends a line to the log.
func (j *journal) write(l *LogLine) error {
	if j == nil || j.dry {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failure != nil {
		return j.failure
	}
	j.buf = l.Append(j.buf[:0])
	n, err := j.file.Write(j.buf)
	j.size += int64(n)
	if err != nil {
		j.failure = fmt.Errorf("the log cannot be written: %w. Make room for it, then start the same command again", err)
	}
	return j.failure
}

// sync writes the log to its disk.
func (j *journal) sync() error {
	if j == nil || j.dry {
		return nil
	}
	if err := j.file.Sync(); err != nil {
		return fmt.Errorf("the log cannot be written: %w", err)
	}
	return nil
}

// begin logs the keys that are about to be written. It returns the batch
// number, which the caller passes to j.written.
func (j *journal) begin(node string, keys []LogKey) (batch int64, err error) {
	if j == nil || len(keys) == 0 {
		return 0, nil
	}
	batch = j.batch.Add(1)
	return batch, j.write(&LogLine{Event: EventWrite, Batch: batch, Node: node, Keys: keys})
}

func (j *journal) written(batch int64) error {
	if batch == 0 {
		return nil
	}
	return j.write(&LogLine{Event: EventWritten, Batch: batch})
}

// record records an event that concerns some keys.
func (j *journal) record(event LogEvent, why string, keys ...LogKey) error {
	if len(keys) == 0 {
		return nil
	}
	return j.write(&LogLine{Event: event, Why: why, Keys: keys})
}

// close closes the log. If the copy is complete, it first writes the line
// EventEnd.
func (j *journal) close(complete bool) error {
	if j == nil {
		return nil
	}
	var err error
	if complete {
		err = j.write(&LogLine{Event: EventEnd, Time: time.Now().UTC().Format(time.RFC3339)})
	}
	return errors.Join(err, j.sync(), j.file.Close())
}

// earlier calls each with every logged key that the copy has begun to write. It
// may pass the same key several times.
func (j *journal) earlier(each func(LogKey) error) error {
	_, err := ReadLog(io.NewSectionReader(j.file, 0, j.size), func(l *LogLine) error {
		if l.Event != EventWrite {
			return nil
		}
		for _, k := range l.Keys {
			if err := each(k); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// inGroups is like earlier, but passes on groups of the names that which selects.
func (j *journal) inGroups(which func(name []byte) bool, each func(names [][]byte) error) error {
	var names [][]byte
	err := j.earlier(func(k LogKey) error {
		if which(k.Name) {
			names = append(names, k.Name)
		}
		if len(names) < namesAtOnce {
			return nil
		}
		group := names
		names = nil
		return each(group)
	})
	if err != nil || len(names) == 0 {
		return err
	}
	return each(names)
}

// giveUp records in the log of another copy that some keys are no longer that copy's.
func giveUp(path, why string, keys []LogKey) error {
	j, err := openLog(path, os.O_RDWR, func(*LogLine) error { return nil }, nil)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(keys, namesAtOnce) {
		_ = j.record(EventKept, why, some...) // j.failure keeps the error
	}
	return errors.Join(j.failure, j.close(false))
}
