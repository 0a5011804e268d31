//go:build !race && !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package store

// maxReachBytes is the size of a shard's memory. On this system, Go allocates
// all of it up front.
const maxReachBytes = 1 << 30
