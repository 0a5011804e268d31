//go:build !unix

package host

import (
	"time"

	"github.com/shirou/gopsutil/v3/process"
)

// OwnCPU returns the CPU time of this process, or 0.
func OwnCPU() (user, system time.Duration) {
	times, err := portable(Self).Times()
	if err != nil {
		return 0, 0
	}
	return seconds(times.User), seconds(times.System)
}

// OpenFilesLimit returns 0, since the limit is unknown on this system.
func OpenFilesLimit() uint64 { return 0 }

// Ended reports whether a process is known to exist no longer.
func Ended(pid int) bool {
	exists, err := process.PidExists(portable(pid).Pid)
	return err == nil && !exists
}
