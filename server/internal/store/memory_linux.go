//go:build !race

package store

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	mapNoReserve = unix.MAP_NORESERVE
	adviseFree   = unix.MADV_DONTNEED
)

// hugePages asks the system to use huge pages for an address range. Call it
// before the first write to the range.
func hugePages(p unsafe.Pointer, n uintptr) {
	if ahead := -uintptr(p) % uintptr(unix.Getpagesize()); ahead < n { // the range must be page-aligned
		p, n = unsafe.Add(p, ahead), n-ahead
	}
	_ = unix.Madvise(unsafe.Slice((*byte)(p), n), unix.MADV_HUGEPAGE)
}

// populate makes the system allocate the memory for an address range now, and
// not at the first write.
func populate(p unsafe.Pointer, n uintptr) {
	_ = unix.Madvise(unsafe.Slice((*byte)(p), n), unix.MADV_POPULATE_WRITE)
}
