//go:build race || !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package store

import "unsafe"

// minReachBytes is equal to maxReachBytes, since a shard tries only this size.
const minReachBytes = maxReachBytes

// maxShards is the largest number of shards. It is small, since Go allocates
// their memory.
const maxShards = fewShards

// reserve returns n bytes of zeroed memory from Go. The memory exists as long
// as there is a pointer to it.
func reserve[T any](_ *T, n uintptr) unsafe.Pointer {
	return unsafe.Pointer(unsafe.SliceData(make([]byte, n)))
}

// freeSpace returns most, since Go does not say how much memory it can get.
func freeSpace(most uint64) uint64 { return most }

func release(unsafe.Pointer, uintptr) {}
