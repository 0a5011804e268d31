package wire

import (
	"time"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/host"
)

// measuresCPU reports that threadCPU works on this system.
const measuresCPU = true

// pin binds the calling thread to a CPU.
func pin(cpu int) error {
	var set unix.CPUSet
	set.Set(cpu)
	return unix.SchedSetaffinity(0, &set)
}

// sliceNanos is the time slice of a worker's thread: after this time, Linux may
// give its CPU to other threads. The servers that loadgen starts on the same
// machine have longer slices.
const sliceNanos = 100_000

// preferWaking makes the calling thread get a CPU as soon as it wakes up, even
// if all CPUs are busy. Linux lets a waking thread interrupt another one with a
// longer slice. The thread's total share of CPU time stays the same. Before
// Linux 6.12, the call has no effect.
func preferWaking() {
	a, err := unix.SchedGetAttr(0, 0)
	if err != nil || a.Policy != unix.SCHED_NORMAL {
		return
	}
	a.Runtime = sliceNanos
	_ = unix.SchedSetAttr(0, a, 0)
}

// threadCPU returns the CPU time of the calling thread in nanoseconds.
func threadCPU() int64 {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_THREAD, &usage) != nil {
		return 0
	}
	return usage.Utime.Nano() + usage.Stime.Nano()
}

// threadWaits returns how long the calling thread has waited for a CPU, in nanoseconds.
func threadWaits() int64 { return int64(host.Local().Thread(host.Self, unix.Gettid()).Times().Waited) }

// newEngine returns the engine that suits the options.
func newEngine(c *core, t target, o Options) (engine, error) {
	if o.Portable {
		return newNetLoop(c, t, o), nil
	}
	return newLoop(c, o.Spin)
}

func (l *loop) starts(at time.Time, raw bool) { l.start, l.raw = at, raw }
func (l *loop) idled() int64                  { return l.idle }
func (l *loop) state() *core                  { return l.core }
func (l *loop) wake()                         { l.poller.wake() }
