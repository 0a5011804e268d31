//go:build amd64 || arm64

package store

import "unsafe"

// prefetch makes the processor load the cache line at p. It does not wait for
// the data, and it is harmless if the address is invalid.
//
//go:noescape
func prefetch(p unsafe.Pointer)

// prefetch2 makes the processor load the cache line at p and the next one.
//
//go:noescape
func prefetch2(p unsafe.Pointer)

// prefetchRange makes the processor load the cache lines of the n bytes at p.
//
//go:noescape
func prefetchRange(p unsafe.Pointer, n uintptr)
