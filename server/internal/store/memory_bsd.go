//go:build (darwin || freebsd || netbsd || openbsd || dragonfly) && !race

package store

import "golang.org/x/sys/unix"

const (
	mapNoReserve = 0              // these systems need no such flag
	adviseFree   = unix.MADV_FREE // on these systems, MADV_DONTNEED does not free the memory
)
