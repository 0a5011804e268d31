//go:build !linux

package host

import "time"

// CPUClock returns 0, since only Linux shows the CPU clock of another process.
func CPUClock(int) time.Duration { return 0 }
