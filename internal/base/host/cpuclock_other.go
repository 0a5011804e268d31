//go:build !linux

package host

import "time"

// CPUClock returns the CPU time of a process, or 0 if it has ended.
func CPUClock(pid int) time.Duration { return max(0, Local().ProcessCPU(pid)) }
