//go:build !linux

package host

// RestartWithOneMallocArena does nothing, since only glibc needs it.
func RestartWithOneMallocArena() {}
