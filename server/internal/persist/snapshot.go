package persist

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// Preserver is called before data change, so that a snapshot can encode the old
// data.
type Preserver interface {
	// Preserve is called before a slot is changed for the first time since the
	// snapshot's moment. The caller has locked the slot.
	Preserve(s slot.Slot, t store.Table)
}

// Config holds what a Snapshotter needs from the node. All fields but Position are
// required.
type Config struct {
	Store store.Store
	// Moment locks every slot, and then calls the given function. It returns an
	// error if ctx ends before every slot is locked.
	Moment func(ctx context.Context, do func()) error
	// SetPreserver sets the Preserver that commands call before changes. Nil
	// means none. It is called within Moment.
	SetPreserver func(p Preserver)
	// Hold locks a slot with more than value.LoopBytes bytes, and then calls
	// the given function. A command that needs the slot meanwhile does not
	// block its event loop.
	Hold func(s slot.Slot, do func(t store.Table))
	// NowMillis returns the time in Unix milliseconds.
	NowMillis func() int64
	// Format returns the format of snapshots.
	Format func() rdb.Format
	// SpoolDir is the folder for temporary files.
	SpoolDir string
	// KeyPause returns the length of a pause after each key. Tests use it to
	// slow down snapshots.
	KeyPause func() time.Duration
	// EvictedBy returns the criterion by which the server evicts keys. With
	// LRU or LFU, the snapshot stores each key's idle time or access frequency.
	EvictedBy func() store.Criterion
	// Version is the server's version for the file's header.
	Version string
	// Position returns the position of the data, which the header stores if it is
	// known. It is called within Moment.
	Position func() ancestry.Position
}

// Snapshotter writes the data as of one moment while commands continue.
//
// At that moment, every slot is locked, so that no transaction is half done.
// Afterwards, each command that is about to change a slot calls Preserve. If
// the slot was not encoded yet, Preserve encodes it before the change. At the
// same time, walk encodes the other slots one by one, and locks each slot
// while it encodes it.
//
// So each slot is encoded exactly once, before its first change after the
// moment. Together, the encoded slots are the data of that moment. They include
// keys that have expired, but were not deleted yet.
type Snapshotter struct {
	config Config
	turn   chan struct{} // holds a token when no snapshot is being written
	keys   atomic.Int64  // number of keys that the current snapshot has encoded
	all    atomic.Int64  // number of keys at the beginning of the current snapshot
}

// NewSnapshotter returns a Snapshotter.
func NewSnapshotter(c Config) *Snapshotter {
	s := &Snapshotter{config: c, turn: make(chan struct{}, 1)}
	s.turn <- struct{}{}
	return s
}

// SnapshotOptions holds the options of a single snapshot.
type SnapshotOptions struct {
	// At is called at the snapshot's moment, while every slot is locked. It
	// must be fast. It may be nil.
	At func()
	// Replication returns the id of the data's replication history, and the
	// current offset in that history. The file's header stores them.
	// Replication is called right after At. If it is nil or returns an empty
	// id, the header has neither.
	Replication func() (id string, offset int64)
	// Preamble marks the snapshot as the beginning of an append-only file.
	Preamble bool
	// QueueBytes limits the memory used by encoded slots that are waiting to
	// be written. Further slots wait in a temporary file. 0 means
	// DefaultQueueBytes.
	QueueBytes int64
}

// The limits of a snapshot.
const (
	// DefaultQueueBytes is the default of SnapshotOptions.QueueBytes.
	DefaultQueueBytes = 64 << 20
	// endPatience is how long, at most, a finished snapshot tries to remove
	// its Preserver. To do that, it must lock every slot. If it fails,
	// commands call the Preserver needlessly until the next snapshot.
	endPatience = time.Second
)

// Busy reports whether a snapshot is being written.
func (s *Snapshotter) Busy() bool { return len(s.turn) == 0 }

// Progress returns the number of keys that the current snapshot has encoded,
// and the number of keys when the snapshot began.
func (s *Snapshotter) Progress() (keys, all int64) { return s.keys.Load(), s.all.Load() }

// Alone waits for the current snapshot to finish, and then calls the given
// function. No other snapshot can begin meanwhile. Use Alone to change
// keys without calling the Preserver.
func (s *Snapshotter) Alone(do func() error) error {
	<-s.turn
	defer func() { s.turn <- struct{}{} }()
	return do()
}

// Write writes a snapshot to w. If another snapshot is being written, Write
// first waits for it to finish.
func (s *Snapshotter) Write(ctx context.Context, w io.Writer, o SnapshotOptions) error {
	select {
	case <-s.turn:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { s.turn <- struct{}{} }()
	s.keys.Store(0)
	s.all.Store(store.Keys(s.config.Store))
	n := &snapshot{
		done:  make([]bool, s.config.Store.Count()),
		queue: &queue{limit: cmp.Or(o.QueueBytes, DefaultQueueBytes), spool: spool{dir: s.config.SpoolDir}},
		keys:  &s.keys, by: s.config.EvictedBy(), nowMillis: s.config.NowMillis(),
	}
	defer n.queue.close()
	var preserver Preserver = n
	if !o.Preamble {
		preserver = replaceableSnapshot{n}
	}
	var history string
	var offset int64
	var position ancestry.Position
	err := s.config.Moment(ctx, func() {
		s.config.SetPreserver(preserver)
		if o.At != nil {
			o.At()
		}
		if o.Replication != nil {
			history, offset = o.Replication()
		}
		if s.config.Position != nil {
			position = s.config.Position()
		}
	})
	if err != nil {
		return fmt.Errorf("cannot begin a snapshot: %w", err)
	}
	defer s.end()
	out := rdb.NewWriter(w, s.config.Format())
	if err := s.header(out, o.Preamble, history, offset, position); err != nil {
		return err
	}
	if err := s.walk(ctx, n, out); err != nil {
		return err
	}
	return out.End()
}

// WriteFile writes a snapshot to a file, which appears only when it is complete.
func (s *Snapshotter) WriteFile(ctx context.Context, name string) error {
	return replaceFile(name, snapshotPerm, func(file *os.File) error {
		return s.Write(ctx, &syncingWriter{file: file}, SnapshotOptions{})
	})
}

// end removes the snapshot's Preserver, so that commands no longer call it.
func (s *Snapshotter) end() {
	ctx, cancel := context.WithTimeout(context.Background(), endPatience)
	defer cancel()
	_ = s.config.Moment(ctx, func() { s.config.SetPreserver(nil) }) // endPatience explains why an error is ignored
}

// header writes the file's header, as Redis 7.0 does.
func (s *Snapshotter) header(out *rdb.Writer, preamble bool, history string, offset int64, position ancestry.Position) error {
	total := store.Total(s.config.Store)
	base := int64(0)
	if preamble {
		base = 1
	}
	_ = out.Begin() // the Writer keeps the first error; Database returns it
	_ = out.Aux("redis-ver", s.config.Version)
	_ = out.AuxInt("redis-bits", strconv.IntSize)
	_ = out.AuxInt("ctime", s.config.NowMillis()/1000)
	_ = out.AuxInt("used-mem", total.Bytes)
	if history != "" {
		_ = out.AuxInt("repl-stream-db", 0)
		_ = out.Aux("repl-id", history)
		_ = out.AuxInt("repl-offset", offset)
	}
	if position.Known() {
		_ = out.Aux(rdb.AncestryField, position.String())
	}
	_ = out.AuxInt("aof-base", base)
	return out.Database(0, uint64(max(0, total.Keys)), uint64(max(0, total.Expiring)))
}

// walk encodes every slot that Preserve has not encoded yet, and writes all
// encoded slots.
func (s *Snapshotter) walk(ctx context.Context, n *snapshot, out *rdb.Writer) error {
	st := s.config.Store
	var wait pause
	each := s.config.KeyPause()
	for i, paused := 0, int64(0); i < len(n.done); i++ {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		// An empty slot needs no lock: if it had keys at the snapshot's moment,
		// it was encoded before they were deleted.
		if at := slot.Slot(i); st.Account(at).Keys > 0 {
			if st.Account(at).Bytes > value.LoopBytes {
				s.config.Hold(at, func(t store.Table) { n.Preserve(at, t) })
			} else {
				n.Preserve(at, st.Lock(at, s.config.NowMillis()))
				st.Unlock(at)
			}
		}
		if err := n.queue.drain(out); err != nil {
			return err
		}
		if each > 0 {
			keys := n.keys.Load()
			wait.after(ctx, keys-paused, each)
			paused = keys
		}
	}
	return nil
}

// ErrEmptied ends a snapshot because FLUSHALL is about to delete all keys. To
// save the old data, FLUSHALL would have to encode all remaining slots at once,
// and no client would be served meanwhile.
var ErrEmptied = errors.New("FLUSHALL ran while the snapshot was being written")

// replaceableSnapshot is a snapshot that FLUSHALL may end, since a new one can
// be written instead. A base of an append-only file must be completed, since
// the file already stores the changes after it.
type replaceableSnapshot struct{ *snapshot }

// Abandon ends the snapshot with ErrEmptied.
func (a replaceableSnapshot) Abandon() { a.queue.fail(ErrEmptied) }

// snapshot is the state of one snapshot while it is being written.
type snapshot struct {
	done  []bool // reports for each slot whether it was encoded; guarded by the slot's lock
	queue *queue
	keys  *atomic.Int64

	by        store.Criterion // see Config.EvictedBy
	nowMillis int64           // Unix milliseconds at the snapshot's beginning
}

// Preserve encodes a slot unless that has been done already.
func (n *snapshot) Preserve(s slot.Slot, t store.Table) {
	if n.done[s] {
		return
	}
	n.done[s] = true
	due := t.KeepDue(true) // include expired keys, since replicas keep them until they receive a DEL
	n.keys.Add(int64(n.queue.add(t, n.by, n.nowMillis)))
	t.KeepDue(due)
}
