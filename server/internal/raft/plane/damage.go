package plane

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"syscall"

	"go.etcd.io/bbolt"

	"slotbench/server/internal/raft"
)

// explain returns the error for a file with which the node cannot go on. If the
// content is at fault, it names the way out.
func (f *File) explain(cause error) error {
	_, newer := errors.AsType[raft.FormatError](cause)
	if _, refused := errors.AsType[syscall.Errno](cause); refused || newer {
		return fmt.Errorf("cluster state %s: %w", f.path, cause)
	}
	return fmt.Errorf("cluster state %s cannot be used: %w. Move the folder's files away, start the node with --join, "+
		"and remove its old id with CLUSTER FORGET", f.path, cause)
}

// errUnreadable is the cause when bbolt has crashed on a file.
var errUnreadable = errors.New("its pages do not fit together")

// guarded calls read, and turns a crash into errUnreadable. bbolt maps its file
// into memory and trusts the content.
func guarded(read func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			err = errUnreadable
		}
	}()
	return read()
}

// errCutShort is the cause when the end of a file is missing.
var errCutShort = errors.New("it was cut short")

// checkLength returns errCutShort if a file is shorter than its first pages say.
// A file that does not exist is in order.
func checkLength(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().IsRegular() && info.Size() < leastBytes:
		return errCutShort
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, ReadOnly: true}) // reads only the first pages
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		if tx.Size() > info.Size() {
			return errCutShort
		}
		return nil
	})
}

// leastBytes is the size of a new file of bbolt with the smallest pages.
const leastBytes = 4 * 4096
