package host

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// CPUClock returns the CPU time of a process to the nanosecond, or 0 if it has ended. It reads
// no file and does not enter Go's scheduler, so a thread that measures delays can call it.
func CPUClock(pid int) time.Duration {
	const schedulerClock = 2 // the kernel's CPUCLOCK_SCHED
	var t unix.Timespec
	clock := int32(^pid)<<3 | schedulerClock
	if _, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&t)), 0); errno != 0 {
		return 0
	}
	return time.Duration(t.Nano())
}
