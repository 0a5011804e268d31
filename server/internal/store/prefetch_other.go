//go:build !amd64 && !arm64

package store

import "unsafe"

// prefetch does nothing on this processor.
func prefetch(unsafe.Pointer) {}

func prefetch2(unsafe.Pointer) {}

func prefetchRange(unsafe.Pointer, uintptr) {}
