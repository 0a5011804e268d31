//go:build unix

package host

import (
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// OwnCPU returns the CPU time of this process, or 0. It counts microseconds, where
// System.ProcessCPU counts ticks of 10 ms.
func OwnCPU() (user, system time.Duration) {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &usage) != nil {
		return 0, 0
	}
	return time.Duration(usage.Utime.Nano()), time.Duration(usage.Stime.Nano())
}

// OpenFilesLimit returns the number of files that this process may open, or 0 if it is unknown.
func OpenFilesLimit() uint64 {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return uint64(limit.Cur)
}

// Ended reports whether a process is known to exist no longer.
func Ended(pid int) bool { return errors.Is(unix.Kill(pid, 0), unix.ESRCH) }
