// Package machine turns the readings of package host into a run's environment and its noise: how
// long other processes, a hypervisor or a quota kept the load and its servers from a CPU.
package machine

import (
	"reflect"
	"runtime"
	"runtime/debug"
	"time"

	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/host"
	"slotbench/results"
)

// Describe returns a description of this machine and this program. Unknown
// fields stay empty.
func Describe() results.Environment {
	m := host.Actual()
	env := results.Environment{
		OS:            runtime.GOOS,
		Arch:          runtime.GOARCH,
		CPUs:          len(host.CPUsOf(m.Cores)),
		CPUModel:      m.CPUModel,
		MemoryBytes:   uint64(m.MemoryBytes),
		Machine:       new(host.This()),
		CPUQuota:      m.CPUQuota,
		GOMAXPROCS:    runtime.GOMAXPROCS(0),
		Governor:      host.Local().Governor(),
		LoadAverage1:  host.Local().LoadAverage(),
		Affinity:      host.FormatCPUs(m.Affinity()),
		PressureShare: -1,
		Go:            runtime.Version(),
		Tool:          buildinfo.Version(),
	}
	env.Kernel, env.Virtual = host.Kernel()
	return env
}

// OfServer returns what a server's process may use of this machine. It returns nil if that
// is unknown, or the same as for this process.
func OfServer(pid int) *host.Machine {
	if pid <= 0 {
		return nil
	}
	m := host.Local().Machine(pid)
	if len(m.Cores) == 0 || reflect.DeepEqual(m, host.Actual()) {
		return nil
	}
	return &m
}

// Usage holds the total CPU time that the machine and this process had used at
// one moment.
type Usage struct {
	at        time.Time
	times     host.CPUTimes
	cpus      int           // number of CPUs over which times is summed
	stalled   time.Duration // total time that at least one task spent waiting for a CPU; -1: unknown
	throttled time.Duration // how long a CPU quota has throttled this process in total
	selfCPU   time.Duration
	gcPauses  debug.GCStats
}

// SelfSince returns the CPU time that this process has used since an earlier
// reading.
func (u Usage) SelfSince(before Usage) time.Duration { return u.selfCPU - before.selfCPU }

// StealSince returns the share of all CPU time that the host of this virtual
// machine has taken since an earlier reading. It returns 0 if that is unknown.
func (u Usage) StealSince(before Usage) float64 {
	spent := u.times.Since(before.times)
	if spent.Total <= 0 {
		return 0
	}
	return max(0, float64(spent.Steal)/float64(spent.Total))
}

// ThrottledSince returns how long a CPU quota has throttled threads since an
// earlier reading.
func (u Usage) ThrottledSince(before Usage) time.Duration { return u.throttled - before.throttled }

// PressureSince returns the share of the time since an earlier reading in which
// some task waited for a CPU. Only Linux counts that. Elsewhere it returns the share
// in which no CPU can have been idle, so that a task which woke up had to wait.
func (u Usage) PressureSince(before Usage) (share float64, known bool) {
	elapsed := u.at.Sub(before.at)
	if !countsWaits && elapsed > 0 && u.cpus > 0 {
		return u.fullSince(before), true
	}
	if elapsed <= 0 || before.stalled < 0 || u.stalled < before.stalled {
		return 0, false
	}
	stalled := u.stalled - before.stalled
	return min(1, stalled.Seconds()/elapsed.Seconds()), true // at most 1, since the kernel updates the total with a delay
}

// countsWaits says whether the kernel counts how long threads wait for a CPU.
var countsWaits = runtime.GOOS == "linux"

// fullSince returns the share of the time since an earlier reading that is left if
// the idle times of the CPUs never overlapped.
func (u Usage) fullSince(before Usage) float64 {
	return max(0, 1-float64(u.times.Since(before.times).Idle)/float64(u.at.Sub(before.at)))
}

// OthersSince returns the share of all CPU time that other processes have used
// since an earlier reading. It excludes the CPU time passed as known, such as
// that of the servers under test.
//
// Most kernels measure idle time exactly, but only sample busy time at their
// timer ticks, and so miss short bursts. Busy time is therefore computed as the
// time in which the CPUs were neither idle nor taken by the host.
func (u Usage) OthersSince(before Usage, known time.Duration) float64 {
	all := u.at.Sub(before.at) * time.Duration(u.cpus)
	spent := u.times.Since(before.times)
	if all <= 0 || spent.Total <= 0 {
		return 0
	}
	busy := all - spent.Idle - spent.Steal
	return max(0, float64(busy-u.SelfSince(before)-known)/float64(all))
}

// ReadUsage reads the current counters of the machine and of this process.
func ReadUsage() Usage {
	s := host.Local()
	user, system := host.OwnCPU()
	usage := Usage{at: time.Now(), selfCPU: user + system}
	byCPU, sum := s.CPUTimes()
	usage.times = sum
	usage.cpus = len(byCPU)
	usage.stalled = s.CPUPressure()
	usage.throttled = s.Throttled(host.Self)
	debug.ReadGCStats(&usage.gcPauses)
	return usage
}

// ProcessUse is what this process has used between two readings.
type ProcessUse struct {
	CPU        time.Duration
	RSSBytes   int64 // at the time of the call
	GCCycles   int64
	GCPauseMax time.Duration
}

// ProcessSince returns what this process has used since an earlier reading.
func (u Usage) ProcessSince(before Usage) ProcessUse {
	use := ProcessUse{CPU: u.selfCPU - before.selfCPU, RSSBytes: max(0, host.Local().ResidentBytes(host.Self)), GCCycles: u.gcPauses.NumGC - before.gcPauses.NumGC}
	for i := range min(int(use.GCCycles), len(u.gcPauses.Pause)) {
		use.GCPauseMax = max(use.GCPauseMax, u.gcPauses.Pause[i])
	}
	return use
}

// SharedNote returns a warning for a run whose servers share this machine with
// the client.
func SharedNote(cpus int) string {
	text := "servers and load generator share this machine: they slow each other down"
	if cpus < 4 {
		text += "; on so few CPUs, compare runs with each other, not with other machines"
	}
	return text
}
