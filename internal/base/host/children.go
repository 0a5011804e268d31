package host

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"github.com/shirou/gopsutil/v3/process"
)

// Forks returns the children of a process's main thread, which is where Redis forks.
func (s System) Forks(pid int) []int { return s.childrenOf(pid, cmp.Or(pid, os.Getpid())) }

// Children returns the children of all threads of a process.
func (s System) Children(pid int) (pids []int) {
	if s.proc == nil {
		return s.searchChildren(cmp.Or(pid, os.Getpid()))
	}
	for _, thread := range s.Threads(pid) {
		pids = append(pids, s.childrenOf(pid, thread.ID())...)
	}
	return pids
}

// Descendants returns a process's children, their children, and so on.
func (s System) Descendants(pid int) (pids []int) {
	for _, child := range s.Children(pid) {
		pids = append(append(pids, child), s.Descendants(child)...)
	}
	return pids
}

// Processes returns the ids of all processes.
func (s System) Processes() (pids []int) {
	all, _ := process.PidsWithContext(s.rooted())
	for _, pid := range all {
		pids = append(pids, int(pid))
	}
	return pids
}

// searchChildren asks every process for its parent.
func (s System) searchChildren(pid int) (pids []int) {
	for _, other := range s.Processes() {
		if parent, err := (&process.Process{Pid: int32(other)}).PpidWithContext(s.rooted()); err == nil && int(parent) == pid {
			pids = append(pids, other)
		}
	}
	return pids
}

// childrenOf reads the kernel's list, which procfs lacks, and for which gopsutil would run pgrep.
func (s System) childrenOf(pid, thread int) (pids []int) {
	for word := range strings.FieldsSeq(s.read(procDir(pid), "task", strconv.Itoa(thread), "children")) {
		if child := int(count(word)); child > 0 {
			pids = append(pids, child)
		}
	}
	return pids
}

// EndedChildrenCPU returns the CPU time of the children that a process has waited for.
func (s System) EndedChildrenCPU(pid int) (sum time.Duration, ok bool) {
	const tick = 10 * time.Millisecond
	stat, ok := ask(s, pid, procfs.Proc.Stat)
	return time.Duration(stat.CUTime+stat.CSTime) * tick, ok
}

// childrenTries limits how often ChildrenCPU begins again because a child ended
// while it was reading.
const childrenTries = 3

// ChildrenCPU returns EndedChildrenCPU plus the CPU time of the Forks that still run.
func (s System) ChildrenCPU(pid int) (sum time.Duration, ok bool) {
	for range childrenTries {
		ended, ok := s.EndedChildrenCPU(pid)
		if !ok {
			return 0, false
		}
		sum = ended
		for _, child := range s.Forks(pid) {
			sum += max(0, s.ProcessCPU(child))
		}
		if again, _ := s.EndedChildrenCPU(pid); again == ended {
			break
		}
	}
	return sum, true
}
