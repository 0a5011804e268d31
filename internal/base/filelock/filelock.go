// Package filelock keeps two processes from using one file. Its locks are advisory, never
// wait, and end with their process.
package filelock

import (
	"errors"
	"os"
)

// ErrTaken means that somebody else has locked a file.
var ErrTaken = errors.New("the file is locked")

// Open opens a file with the flags of os.OpenFile, and locks it. Closing it releases the lock.
func Open(path string, flags int) (*os.File, error) {
	for {
		file, err := os.OpenFile(path, flags, 0o644)
		if err != nil {
			return nil, err
		}
		if err := Lock(file); err != nil {
			_ = file.Close() // ignore this error, since the earlier error is more useful
			return nil, err
		}
		// Since the file was opened, its owner may have replaced or removed it, and
		// exited. Then the lock is on the old file.
		current, err := isCurrent(path, file)
		if current {
			return file, nil
		}
		_ = file.Close()
		if err != nil {
			return nil, err
		}
	}
}

// isCurrent reports whether a path still refers to an open file.
func isCurrent(path string, file *os.File) (bool, error) {
	opened, err := file.Stat()
	if err != nil {
		return false, err
	}
	named, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	return err == nil && os.SameFile(opened, named), err
}
