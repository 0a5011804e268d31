//go:build !linux

package persist

import "os"

// syncData stores a file's bytes on disk.
func syncData(file *os.File) error { return file.Sync() }
