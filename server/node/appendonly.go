package node

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"slotbench/server"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/persist"
)

// appendOnly connects the append-only file (AOF) with the other parts of the
// node.
type appendOnly struct {
	node     *Node
	file     *persist.AOF
	wanted   atomic.Bool                     // the parameter appendonly is yes
	running  atomic.Pointer[context.Context] // cancelled after the last command; nil until the node's keys are loaded
	outdated atomic.Bool                     // a full sync has deleted the keys that the file has, and the file gets no changes
	late     sync.WaitGroup                  // goroutines that stop the recording of changes
}

var errStillLoading = errors.New("the keys are still being loaded")

// newAppendOnly returns the node's append-only file. It is off until its begin
// or reconfigure method turns it on.
func (n *Node) newAppendOnly(changes *journal.Log) *appendOnly {
	a := &appendOnly{node: n}
	config := n.config.Server
	a.wanted.Store(config.AppendOnly.On)
	a.file = persist.NewAOF(persist.AOFConfig{
		Dir: config.Dir, Folder: config.AppendOnly.Folder, Filename: config.AppendOnly.Filename,
		Journal:  changes,
		Options:  func() persist.AOFOptions { return aofOptions(n.server.AppendOnly()) },
		Snapshot: a.snapshot,
		Busy:     func() bool { return n.saver.Saving() || n.snapshots.Busy() },
		OnFault:  a.setFault,
		Position: n.position,
		Clock:    time.Now,
		Log:      n.config.Log,
	})
	return a
}

func aofOptions(c server.AppendOnlyConfig) persist.AOFOptions {
	return persist.AOFOptions{Fsync: persist.Fsync(c.Fsync), NoFsyncOnRewrite: c.NoFsyncOnSave, CommandBase: !c.RDBPreamble, Timestamps: c.Timestamps,
		LoadTruncated: c.LoadTruncated, RewriteMinBytes: c.RewriteBytes, RewritePercent: c.RewritePercent}
}

// begin loads the keys from the file, and then begins to write changes to it.
func (a *appendOnly) begin(ctx context.Context, data *disk) (persist.AOFLoaded, error) {
	n := a.node
	loaded, err := a.file.Load(ctx, aofKeys{n})
	if err == nil && loaded.Files == 0 {
		err = data.checkUnloaded()
	}
	if err == nil && n.raft != nil && loaded.Position.Known() {
		// Even a replica takes a new id: it deletes expired keys until it knows its role.
		err = n.control.moment(ctx, func() { n.primary.Inherit(loaded.Position) })
	}
	if err == nil {
		err = a.record(ctx)
	}
	if err == nil {
		err = a.file.Start(ctx)
	}
	return loaded, err
}

// record starts the recording of changes in the journal if the file is wanted,
// and otherwise stops it.
func (a *appendOnly) record(ctx context.Context) error {
	return a.node.control.moment(ctx, a.recordNow)
}

// recordNow is like record, but must be called while no command is running. In a
// Raft cluster, the file's data belong to a replication history from the start, so
// that a backup can be compared with a replica that came later.
func (a *appendOnly) recordNow() {
	wanted := a.wanted.Load()
	a.node.control.record(forAppendOnly, wanted)
	if wanted && a.node.raft != nil {
		a.node.primary.BeginHistory()
	}
}

// snapshot writes all keys to w, as the beginning of a new file. Later changes
// are recorded in the journal.
func (a *appendOnly) snapshot(ctx context.Context, w io.Writer, atMoment func()) error {
	return a.node.snapshots.Write(ctx, w, persist.SnapshotOptions{Preamble: true, At: func() {
		a.recordNow()
		atMoment()
	}})
}

// reconfigure turns the append-only file on or off if CONFIG SET has changed
// appendonly.
func (a *appendOnly) reconfigure(next *server.Config) error {
	if next.AppendOnly.On == a.wanted.Load() {
		return nil
	}
	ctx := a.running.Load()
	if ctx == nil {
		return server.Fault{Parameter: "appendonly", Why: errStillLoading.Error()}
	}
	a.wanted.Store(next.AppendOnly.On)
	if !next.AppendOnly.On {
		err := a.file.TurnOff()
		a.late.Go(func() { _ = a.record(*ctx) }) // in the background, because an event loop must not wait; an error only means that the node is shutting down
		return err
	}
	if err := a.file.TurnOn(*ctx); err != nil {
		a.wanted.Store(false)
		a.node.config.Log.Error("cannot begin an append-only file", "error", err)
		return server.Fault{Parameter: "appendonly", Why: "Unable to turn on AOF. Check server logs."}
	}
	return nil
}

// renew writes a new file after a full sync, because the node now has its
// primary's data.
func (a *appendOnly) renew() {
	a.outdated.Store(false)
	ctx := a.running.Load()
	if ctx == nil {
		return // the node is shutting down
	}
	if err := a.file.Renew(*ctx); err != nil {
		a.node.config.Log.Error("cannot begin an append-only file with the primary's data", "error", err)
	}
}

// setFault makes the node refuse writes while it cannot write to the file.
// With a nil error, the node accepts writes again.
func (a *appendOnly) setFault(err error) {
	why := ""
	if err != nil {
		reason := err.Error()
		if errno, ok := errors.AsType[syscall.Errno](err); ok {
			reason = strings.ToUpper(errno.Error()[:1]) + errno.Error()[1:] // with a capital letter, as in Redis's message
		}
		why = "MISCONF Errors writing to the AOF file: " + reason
	}
	a.node.control.refuseWrites(notAppended, why)
}

// Rewrite rewrites the file for the command BGREWRITEAOF. scheduled
// reports whether the rewrite must wait for a running save.
func (a *appendOnly) Rewrite() (scheduled bool, err error) {
	ctx := a.running.Load()
	if ctx == nil {
		return false, errStillLoading
	}
	if err := a.node.locks.appendOnly.take(); err != nil {
		a.node.config.Log.Error("cannot rewrite the append-only file", "error", err)
		return false, err
	}
	return a.file.ScheduleRewrite(*ctx)
}

// Reload deletes all keys and loads the file, for the command DEBUG LOADAOF. If
// loading fails, the data are incomplete. The node then shuts down without
// saving them, as in Redis.
func (a *appendOnly) Reload() error {
	control, ctx := &a.node.control, a.running.Load()
	if ctx == nil {
		return errStillLoading
	}
	if !a.file.State().On && !a.file.Exists() {
		return command.ErrNoAppendOnly
	}
	control.restrict(func(s *command.Standing) { s.Loading = true })
	defer control.restrict(func(s *command.Standing) { s.Loading = false })
	err := a.node.snapshots.Alone(func() error {
		if err := control.dispatcher.Moment(*ctx, func() {}); err != nil { // wait for running commands
			return err
		}
		control.dispatcher.NewLoader().Apply(flushAll, 0)
		_, err := a.file.Load(*ctx, aofKeys{a.node})
		return err
	})
	if err != nil {
		a.node.config.Log.Error("cannot load the append-only file again", "error", err)
		_ = a.node.commands.Persistence.Finish(false, true) // do not save at the end; this never fails
		a.node.server.Shutdown()
	}
	return err
}

// Store writes the changes so far to the file, and returns an error if that fails.
func (a *appendOnly) Store() error { return a.file.Store() }

// State returns the state of the file for INFO.
func (a *appendOnly) State() command.AppendOnlyState { return a.file.State() }

// aofKeys puts the content of an append-only file into the node's store.
type aofKeys struct{ *Node }

func (k aofKeys) Load(ctx context.Context, in io.Reader) (bytes int64, rest io.Reader, err error) {
	loaded, err := k.loadKeys(ctx, in, persist.LoadOptions{KeepDue: true})
	return loaded.Bytes, loaded.Rest, err
}

func (k aofKeys) Commands() persist.AOFApplier { return k.control.dispatcher.NewLoader() }
