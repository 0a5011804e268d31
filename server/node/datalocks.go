package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"slotbench/internal/base/filelock"
	"slotbench/server"
	"slotbench/server/internal/persist"
)

// dataLocks keeps nodes in one folder from overwriting each other's data. A node takes the lock of
// its snapshot or append-only file as soon as it may write that file, and holds it until it ends.
// So nodes that save nothing can share a folder, and load the same snapshot.
type dataLocks struct {
	snapshot, appendOnly dataLock
}

func newDataLocks(c *server.Config) *dataLocks {
	aof := c.AppendOnly
	return &dataLocks{
		snapshot: dataLock{
			data:   filepath.Join(c.Dir, c.Saving.Filename),
			path:   filepath.Join(c.Dir, "."+c.Saving.Filename+".lock"),
			advice: "give each server its own --dir or --dbfilename, or turn saving off with --save ''",
		},
		appendOnly: dataLock{
			data:   filepath.Join(c.Dir, aof.Folder, aof.Filename),
			path:   filepath.Join(c.Dir, "."+aof.Folder+"."+aof.Filename+".lock"),
			advice: "give each server its own --dir or --appenddirname",
		},
	}
}

// takeFor takes the locks of the files that a node with the given configuration writes by itself.
func (l *dataLocks) takeFor(c *server.Config) error {
	if c.AppendOnly.On {
		if err := l.appendOnly.take(); err != nil {
			return server.Fault{Parameter: "appendonly", Why: err.Error()}
		}
	}
	if len(c.Saving.Points) > 0 {
		if err := l.snapshot.take(); err != nil {
			return server.Fault{Parameter: "save", Why: err.Error()}
		}
	}
	return nil
}

// Close releases both locks.
func (l *dataLocks) Close() error { return errors.Join(l.snapshot.release(), l.appendOnly.release()) }

// dataLock is the lock of one data file. Each save replaces that file, so the lock is on an empty
// file beside it. That one is hidden, or FOLDER/* would pass it to programs that read backups.
type dataLock struct {
	data   string // the data file
	path   string // the empty file
	advice string

	mu   sync.Mutex
	held *os.File
}

// take returns an error if another node holds the lock. A folder that cannot be written to is
// no error here: a node may load from it, and each save reports the cause.
func (l *dataLock) take() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held != nil {
		return nil
	}
	file, err := filelock.Open(l.path, os.O_RDWR|os.O_CREATE)
	if errors.Is(err, filelock.ErrTaken) {
		return fmt.Errorf("another server writes %s, and each would overwrite the other's keys: %s", l.data, l.advice)
	}
	l.held = file
	if file != nil {
		persist.RemoveUnfinished(l.data)
	}
	return nil
}

func (l *dataLock) release() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held == nil {
		return nil
	}
	_ = os.Remove(l.path) // a file that stays does no harm
	file := l.held
	l.held = nil
	return file.Close()
}
