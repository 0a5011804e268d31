package host

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"

	"github.com/prometheus/procfs"
	"github.com/shirou/gopsutil/v3/common"
	"github.com/shirou/gopsutil/v3/process"
)

// Self stands for the process id of this process.
const Self = 0

// System reads the kernel's files. What it cannot read is unknown, and no error.
type System struct {
	root   string
	proc   *procfs.FS // nil if there is none
	mounts []mount
}

// NewSystem returns the system whose folders proc and sys are in root.
func NewSystem(root string) System {
	s := System{root: root}
	if proc, err := procfs.NewFS(s.path("proc")); err == nil {
		s.proc = &proc
	}
	s.mounts = parseMounts(s.read(procDir(Self), "mountinfo"))
	return s
}

// Local returns the system on which this process runs.
func Local() System { return local() }

var local = sync.OnceValue(func() System {
	if runtime.GOOS != "linux" {
		return NewSystem(os.DevNull) // no file lies below it
	}
	return NewSystem("/")
})

// Machine returns what a process may use. It has no cores if the system does not tell.
func (s System) Machine(pid int) Machine {
	m := Machine{
		CPUModel: cpuModel(s.read("proc/cpuinfo")),
		Cores:    s.cores(pid),
		CPUQuota: s.quota(pid),
	}
	pools, _ := s.Pools(pid)
	for _, pool := range pools {
		if pool.Group == "" {
			m.MemoryBytes = pool.LimitBytes
		} else if m.MemoryLimitBytes == 0 || pool.LimitBytes < m.MemoryLimitBytes {
			m.MemoryLimitBytes = pool.LimitBytes
		}
	}
	return m
}

// rooted returns the context that makes gopsutil read this system, whatever HOST_PROC says.
func (s System) rooted() context.Context {
	if runtime.GOOS != "linux" {
		return context.Background()
	}
	return context.WithValue(context.Background(), common.EnvKey, common.EnvMap{common.HostProcEnvKey: s.path("proc")})
}

// portable returns a process for gopsutil. It need not exist.
func portable(pid int) *process.Process {
	return &process.Process{Pid: int32(cmp.Or(pid, os.Getpid()))}
}

// ask puts a question about a process to procfs.
func ask[T any](s System, pid int, question func(procfs.Proc) (T, error)) (answer T, ok bool) {
	if s.proc == nil {
		return answer, false
	}
	proc, err := s.proc.Proc(pid)
	if pid == Self {
		proc, err = s.proc.Self()
	}
	if err == nil {
		answer, err = question(proc)
	}
	return answer, err == nil
}

func (s System) path(elements ...string) string {
	return filepath.Join(s.root, filepath.Join(elements...))
}

func procDir(pid int) string {
	if pid == Self {
		return "proc/self"
	}
	return "proc/" + strconv.Itoa(pid)
}

// read returns the trimmed text of a small file, or "".
func (s System) read(elements ...string) string {
	text, _ := os.ReadFile(s.path(elements...))
	return strings.TrimSpace(string(text))
}

// field returns the value of the first line of the form "name value" or "name : value".
func field(text, name string) string {
	for line := range strings.Lines(text) {
		if rest, ok := strings.CutPrefix(line, name); ok && strings.IndexAny(rest, " \t:") == 0 {
			return strings.TrimSpace(strings.TrimLeft(rest, " \t:"))
		}
	}
	return ""
}

// count parses a decimal number, or returns -1. Its 60 bits keep sums from overflowing,
// and exclude the number by which control groups of version 1 say "no limit".
func count(digits string) int64 {
	n, err := strconv.ParseUint(digits, 10, 60)
	if err != nil {
		return -1
	}
	return int64(n)
}
