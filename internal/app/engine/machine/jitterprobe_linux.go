package machine

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/host"
)

// maxJitterProbes is the largest number of jitter probes. On a machine with more CPUs, the
// kernel chooses a CPU for each jitter probe, as it does for the threads of servers.
const maxJitterProbes = 8

// anyCPU lets the kernel choose a jitter probe's CPU.
const anyCPU = -1

// jitterProbeCPUs returns a CPU for each jitter probe.
func jitterProbeCPUs() []int {
	cpus := host.Actual().Affinity()
	if len(cpus) <= maxJitterProbes {
		return cpus
	}
	cpus = cpus[:maxJitterProbes]
	for i := range cpus {
		cpus[i] = anyCPU
	}
	return cpus
}

// wake runs one jitter probe. The jitter probe's thread ends with its goroutine, because the
// thread's settings must not affect other goroutines.
func (w *Watch) wake(jitterProbe, cpu int, servers *serverClock) {
	runtime.LockOSThread()
	if cpu != anyCPU {
		var set unix.CPUSet
		set.Set(cpu)
		_ = unix.SchedSetaffinity(0, &set)
	}
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0) // without this, the kernel may wake the thread 50 µs late
	for from := w.now(); w.ended.Load() == 0; {
		servers.note()
		due := from + wakeNanos
		for now := w.now(); now < due; now = w.now() { // signals of the Go runtime may end a sleep early
			sleep(due - now)
		}
		to := w.now()
		w.woke(jitterProbe, from, to, to-due, func() bool { return servers.ranFor((to - due) / 2) })
		from = to
	}
}

// sleep suspends the thread without telling Go's scheduler. Otherwise each sleep
// would keep the runtime's monitor thread awake, which costs as much again. The
// thread keeps its processor, so GOMAXPROCS must include Threads.
func sleep(nanos int64) {
	pause := unix.NsecToTimespec(nanos)
	_, _, _ = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&pause)), 0, 0)
}
