//go:build !linux || race

package store

import "unsafe"

// On this system, the functions that prepare memory do nothing.

func hugePages(unsafe.Pointer, uintptr) {}
func populate(unsafe.Pointer, uintptr)  {}
