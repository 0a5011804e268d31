package persist

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"time"

	"slotbench/internal/redis/aof"
	"slotbench/server/internal/command"
)

// After a failure, the next automatic rewrite begins a second later. After more
// than quickRetries failures in a row, it begins a minute later, and the delay
// doubles with each further failure, up to maxRewriteDelay.
const (
	quickRetries    = 2
	maxRewriteDelay = time.Hour
)

// rewriting is the state of rewrites.
type rewriting struct {
	stop        context.CancelFunc // cancels the running rewrite; nil: none is running
	scheduled   bool               // a rewrite begins as soon as no snapshot is being written
	began       time.Time
	lastSeconds int64
	count       int64
	failures    int64 // number of failures since the last success
	failedAt    time.Time
	baseBytes   int64 // size of the append-only file after the last rewrite
}

// BeginRewrite starts a rewrite in the background. It replaces the append-only
// file with a shorter one with the same keys. If the AOF is off, BeginRewrite
// stores a new file too, as BGREWRITEAOF does in Redis. If a rewrite is running
// already, BeginRewrite returns command.ErrRewriting.
func (a *AOF) BeginRewrite(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := &a.rewrite
	if r.stop != nil {
		return command.ErrRewriting
	}
	ctx, r.stop = context.WithCancel(ctx)
	r.began, r.scheduled = a.config.Clock(), false
	a.rewrites.Go(func() {
		err := a.rewriteNow(ctx)
		a.mu.Lock()
		defer a.mu.Unlock()
		stopped := ctx.Err() != nil
		r.stop()
		r.stop = nil
		a.rewritten(err, stopped)
	})
	return nil
}

// ScheduleRewrite starts a rewrite as BeginRewrite does. If another snapshot is
// being written, ScheduleRewrite returns with later set, and the rewrite begins
// after that snapshot.
func (a *AOF) ScheduleRewrite(ctx context.Context) (later bool, err error) {
	a.mu.Lock()
	later = a.rewrite.stop == nil && a.config.Busy()
	a.rewrite.scheduled = a.rewrite.scheduled || later
	a.mu.Unlock()
	if later {
		a.ticker.wake()
		return true, nil
	}
	return false, a.BeginRewrite(ctx)
}

// rewritten records and logs the result of a rewrite. stopped means that the
// rewrite was cancelled.
func (a *AOF) rewritten(err error, stopped bool) {
	r, now := &a.rewrite, a.config.Clock()
	r.lastSeconds = int64(now.Sub(r.began) / time.Second)
	if err == nil {
		r.count++
		r.failures = 0
		a.config.Log.Info("the append-only file is rewritten", "bytes", r.baseBytes, "seconds", now.Sub(r.began).Seconds())
		return
	}
	if stopped {
		a.config.Log.Info("the rewrite of the append-only file was cancelled")
		return
	}
	r.failures++
	r.failedAt = now
	a.config.Log.Error("cannot rewrite the append-only file", "error", err)
}

// rewriteDue reports whether a scheduled or automatic rewrite must begin now.
// The caller must hold a.mu.
func (a *AOF) rewriteDue() bool {
	r := &a.rewrite
	if r.scheduled && r.stop == nil {
		return !a.config.Busy()
	}
	if r.stop != nil || a.mode == aofOff || a.config.Clock().Sub(r.failedAt) < rewriteDelay(r.failures) {
		return false
	}
	if a.mode == aofWaiting {
		return true // an earlier attempt to store the first base has failed
	}
	o := a.config.Options()
	return grown(a.writer.size(), r.baseBytes, o.RewriteMinBytes, o.RewritePercent)
}

// rewriteDelay returns the time between the last failure and the next automatic
// rewrite. failures is the number of failures in a row.
func rewriteDelay(failures int64) time.Duration {
	switch {
	case failures == 0:
		return 0
	case failures <= quickRetries:
		return time.Second
	}
	return min(time.Minute<<min(failures-quickRetries-1, 10), maxRewriteDelay)
}

// grown reports whether a file has grown enough for an automatic rewrite. base
// is its size after the last rewrite.
func grown(bytes, base, minBytes int64, percent int) bool {
	return percent > 0 && bytes > minBytes && float64(bytes)*100/float64(max(base, 1))-100 >= float64(percent)
}

// rewriteNow stores a new base and an increment. The base is a snapshot taken
// at one moment, and the increment receives the changes after that moment.
//
//	1  create the next increment, and list it in the manifest
//	2  at the snapshot's moment, begin to write changes to that increment
//	3  when the base is complete, list it, and mark the older files as history
//	4  delete the history
//
// After an interruption at any point, the files that the manifest lists hold
// all keys. If there was no append-only file before, the manifest is written
// only in step 3.
func (a *AOF) rewriteNow(ctx context.Context) error {
	a.mu.Lock()
	m, mode := a.manifest, a.mode
	a.mu.Unlock()
	if err := os.MkdirAll(a.folder.path, folderPerm); err != nil {
		return err
	}
	base := a.folder.file(fmt.Sprintf(temporaryBase, os.Getpid()))
	defer os.Remove(base) // does nothing if the file was renamed
	if mode == aofOn {
		return a.replaceBase(ctx, m, base)
	}
	m, err := a.folder.read()
	if err != nil { // an unreadable manifest does not matter, since it will be replaced
		a.config.Log.Warn("an append-only file that cannot be read is replaced", "error", err)
		m = aof.Manifest{}
	}
	return a.firstBase(ctx, m, base, mode == aofWaiting)
}

// replaceBase performs the steps of rewriteNow if the AOF is on.
func (a *AOF) replaceBase(ctx context.Context, m aof.Manifest, base string) error {
	m, f := m.WithIncrement(a.config.Filename)
	next, err := a.folder.openIncrement(f.Name, true)
	if err != nil {
		return err
	}
	if err := a.adopt(m); err != nil {
		_ = next.file.Close() // the file is empty, so an error does no harm
		return err
	}
	moved := false
	atMoment := func() { moved = true; a.writer.continueIn(next) }
	bytes, err := a.writeBase(ctx, base, atMoment)
	if !moved {
		atMoment() // the manifest already lists the new increment as the last one
	}
	if err != nil {
		return err
	}
	m, f = m.WithBase(a.config.Filename, a.baseFormat(), f.Seq)
	return a.publish(m, map[string]string{base: f.Name}, bytes)
}

// firstBase performs the steps of rewriteNow if the AOF is off or waiting for
// its first base. If follow is true, it also stores an increment with the later
// changes. Only when the base is complete does it rename that increment and
// write the manifest.
func (a *AOF) firstBase(ctx context.Context, m aof.Manifest, base string, follow bool) (err error) {
	atMoment := func() {}
	increment := a.folder.file(fmt.Sprintf(temporaryIncrement, a.config.Filename))
	if follow {
		next, err := a.folder.openIncrement(filepath.Base(increment), true)
		if err != nil {
			return err
		}
		atMoment = func() { a.writer.continueIn(next) }
	}
	bytes, err := a.writeBase(ctx, base, atMoment)
	if err == nil {
		var b, f aof.File
		m, b = m.WithBase(a.config.Filename, a.baseFormat(), math.MaxInt64)
		names := map[string]string{base: b.Name}
		if follow {
			m, f = m.WithIncrement(a.config.Filename)
			names[increment] = f.Name
		}
		err = a.publish(m, names, bytes)
	}
	if err != nil && follow {
		a.writer.drop()
		_ = os.Remove(increment) // keep the first error, which is more informative
	}
	return err
}

// adopt stores a manifest and makes it the AOF's current one.
func (a *AOF) adopt(m aof.Manifest) error {
	if err := a.folder.store(m); err != nil {
		return err
	}
	a.mu.Lock()
	a.manifest = m
	a.mu.Unlock()
	return nil
}

// publish renames temporary files to their final names, and then adopts the
// manifest that lists these names.
func (a *AOF) publish(m aof.Manifest, names map[string]string, baseBytes int64) error {
	for temporary, name := range names {
		if err := os.Rename(temporary, a.folder.file(name)); err != nil {
			return err
		}
	}
	if err := syncFolder(a.folder.path); err != nil {
		return err
	}
	if err := a.adopt(m); err != nil {
		return err
	}
	a.writer.skipToCut(baseBytes)
	m = a.folder.tidy(m)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.manifest = m
	if a.mode == aofWaiting {
		a.mode = aofOn
	}
	a.rewrite.baseBytes = a.writer.size()
	return nil
}

func (a *AOF) baseFormat() aof.BaseFormat {
	if a.config.Options().CommandBase {
		return aof.Commands
	}
	return aof.RDB
}

// writeBase writes a snapshot as a base, and returns its size. It calls
// atMoment at the moment the snapshot is taken.
func (a *AOF) writeBase(ctx context.Context, name string, atMoment func()) (bytes int64, err error) {
	file, err := os.Create(name)
	if err != nil {
		return 0, err
	}
	w := &syncingWriter{file: file}
	snapshot := func(ctx context.Context, w io.Writer) error { return a.config.Snapshot(ctx, w, atMoment) }
	if a.baseFormat() == aof.Commands {
		if a.config.Options().Timestamps {
			_, err = w.Write(annotation(a.config.Clock().Unix()))
		}
		if err == nil {
			err = commandSnapshot(ctx, w, snapshot)
		}
	} else {
		err = snapshot(ctx, w)
	}
	if err == nil {
		err = syncData(file)
	}
	return w.bytes, cmp.Or(err, file.Close())
}
