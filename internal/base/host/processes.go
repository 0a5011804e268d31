package host

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// InnerPID returns the id that a process has in its container, or 0 if it shares the
// process ids of this process.
func (s System) InnerPID(pid int) int {
	ids := strings.Fields(field(s.read(procDir(pid), "status"), "NSpid"))
	if len(ids) < 2 {
		return 0
	}
	return int(max(0, count(ids[len(ids)-1])))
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
	entries, _ := fs.ReadDir(s.root, "proc")
	for _, entry := range entries {
		if pid := int(count(entry.Name())); pid > 0 {
			pids = append(pids, pid)
		}
	}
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
	dir := path.Join(procDir(pid), "fd")
	files, _ := fs.ReadDir(s.root, dir)
	hidden := true
	for _, file := range files {
		target, err := fs.ReadLink(s.root, path.Join(dir, file.Name()))
		if slices.Contains(sockets, target) {
			return true
		}
		hidden = hidden && err != nil
	}
	return hidden
}

// Title returns the words of a process's command line.
func (s System) Title(pid int) []string {
	return strings.Fields(strings.ReplaceAll(s.read(procDir(pid), "cmdline"), "\x00", " "))
}

// NamesPort reports whether a process's command line has a port, alone or in an address.
// Redis and Valkey put their address there.
func (s System) NamesPort(pid int, port string) bool {
	return slices.ContainsFunc(s.Title(pid), func(word string) bool {
		return word[strings.LastIndexAny(word, ":=")+1:] == port
	})
}
