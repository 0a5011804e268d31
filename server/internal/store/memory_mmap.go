//go:build (linux || darwin || freebsd || netbsd || openbsd || dragonfly) && !race

package store

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxReachBytes is the address space that a shard tries to reserve. It is as
// large as 32-bit references can address. If the system refuses, the shard
// halves the size and tries again. The smallest size is minReachBytes.
const (
	maxReachBytes = granuleBytes << 32
	minReachBytes = 64 << 20
)

// maxShards is the largest number of shards. Together they reserve 4 TiB of
// address space.
const maxShards = 128

// mapping is an address range of n bytes.
type mapping struct {
	begin unsafe.Pointer
	n     uintptr
}

// reserve reserves n bytes of address space, and returns the first address,
// which is a multiple of chunkBytes. It returns nil if the system refuses. All
// bytes are zero at first. The system allocates memory only where the program
// writes.
//
// The range exists as long as owner is reachable. Until then, reading through a
// stale reference is harmless.
func reserve[T any](owner *T, n uintptr) unsafe.Pointer {
	whole := mapping{n: n + chunkBytes}
	var err error
	whole.begin, err = unix.MmapPtr(-1, 0, nil, whole.n,
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|mapNoReserve)
	if err != nil {
		return nil
	}
	runtime.AddCleanup(owner, func(m mapping) { _ = unix.MunmapPtr(m.begin, m.n) }, whole)
	return unsafe.Add(whole.begin, -uintptr(whole.begin)&(chunkBytes-1))
}

// freeSpace returns about how many bytes the process can still reserve, or most
// if it can reserve that many. It tries smaller and smaller sizes, since that
// finds a limit of any kind.
func freeSpace(most uint64) uint64 {
	for n := min(most, uint64(^uintptr(0)/2)); n >= minReachBytes; n -= n / 8 {
		p, err := unix.MmapPtr(-1, 0, nil, uintptr(n), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|mapNoReserve)
		if err == nil {
			_ = unix.MunmapPtr(p, uintptr(n))
			return n
		}
	}
	return 0
}

// release returns the memory of an address range to the system. The contents
// are lost.
func release(p unsafe.Pointer, n uintptr) {
	_ = unix.Madvise(unsafe.Slice((*byte)(p), n), adviseFree)
}
