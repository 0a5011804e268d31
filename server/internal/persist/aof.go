package persist

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/aof"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// Fsync is the value of the parameter appendfsync. It says when changes must be
// on disk.
type Fsync string

// The values of Fsync.
const (
	FsyncEverySecond Fsync = "everysec"
	FsyncAlways      Fsync = "always" // before the clients that made the changes get their replies
	FsyncNo          Fsync = "no"     // the operating system decides
)

// AOFOptions holds the parameters of the append-only file that may change while
// the file is open.
type AOFOptions struct {
	Fsync            Fsync
	NoFsyncOnRewrite bool // no syncs during a snapshot: no-appendfsync-on-rewrite
	CommandBase      bool // a base is written as commands, not as an RDB file: aof-use-rdb-preamble no
	Timestamps       bool // each write begins with a timestamp: aof-timestamp-enabled
	LoadTruncated    bool // Load cuts off an incomplete tail: aof-load-truncated
	// An automatic rewrite begins when the file has more than RewriteMinBytes
	// bytes, and has grown by RewritePercent since the last rewrite. If
	// RewritePercent is 0, there are no automatic rewrites.
	RewriteMinBytes int64
	RewritePercent  int
}

// AOFConfig holds what an AOF needs. All fields but Position are required.
type AOFConfig struct {
	Dir      string // the parameter dir
	Folder   string // appenddirname
	Filename string // appendfilename
	Journal  *journal.Log
	Options  func() AOFOptions
	// Snapshot writes an RDB file with the keys as they are at one moment. At
	// that moment, while no command is running, it calls atMoment, which must
	// be fast.
	Snapshot func(ctx context.Context, w io.Writer, atMoment func()) error
	Busy     func() bool // reports whether another snapshot is being written
	// OnFault is called with an error when changes cannot be stored, and with
	// nil when they can be stored again. It must not call the AOF.
	OnFault func(error)
	// Position returns the position of the data at the journal's end, which is stored
	// with them if it is known. Call AOF.Renamed when its id has changed.
	Position func() ancestry.Position
	Clock    func() time.Time
	Log      *slog.Logger
}

// AOF is an append-only file in the format of Redis 7.0. It is a folder that
// contains a base, which is a point-in-time snapshot of the keys, and
// increments, which hold the commands since then.
//
//	off -- TurnOn --> waiting -- first base stored --> on -- TurnOff --> off
//	off -- Start ------------------------------------> on
type AOF struct {
	config AOFConfig
	folder aofFolder
	writer *aofWriter

	rewrites sync.WaitGroup
	ticker   ticker

	mu       sync.Mutex
	mode     aofMode
	manifest aof.Manifest // the manifest as it is on disk
	rewrite  rewriting
}

// aofMode is the state of an AOF. See AOF for the transitions.
type aofMode uint8

const (
	aofOff     aofMode = iota
	aofWaiting         // the first base is being written; until it is complete, the older files stay valid
	aofOn
)

// NewAOF returns an append-only file that is off.
func NewAOF(c AOFConfig) *AOF {
	folder := aofFolder{dir: c.Dir, path: filepath.Join(c.Dir, c.Folder), name: c.Filename, log: c.Log}
	return &AOF{config: c, folder: folder, writer: newAOFWriter(&c), ticker: make(ticker, 1), rewrite: rewriting{lastSeconds: -1}}
}

// Exists reports whether there is an append-only file to load.
func (a *AOF) Exists() bool {
	m, err := a.folder.readUpgraded()
	return err == nil && len(m.Live()) > 0
}

// Load reads the append-only file into keys. If there is none yet, Load does
// nothing. If the AOF is on, no other goroutine may change keys, begin a
// rewrite or turn the AOF off during Load.
func (a *AOF) Load(ctx context.Context, keys AOFKeys) (AOFLoaded, error) {
	began := a.config.Clock()
	a.mu.Lock()
	m, off := a.manifest, a.mode == aofOff
	a.mu.Unlock()
	var err error
	if off {
		m, err = a.folder.readUpgraded()
	} else {
		err = a.writer.force()
	}
	if err != nil {
		return AOFLoaded{}, err
	}
	l := aofLoader{folder: a.folder, keys: keys, cutTruncated: a.config.Options().LoadTruncated}
	files := m.Live()
	for i, f := range files {
		if err := l.loadFile(ctx, a.folder.file(f.Name), i == len(files)-1); err != nil {
			return l.loaded, err
		}
	}
	a.config.Log.Info("keys loaded from the append-only file", "folder", a.folder.path, "files", l.loaded.Files,
		"bytes", l.loaded.Bytes, "commands", l.loaded.Commands, "seconds", a.config.Clock().Sub(began).Seconds())
	return l.loaded, nil
}

// Start turns the AOF on, and continues the existing files. Call it after Load.
// If there is no append-only file yet, Start first stores a base with the
// current keys.
func (a *AOF) Start(ctx context.Context) error {
	m, err := a.folder.readUpgraded()
	if err != nil {
		return err
	}
	a.folder.removeTemporary()
	m = a.folder.tidy(m)
	if len(m.Live()) == 0 {
		var base aof.File
		m, base = m.WithBase(a.config.Filename, a.baseFormat(), 0)
		if err := os.MkdirAll(a.folder.path, folderPerm); err != nil {
			return err
		}
		if _, err := a.writeBase(ctx, a.folder.file(base.Name), func() {}); err != nil {
			return err
		}
	}
	fresh := len(m.Increments) == 0
	if fresh {
		m, _ = m.WithIncrement(a.config.Filename)
	}
	live := m.Live()
	last, err := a.folder.openIncrement(live[len(live)-1].Name, fresh)
	if err != nil {
		return err
	}
	if fresh { // store the manifest only after creating the file, since a manifest must never name a missing file
		if err := a.folder.store(m); err != nil {
			_ = last.file.Close() // the file is empty, so an error does no harm
			return err
		}
	}
	a.writer.begin(last, lists.SumOf(live[:len(live)-1], a.folder.bytes))
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rewrite.baseBytes = a.folder.bytes(m.Base)
	a.manifest, a.mode = m, aofOn
	a.ticker.wake()
	return nil
}

// Flush writes the journal's new changes to the file. Call it before clients
// get their replies. With appendfsync always, the changes are on disk when
// Flush returns. After an error, no client may get a reply: the node must end,
// as Redis does.
func (a *AOF) Flush() error { return a.writer.flush() }

// Store is like Flush, but postpones no change, and returns the error of a failed
// write under every appendfsync policy.
func (a *AOF) Store() error {
	a.mu.Lock()
	failing := a.mode == aofWaiting && a.rewrite.failures > 0
	a.mu.Unlock()
	if failing {
		return errNoBase
	}
	return a.writer.store()
}

var errNoBase = errors.New("the first base of the append-only file could not be written")

// Renamed records that the replication history has a new id. Call it before the
// journal gets changes under that id. It takes no lock.
func (a *AOF) Renamed() { a.writer.renamed.Store(true) }

// TurnOn begins a new append-only file with the current keys (CONFIG SET
// appendonly yes). An older append-only file stays valid until the first base
// is stored. If that fails, Run tries again.
func (a *AOF) TurnOn(ctx context.Context) error {
	a.mu.Lock()
	if a.mode != aofOff {
		a.mu.Unlock()
		return nil
	}
	a.mode = aofWaiting
	if stop := a.rewrite.stop; stop != nil { // BGREWRITEAOF began this rewrite, which does not record the later changes
		stop()
	}
	a.mu.Unlock()
	a.rewrites.Wait()
	defer a.ticker.wake() // the first rewrite begins here, not in Run
	if err := a.BeginRewrite(ctx); err != nil && !errors.Is(err, command.ErrRewriting) {
		return errors.Join(err, a.TurnOff())
	}
	return nil
}

// TurnOff stores the changes so far, and stops recording further ones (CONFIG
// SET appendonly no). The files remain.
func (a *AOF) TurnOff() error {
	a.mu.Lock()
	a.mode = aofOff
	if stop := a.rewrite.stop; stop != nil {
		stop()
	}
	a.mu.Unlock()
	a.rewrites.Wait()
	return a.writer.close()
}

// Renew begins a new append-only file if the AOF is on. Call it after a full
// sync, which replaces all keys and the journal with those of a primary.
func (a *AOF) Renew(ctx context.Context) error {
	a.mu.Lock()
	on := a.mode != aofOff
	a.mu.Unlock()
	if !on {
		return nil
	}
	return errors.Join(a.TurnOff(), a.TurnOn(ctx))
}

// Run syncs and rewrites the append-only file according to its options. When
// ctx ends, Run stores the remaining changes and returns.
func (a *AOF) Run(ctx context.Context) error {
	a.ticker.run(ctx, a.tick)
	return a.TurnOff()
}

// tick does the work that is due. It reports whether the AOF is idle, in which
// case the next tick may be delayed.
func (a *AOF) tick(ctx context.Context) (idle bool) {
	a.writer.tick()
	a.mu.Lock()
	due := a.rewriteDue()
	idle = a.mode == aofOff && !a.rewrite.scheduled && a.rewrite.stop == nil
	a.mu.Unlock()
	if due {
		if err := a.BeginRewrite(ctx); err != nil && !errors.Is(err, command.ErrRewriting) {
			a.config.Log.Error("cannot begin to rewrite the append-only file", "error", err)
		}
	}
	return idle
}

// State returns the figures for INFO.
func (a *AOF) State() command.AppendOnlyState {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := &a.rewrite
	s := command.AppendOnlyState{On: a.mode != aofOff, Rewriting: r.stop != nil, Scheduled: r.scheduled, LastRewriteSeconds: r.lastSeconds, CurrentRewriteSeconds: -1,
		LastRewriteFailed: r.failures > 0, Rewrites: r.count, Failures: r.failures, BaseBytes: r.baseBytes}
	if s.Rewriting {
		s.CurrentRewriteSeconds = int64(a.config.Clock().Sub(r.began) / time.Second)
	}
	a.writer.describe(&s)
	return s
}
