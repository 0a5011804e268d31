package persist

import (
	"cmp"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// These durations are the same as in Redis.
const (
	syncEvery        = time.Second
	postponeAtMost   = 2 * time.Second // how long, at most, a write waits for a running sync
	repeatFailureLog = 30 * time.Second
)

// aofWriter writes the journal to an increment, and syncs that file according
// to appendfsync.
//
//	journal -> batch -> increment -> disk
//	        reader   written      durable      (offsets of the journal)
//
// Each write ends between two commands. If a write fails, the file is truncated
// to its previous length, so that it does not end within a command. The next
// write retries the same batch.
type aofWriter struct {
	config *AOFConfig

	nextCut  atomic.Pointer[cut]
	open     atomic.Bool    // current is not nil; set before nextCut is cleared
	written  atomic.Int64   // changes only under mu
	flushing atomic.Bool    // flush is writing
	renamed  atomic.Bool    // the increment lacks the present id of the replication history
	syncs    sync.WaitGroup // syncs that tick has started in the background

	mu                  sync.Mutex
	synced              sync.Cond // signals the end of a sync
	syncing             bool
	current             *increment // nil: the append-only file is off
	earlierBytes        int64      // size of the older files, which are loaded before current
	reader              *journal.Reader
	fresh               [][]byte // pieces of the journal; the memory is reused by writeUntil
	batch               [][]byte // pieces of the journal that were read, but not written yet
	counting            bool     // the increment has a position, which the writer keeps exact
	retired             []aofFile
	durable             int64
	syncedAt            time.Time
	waiting             time.Time // when a write began to wait for a sync; zero if none is waiting
	delayed             int64     // number of writes that waited for postponeAtMost
	annotatedSecond     int64     // Unix second in the last annotation
	faultAt             time.Time // time of the last log line about a failed write or sync
	unwritten, unsynced error     // errors of the last write and the last sync
	fatal               error     // error with appendfsync always; after it, no reply may be sent
}

func newAOFWriter(c *AOFConfig) *aofWriter {
	w := &aofWriter{config: c}
	w.synced.L = &w.mu
	return w
}

// off reports whether the writer has neither a current nor a pending increment.
func (w *aofWriter) off() bool { return w.nextCut.Load() == nil && !w.open.Load() }

// flush writes the journal's new changes. With appendfsync always, it returns
// when they are on disk. After an error, no client may get a reply that
// confirms a change.
func (w *aofWriter) flush() error {
	if w.off() {
		return nil
	}
	target := w.config.Journal.End()
	always := w.config.Options().Fsync == FsyncAlways
	if !always && w.writtenByOthers(target) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.off():
	case always:
		return w.commit(target)
	case !w.hasWritten(target):
		w.flushing.Store(true)
		w.writeUnlessSyncing()
		w.flushing.Store(false)
	}
	return nil
}

// store writes the journal's new changes, even during a sync. It returns the
// reason why changes cannot be stored, or nil.
func (w *aofWriter) store() error {
	if err := w.flush(); err != nil || w.off() {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.waiting.IsZero() { // flush has postponed the write
		w.waiting = time.Time{}
		w.note(&w.unwritten, w.write())
	}
	return w.fault()
}

// hasWritten reports whether the journal is in the file up to an offset. It
// needs no lock.
func (w *aofWriter) hasWritten(target int64) bool {
	return w.nextCut.Load() == nil && w.written.Load() >= target
}

// writtenByOthers waits a moment for another caller of flush, and reports
// whether the journal has been written up to an offset. One write takes the
// changes of all event loops. If the others queued at the mutex only to learn
// that, they would wake up one by one.
func (w *aofWriter) writtenByOthers(target int64) bool {
	for tries := 0; !w.hasWritten(target); tries++ {
		if tries == maxYields || !w.flushing.Load() {
			return false
		}
		runtime.Gosched()
	}
	return true
}

// maxYields is how often writtenByOthers yields: for about as long as an
// ordinary write takes.
const maxYields = 200

// force writes the journal's new changes. If a sync is running, force first
// waits for it to finish.
func (w *aofWriter) force() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.awaitSync()
	return cmp.Or(w.fatal, w.write())
}

// commit returns when the journal's changes up to an offset are on disk. All
// callers that wait during a sync share the next sync.
func (w *aofWriter) commit(target int64) error {
	for w.syncing && w.fatal == nil {
		w.synced.Wait()
	}
	if w.fatal != nil || w.off() || w.durable >= target { // the AOF may have been turned off during the wait
		return w.fatal
	}
	w.fatal = w.write()
	if w.fatal == nil && !w.syncSuspended() {
		w.fatal = w.sync()
	}
	return w.fatal
}

// syncSuspended reports whether no-appendfsync-on-rewrite prevents a sync now.
func (w *aofWriter) syncSuspended() bool {
	return w.config.Options().NoFsyncOnRewrite && w.config.Busy()
}

// writeUnlessSyncing writes new changes. If a sync is running, the write could
// block. So writeUnlessSyncing leaves the changes for a later call, but for no
// longer than postponeAtMost.
func (w *aofWriter) writeUnlessSyncing() {
	if w.syncing {
		now := w.config.Clock()
		if w.waiting.IsZero() {
			w.waiting = now
		}
		if now.Sub(w.waiting) < postponeAtMost {
			return
		}
		w.delayed++
		w.config.Log.Warn("the append-only file's sync takes too long: writing without waiting for it, which may slow down clients", "file", w.current.file.Name())
	}
	w.waiting = time.Time{}
	w.note(&w.unwritten, w.write())
}

// tick writes the changes that writeUnlessSyncing has postponed, and starts a
// sync if one is due. It is called several times a second.
func (w *aofWriter) tick() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.off() || w.fatal != nil {
		return
	}
	if w.config.Journal.End() != w.written.Load() || len(w.batch) > 0 || w.nextCut.Load() != nil || w.renamed.Load() {
		w.writeUnlessSyncing()
	}
	policy := w.config.Options().Fsync
	due := policy != FsyncNo && w.durable < w.written.Load() && w.config.Clock().Sub(w.syncedAt) >= syncEvery && !w.syncSuspended()
	if w.syncing || !due && len(w.retired) == 0 || w.current == nil {
		return
	}
	w.syncing = true
	w.syncs.Go(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.note(&w.unsynced, w.sync())
		if !w.waiting.IsZero() {
			w.writeUnlessSyncing()
		}
	})
}

// sync stores the written changes on disk. The caller must hold w.mu, which
// sync releases during the disk I/O.
func (w *aofWriter) sync() error {
	w.syncing = true
	retired, file, end := w.retired, w.current.file, w.written.Load()
	w.retired = nil
	w.mu.Unlock()
	var err error
	for _, old := range retired {
		err = cmp.Or(old.Sync(), err)
		_ = old.Close() // the file was synced, so an error does no harm
	}
	err = cmp.Or(file.Sync(), err)
	w.mu.Lock()
	w.syncing = false
	w.syncedAt = w.config.Clock()
	if err == nil {
		w.durable = max(w.durable, end)
	}
	w.synced.Broadcast()
	return err
}

// write writes all new changes of the journal.
func (w *aofWriter) write() error {
	end := w.config.Journal.End()
	// continueIn stores a cut before later changes enter the journal. So if the
	// offset in end lies beyond a cut, w.nextCut already holds that cut.
	if c := w.nextCut.Load(); c != nil {
		if err := w.writeUntil(c.at); err != nil {
			return err
		}
		w.changeIncrement(c)
	}
	return w.writeUntil(end)
}

// note stores the result of a write or a sync in *field. If writing has begun to
// fail or works again, note logs that and calls OnFault. A successful sync does
// not clear the error of a write.
func (w *aofWriter) note(field *error, err error) {
	before := w.fault()
	*field = err
	switch now := w.config.Clock(); {
	case err != nil && (before == nil || now.Sub(w.faultAt) >= repeatFailureLog):
		w.faultAt = now
		w.config.Log.Error("cannot write the append-only file: clients cannot change keys until it works again", "error", err)
	case before != nil && w.fault() == nil:
		w.config.Log.Warn("the append-only file can be written again")
	}
	if after := w.fault(); (before == nil) != (after == nil) {
		w.config.OnFault(after)
	}
}

// fault returns the reason why changes cannot be stored now, or nil.
func (w *aofWriter) fault() error { return cmp.Or(w.fatal, w.unwritten, w.unsynced) }

// close writes and syncs the remaining changes, and closes the file.
// Afterwards, the writer can begin another increment.
func (w *aofWriter) close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.awaitSync()
	if w.off() {
		return nil
	}
	err := w.write()
	if err == nil {
		err = w.sync()
	}
	w.end()
	if err != nil {
		return fmt.Errorf("the end of the append-only file is not stored: %w", err)
	}
	return nil
}

// drop closes the current and the next increment. It writes nothing, since the
// files will be deleted.
func (w *aofWriter) drop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.awaitSync()
	if c := w.nextCut.Load(); c != nil {
		w.changeIncrement(c)
	}
	if w.current != nil {
		w.end()
	}
}

// awaitSync waits until no sync is running.
func (w *aofWriter) awaitSync() {
	for w.syncing {
		w.synced.Wait()
	}
}

func (w *aofWriter) end() {
	for _, old := range append(w.retired, w.current.file) {
		_ = old.Close() // the file was synced, or is not needed any more
	}
	w.open.Store(false)
	w.current, w.reader, w.retired, w.batch, w.waiting = nil, nil, nil, nil, time.Time{}
	w.note(&w.unwritten, nil)
	w.note(&w.unsynced, nil)
	w.synced.Broadcast()
}

// size returns the total size of the files that must be loaded to get all keys.
func (w *aofWriter) size() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current == nil {
		return w.earlierBytes
	}
	return w.earlierBytes + w.current.bytes
}

// describe sets the fields of s that depend on the writer.
func (w *aofWriter) describe(s *command.AppendOnlyState) {
	s.Bytes = w.size()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current != nil {
		s.BufferBytes = w.config.Journal.End() - w.written.Load()
	}
	s.Syncing, s.DelayedWrites = w.syncing, w.delayed
	if fault := w.fault(); fault != nil {
		s.Fault = fault.Error()
	}
}
