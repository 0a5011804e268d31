//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package filelock

import "os"

// Lock does nothing, since this system has no lock that Redis would use.
func Lock(*os.File) error { return nil }
