package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/command"
	"slotbench/server/internal/persist"
	"slotbench/server/internal/store"
)

// newSnapshotter returns the part of the node that writes snapshots of its
// data.
func (n *Node) newSnapshotter() *persist.Snapshotter {
	return persist.NewSnapshotter(persist.Config{
		Store:        n.commands.Store,
		Moment:       n.control.moment,
		SetPreserver: func(p persist.Preserver) { n.control.dispatcher.SetPreserver(p) },
		Hold:         func(s slot.Slot, do func(t store.Table)) { n.commands.Store.Step(s, nowMillis(), do) },
		Format: func() rdb.Format {
			c := n.server.Saving()
			return rdb.Format{Compression: c.Compression, Checksum: c.Checksum}
		},
		SpoolDir:  n.config.Server.Dir,
		NowMillis: nowMillis,
		KeyPause:  func() time.Duration { return time.Duration(n.server.Saving().SavePauseMicros) * time.Microsecond },
		EvictedBy: func() store.Criterion { return n.control.dispatcher.EvictedBy() },
		Version:   command.Version,
		Position:  n.position,
	})
}

// loadKeys loads an RDB file into the node's store. It sets the fields of o that
// are the same for every file.
func (n *Node) loadKeys(ctx context.Context, in io.Reader, o persist.LoadOptions) (persist.Loaded, error) {
	o.Store, o.Limits, o.NowMillis = n.commands.Store, n.server.Limits(), nowMillis
	o.KeyPause = func() time.Duration { return time.Duration(n.server.Saving().LoadPauseMicros) * time.Microsecond }
	loaded, err := persist.Load(ctx, in, o)
	if err == nil {
		n.control.dispatcher.Arrive(true, arrivals(&loaded.Info, o.Store.Count())...)
	}
	return loaded, err
}

// newSaver returns the Saver, which writes the node's snapshot file.
func (n *Node) newSaver() *persist.Saver {
	return persist.NewSaver(persist.SaverConfig{
		Dir:       n.config.Server.Dir,
		Snapshots: n.snapshots,
		Options: func() persist.SaverOptions {
			c := n.server.Saving()
			points := lists.Map(c.Points, func(p server.SavePoint) persist.SavePoint { return persist.SavePoint(p) })
			return persist.SaverOptions{Filename: c.Filename, Points: points, Incremental: c.Incremental}
		},
		Changes:     n.commands.Store.Changes,
		Replication: func() (string, int64) { return n.primary.History() }, // a function, because n.primary does not exist yet
		OnFault:     n.setSaveFault,
		Clock:       time.Now,
		Log:         n.config.Log,
	})
}

const misconf = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
	"Commands that may modify the data set are disabled, because this instance is configured to report errors during writes " +
	"if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."

// setSaveFault makes the node refuse writes after a save has failed, if
// stop-writes-on-bgsave-error is yes. With a nil error, the node accepts writes
// again.
func (n *Node) setSaveFault(err error) {
	why := ""
	if c := n.server.Saving(); err != nil && c.StopWrites && len(c.Points) > 0 {
		why = misconf
	}
	n.control.refuseWrites(notSaved, why)
}

// savingReconfigured applies a change to stop-writes-on-bgsave-error
// immediately.
func (n *Node) savingReconfigured() {
	if s := n.saver.State(); s.LastFailed {
		n.setSaveFault(errors.New(s.LastError))
	}
}

// disk loads the data when the node starts, and implements the commands that
// save them.
type disk struct {
	node  *Node
	save  func() error
	begin func(later bool) error
	// saveNext waits for the end of a running save, and then saves. beginNext
	// does the same in the background.
	saveNext  func() error
	beginNext func()
	discard   atomic.Bool // SHUTDOWN NOSAVE was sent: save nothing at the end
	ready     atomic.Bool // the data are loaded

	mu    sync.Mutex     // guards the fields below
	began time.Time      // when the current load began; zero: nothing is being loaded
	bytes int64          // size of the file that is being loaded
	done  persist.Loaded // statistics of the current or most recent load
}

func (n *Node) newDisk(ctx context.Context) *disk {
	asOwner := func(save func() error) error { // without save points, the node has not locked the file yet
		if err := n.locks.snapshot.take(); err != nil {
			n.config.Log.Error("cannot save", "error", err)
			return err
		}
		return save()
	}
	return &disk{
		node:      n,
		save:      func() error { return asOwner(func() error { return n.saver.Save(ctx) }) },
		begin:     func(later bool) error { return asOwner(func() error { return n.saver.Begin(ctx, later) }) },
		saveNext:  func() error { return asOwner(func() error { return n.saver.SaveNext(ctx) }) },
		beginNext: func() { n.saver.BeginNext(ctx) },
	}
}

func (d *disk) path() string {
	return filepath.Join(d.node.config.Server.Dir, d.node.server.Saving().Filename)
}

// exists reports whether the snapshot file exists. It returns true if this
// cannot be determined. In that case, d.load will fail and return the reason.
func (d *disk) exists() bool {
	_, err := os.Stat(d.path())
	return !errors.Is(err, os.ErrNotExist)
}

// checkUnloaded is for a node that starts empty, with a new append-only file. It returns an error
// if the save points would put that emptiness in place of a snapshot file.
func (d *disk) checkUnloaded() error {
	const advice = "To keep its keys, start the server with appendonly no, and then send CONFIG SET appendonly yes"
	switch {
	case !d.exists():
	case len(d.node.server.Saving().Points) > 0:
		return fmt.Errorf("%s is not loaded, since appendonly is yes, and the next save would overwrite it. %s. To start empty, move it away", d.path(), advice)
	default:
		d.node.config.Log.Warn("the snapshot file is not loaded, since appendonly is yes. "+advice, "file", d.path())
	}
	return nil
}

// load loads the snapshot file, if it exists. Meanwhile, clients get the error
// LOADING.
func (d *disk) load(ctx context.Context) error {
	path := d.path()
	err := d.loadFile(ctx, path)
	switch {
	case errors.Is(err, os.ErrNotExist): // there is no file, and clients are already served
	case ctx.Err() != nil:
		return nil // the node is shutting down
	case err != nil:
		return fmt.Errorf("cannot load %s, which stays as it is: %w", path, err)
	default:
		d.node.saver.Loaded()
	}
	d.serve()
	return nil
}

// serve lets clients use the loaded data.
func (d *disk) serve() {
	d.ready.Store(true)
	d.node.control.restrict(func(s *command.Standing) { s.Loading = false })
}

// loading records that the node begins to load a file. bytes is the size of the
// file; 0 means unknown.
func (d *disk) loading(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.began, d.bytes = time.Now(), bytes
}

// loadingEnds records the end of loading, and returns its duration.
func (d *disk) loadingEnds() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	took := time.Since(d.began)
	d.began = time.Time{}
	return took
}

func (d *disk) loadFile(ctx context.Context, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	d.loading(info.Size())
	note := func(l persist.Loaded) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.done = l
	}
	options := persist.LoadOptions{SkipChecksum: !d.node.server.Saving().Checksum, OnProgress: note}
	d.node.resumeHistory(ctx, &options)
	loaded, err := d.node.loadKeys(ctx, file, options)
	note(loaded)
	took := d.loadingEnds()
	if err == nil {
		d.node.config.Log.Info("loaded", "file", path, "keys", loaded.Keys, "expired", loaded.Due, "seconds", took.Seconds())
		if d.node.raft != nil {
			d.node.diverged.noteLoaded(persist.PositionOf(loaded.Info))
			d.node.raft.LoadedSnapshot(persist.PositionOf(loaded.Info))
		}
	}
	return err
}

// end saves any unsaved changes. The node calls it at shutdown, after the last
// command.
func (d *disk) end(ctx context.Context) error {
	if d.discard.Load() || !d.ready.Load() || len(d.node.server.Saving().Points) == 0 || d.node.saver.State().Changes == 0 {
		return nil
	}
	if err := d.node.saver.Save(ctx); err != nil {
		return fmt.Errorf("the final save failed, so the latest changes are lost: %w", err)
	}
	return nil
}

// Save saves the data, for the command SAVE.
func (d *disk) Save() error { return d.save() }

// BeginSave saves the data in the background, for the command BGSAVE.
func (d *disk) BeginSave(later bool) error { return d.begin(later) }

// Emptied saves the data after FLUSHALL. If wait is true and the append-only
// file is off, it blocks until the save is done.
func (d *disk) Emptied(wait bool) {
	switch {
	case !d.ready.Load() || len(d.node.server.Saving().Points) == 0:
	case wait && !d.node.aof.file.State().On:
		_ = d.saveNext() // State and the log contain the error
	default:
		d.beginNext()
	}
}

// Finish saves the data for the SHUTDOWN command. The parameters always and
// never correspond to the options SAVE and NOSAVE.
func (d *disk) Finish(always, never bool) error {
	if never || !always && len(d.node.server.Saving().Points) == 0 || !d.ready.Load() {
		d.discard.Store(never)
		return nil
	}
	return d.saveNext()
}

// State returns the statistics for INFO persistence.
func (d *disk) State() command.PersistenceState {
	state := d.node.saver.State()
	state.Saving = state.Saving || d.node.synchronising.Load()
	d.mu.Lock()
	defer d.mu.Unlock()
	state.LoadedKeys, state.DueKeys = d.done.Keys, d.done.Due
	if !d.began.IsZero() {
		state.Loading = &command.LoadingState{BeganSeconds: d.began.Unix(), TotalBytes: d.bytes, LoadedBytes: d.done.Bytes,
			UsedMemory: int64(d.done.Info.UsedMemory), Seconds: int64(time.Since(d.began).Seconds())}
	}
	return state
}
