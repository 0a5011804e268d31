package server

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// memoryBytes returns the resident memory of this process and the memory of the
// machine. A value that cannot be read is 0.
func memoryBytes() (resident, machine int64) {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		machine = int64(info.Totalram) * int64(info.Unit)
	}
	var pages int64
	if text, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Sscan(string(text), new(int64), &pages) // the second number is the resident size
	}
	return pages * int64(os.Getpagesize()), machine
}
