package hosttest

import (
	"errors"
	"slices"
	"syscall"

	"github.com/shirou/gopsutil/v3/process"
)

// Running returns the arguments of each process that was started under a path, by pid.
func Running(path string) map[int][]string {
	found := map[int][]string{}
	pids, _ := process.Pids()
	for _, pid := range pids {
		if words, _ := (&process.Process{Pid: pid}).CmdlineSlice(); len(words) > 0 && words[0] == path {
			found[int(pid)] = words[1:]
		}
	}
	return found
}

// Ended reports whether a process has ended, even if its parent has not waited for it yet.
func Ended(pid int) bool {
	return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) || hasStatus(pid, process.Zombie)
}

// Stopped reports whether a signal has stopped a process.
func Stopped(pid int) bool { return hasStatus(pid, process.Stop) }

func hasStatus(pid int, status string) bool {
	all, _ := (&process.Process{Pid: int32(pid)}).Status()
	return slices.Contains(all, status)
}
