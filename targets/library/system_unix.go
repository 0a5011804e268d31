//go:build unix && !linux

package library

import "golang.org/x/sys/unix"

// sharedClock is the clock that Python's time.monotonic_ns reads on macOS:
// CLOCK_UPTIME_RAW. Node's process.hrtime adds the time for which the machine has slept.
const sharedClock = 8

// wait waits until a file descriptor is ready, but at most for the given number
// of nanoseconds, rounded down to milliseconds.
func wait(fds []unix.PollFd, nanos int64) { _, _ = unix.Poll(fds, int(nanos/1e6)) }

func wakePromptly() {}
