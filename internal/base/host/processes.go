package host

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// InnerPID returns the id that a process has in its container, or 0 if it shares the
// process ids of this process.
func (s System) InnerPID(pid int) int {
	status, _ := ask(s, pid, procfs.Proc.NewStatus)
	ids := status.NSpids
	if len(ids) < 2 {
		return 0
	}
	return int(ids[len(ids)-1])
}

// Contained returns the processes in containers, by their InnerPID.
func (s System) Contained() map[int][]int {
	all := map[int][]int{}
	for _, pid := range s.PIDs() {
		if inner := s.InnerPID(pid); inner > 0 {
			all[inner] = append(all[inner], pid)
		}
	}
	return all
}

// PIDs returns the ids of all visible processes.
func (s System) PIDs() (pids []int) {
	if s.proc == nil {
		return nil
	}
	all, _ := s.proc.AllProcs()
	for _, proc := range all {
		pids = append(pids, proc.PID)
	}
	slices.Sort(pids)
	return pids
}

// MayServe reports whether a process holds the TCP connection from peerPort to its port.
// The open files of another user's process are hidden. It is then enough that the
// connection is in the process's network namespace.
func (s System) MayServe(pid, port, peerPort int) bool {
	const local, remote, inode = 1, 2, 9 // columns
	var sockets []string
	for line := range strings.Lines(s.read(procDir(pid), "net/tcp") + "\n" + s.read(procDir(pid), "net/tcp6")) {
		f := strings.Fields(line)
		if len(f) > inode && strings.HasSuffix(f[local], fmt.Sprintf(":%04X", port)) && strings.HasSuffix(f[remote], fmt.Sprintf(":%04X", peerPort)) {
			sockets = append(sockets, "socket:["+f[inode]+"]")
		}
	}
	if sockets == nil {
		return false
	}
	files, _ := ask(s, pid, procfs.Proc.FileDescriptorTargets)
	hidden := true
	for _, target := range files {
		if slices.Contains(sockets, target) {
			return true
		}
		hidden = hidden && target == ""
	}
	return hidden
}

// Title returns the words of a process's command line.
func (s System) Title(pid int) []string {
	args, _ := ask(s, pid, procfs.Proc.CmdLine)
	return strings.Fields(strings.Join(args, " "))
}

// Program returns the name of the program that a process runs, and when the process began.
func (s System) Program(pid int) (name string, began time.Time, ok bool) {
	proc := portable(pid)
	name, errName := proc.NameWithContext(s.rooted())
	millis, errBegan := proc.CreateTimeWithContext(s.rooted())
	return name, time.UnixMilli(millis), errName == nil && errBegan == nil
}

// Stopped reports whether a process is stopped, or has a SIGSTOP pending.
func (s System) Stopped(pid int) bool {
	const sigstop = 19
	status := s.read(procDir(pid), "status") // procfs leaves out the signals
	pending, _ := strconv.ParseUint(field(status, "ShdPnd"), 16, 64)
	return strings.HasPrefix(field(status, "State"), "T") || pending&(1<<(sigstop-1)) != 0
}

// NamesPort reports whether a process's command line has a port, alone or in an address.
// Redis and Valkey put their address there.
func (s System) NamesPort(pid int, port string) bool {
	return slices.ContainsFunc(s.Title(pid), func(word string) bool {
		return word[strings.LastIndexAny(word, ":=")+1:] == port
	})
}
