//go:build race

package store

// raceEnabled reports whether the race detector is on. The Arena then uses Go's
// own memory, which the detector can check. It also avoids reads of data that
// another goroutine may be writing.
const raceEnabled = true

// maxReachBytes is the size of a shard's memory.
const maxReachBytes = 128 << 20
