package host

import (
	"time"

	"github.com/prometheus/procfs"
)

// ProcessCPU returns the CPU time of a process without its children, or -1.
func (s System) ProcessCPU(pid int) time.Duration {
	times, err := portable(pid).TimesWithContext(s.rooted())
	if err != nil {
		return -1
	}
	return seconds(times.User + times.System)
}

// ResidentBytes returns the resident memory of a process, or -1.
func (s System) ResidentBytes(pid int) int64 {
	memory, err := portable(pid).MemoryInfoWithContext(s.rooted())
	if err != nil {
		return -1
	}
	return int64(memory.RSS)
}

// ProportionalBytes returns the resident memory of a process with its shared pages divided
// among their users, or 0.
func (s System) ProportionalBytes(pid int) int64 {
	memory, _ := ask(s, pid, procfs.Proc.ProcSMapsRollup)
	return int64(memory.Pss)
}

// Nice returns the scheduling priority of a process.
func (s System) Nice(pid int) (nice int, ok bool) {
	stat, ok := ask(s, pid, procfs.Proc.Stat)
	return stat.Nice, ok
}

// Thread is a thread of a process.
type Thread struct{ proc procfs.Proc }

// Threads returns the threads of a process.
func (s System) Threads(pid int) (threads []Thread) {
	all, _ := ask(s, pid, func(p procfs.Proc) (procfs.Procs, error) { return s.proc.AllThreads(p.PID) })
	for _, proc := range all {
		threads = append(threads, Thread{proc})
	}
	return threads
}

// Thread returns the thread of a process that has an id.
func (s System) Thread(pid, id int) Thread {
	proc, _ := ask(s, pid, func(p procfs.Proc) (procfs.Proc, error) { return p.Thread(id) })
	return Thread{proc}
}

// ID returns the thread's id, or 0 if it was not found. A main thread has that of its process.
func (t Thread) ID() int { return t.proc.PID }

// ThreadTimes says how long a thread has run, and has waited for a CPU.
type ThreadTimes struct{ Ran, Waited time.Duration }

// Times returns the thread's times, which are 0 once it has ended.
func (t Thread) Times() ThreadTimes {
	if t.ID() == 0 {
		return ThreadTimes{}
	}
	stat, _ := t.proc.Schedstat()
	return ThreadTimes{time.Duration(stat.RunningNanoseconds), time.Duration(stat.WaitingNanoseconds)}
}
