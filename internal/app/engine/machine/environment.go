// Package machine describes the computer that sends the load. It also measures
// how busy the CPUs are during a measurement, and which other processes use
// them. It notices when the host or a quota took CPU time from a run.
package machine

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	platform "github.com/shirou/gopsutil/v3/host"
	"github.com/shirou/gopsutil/v3/load"

	"slotbench/internal/base/host"
	"slotbench/internal/base/process"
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
		Machine:       new(results.Machine(host.This())),
		CPUQuota:      m.CPUQuota,
		GOMAXPROCS:    runtime.GOMAXPROCS(0),
		Governor:      firstLine("/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor"),
		Affinity:      host.FormatCPUs(m.Affinity()),
		PressureShare: -1,
		Go:            runtime.Version(),
		Tool:          process.Version(),
	}
	if info, err := hostInfo(); err == nil {
		env.Kernel = info.KernelVersion
		if info.VirtualizationRole == "guest" {
			env.Virtual = info.VirtualizationSystem
		}
	}
	if average, err := load.Avg(); err == nil {
		env.LoadAverage1 = average.Load1
	}
	return env
}

// OfServer returns what a server's process may use of this machine. It returns nil if that
// is unknown, or the same as for this process.
func OfServer(pid int) *results.Machine {
	if pid <= 0 {
		return nil
	}
	m := host.Local().Machine(pid)
	if len(m.Cores) == 0 || reflect.DeepEqual(m, host.Actual()) {
		return nil
	}
	return new(results.Machine(m))
}

// Usage holds the total CPU time that the machine and this process had used at
// one moment.
type Usage struct {
	at           time.Time
	ticks        cpuTicks
	cpus         int           // number of CPUs over which ticks is summed
	stalledMicro int64         // total time that at least one task spent waiting for a CPU; -1: unknown
	throttled    time.Duration // how long a CPU quota has throttled this process in total
	selfCPU      time.Duration
	gcPauses     debug.GCStats
}

// SelfCPU returns the CPU time that this process has used so far, or 0 if it is
// unknown.
func SelfCPU() time.Duration { return selfCPU() }

// SelfSince returns the CPU time that this process has used since an earlier
// reading.
func (u Usage) SelfSince(before Usage) time.Duration { return u.selfCPU - before.selfCPU }

// StealSince returns the share of all CPU time that the host of this virtual
// machine has taken since an earlier reading. It returns 0 if that is unknown.
func (u Usage) StealSince(before Usage) float64 {
	total := u.ticks.total - before.ticks.total
	if total <= 0 {
		return 0
	}
	return max(0, float64(u.ticks.steal-before.ticks.steal)/float64(total))
}

// ThrottledSince returns how long a CPU quota has throttled threads since an
// earlier reading.
func (u Usage) ThrottledSince(before Usage) time.Duration { return u.throttled - before.throttled }

// PressureSince returns the share of the time since an earlier reading in which
// some task waited for a CPU.
func (u Usage) PressureSince(before Usage) (share float64, known bool) {
	elapsed := u.at.Sub(before.at)
	if elapsed <= 0 || before.stalledMicro < 0 || u.stalledMicro < before.stalledMicro {
		return 0, false
	}
	stalled := time.Duration(u.stalledMicro-before.stalledMicro) * time.Microsecond
	return min(1, stalled.Seconds()/elapsed.Seconds()), true // at most 1, since the kernel updates the total with a delay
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
	if all <= 0 || u.ticks.total <= before.ticks.total {
		return 0
	}
	busy := all - time.Duration(u.ticks.idle-before.ticks.idle+u.ticks.steal-before.ticks.steal)*tick
	return max(0, float64(busy-u.SelfSince(before)-known)/float64(all))
}

// ReadUsage reads the current counters of the machine and of this process.
func ReadUsage() Usage {
	usage := Usage{at: time.Now(), stalledMicro: -1, throttled: host.Local().Throttled(host.Self), selfCPU: selfCPU()}
	sums, byCPU, _ := strings.Cut(wholeFile("/proc/stat"), "\n")
	usage.ticks, usage.cpus = parseCPUTicks(sums), strings.Count("\n"+byCPU, "\ncpu")
	if text, err := os.ReadFile("/proc/pressure/cpu"); err == nil {
		usage.stalledMicro = parsePressure(string(text))
	}
	debug.ReadGCStats(&usage.gcPauses)
	return usage
}

// tick is the time unit of /proc/stat.
const tick = 10 * time.Millisecond

// cpuTicks holds CPU times, summed over all CPUs. All are 0 if they are unknown.
type cpuTicks struct {
	total      int64 // in all states
	idle       int64 // with nothing to run, also while waiting for a disk
	steal      int64 // in which this virtual machine waited for its host
	interrupts int64 // in hard and soft interrupts
}

// parseCPUTicks parses the first line of /proc/stat, "cpu user nice system idle
// iowait irq softirq steal guest guest_nice". It ignores the last two fields,
// since user and nice already include them.
func parseCPUTicks(line string) (t cpuTicks) {
	const idleField, ioWaitField, irqField, softIRQField, stealField = 4, 5, 6, 7, 8
	fields := strings.Fields(line)
	if len(fields) <= stealField || fields[0] != "cpu" {
		return cpuTicks{}
	}
	for i, field := range fields[1 : stealField+1] {
		ticks := parseCount(field)
		if ticks < 0 {
			return cpuTicks{}
		}
		t.total += ticks
		switch i + 1 {
		case idleField, ioWaitField:
			t.idle += ticks
		case irqField, softIRQField:
			t.interrupts += ticks
		case stealField:
			t.steal = ticks
		}
	}
	return t
}

// parsePressure returns the total time in microseconds in which at least one
// task waited. It reads the line "some" of /proc/pressure/cpu, and returns -1
// if the line is missing.
func parsePressure(text string) int64 {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] != "some" {
			continue
		}
		for _, field := range fields[1:] {
			if digits, ok := strings.CutPrefix(field, "total="); ok {
				return parseCount(digits)
			}
		}
	}
	return -1
}

// parseCount parses a decimal number. It returns -1 if the text is not a
// number.
func parseCount(digits string) int64 {
	n, err := strconv.ParseUint(digits, 10, 60) // 60 bits, so that sums of a few can't overflow
	if err != nil {
		return -1
	}
	return int64(n)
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
	use := ProcessUse{CPU: u.selfCPU - before.selfCPU, RSSBytes: selfRSS(), GCCycles: u.gcPauses.NumGC - before.gcPauses.NumGC}
	for i := range min(int(use.GCCycles), len(u.gcPauses.Pause)) {
		use.GCPauseMax = max(use.GCPauseMax, u.gcPauses.Pause[i])
	}
	return use
}

// selfRSS returns the resident memory of this process in bytes, or 0 if it is
// unknown.
func selfRSS() int64 {
	fields := strings.Fields(firstLine("/proc/self/statm"))
	if len(fields) < 2 {
		return 0
	}
	return max(0, parseCount(fields[1])) * int64(os.Getpagesize())
}

// firstLine returns the first line of a small file, or "" if the file can't be
// read.
func firstLine(path string) string {
	line, _, _ := strings.Cut(wholeFile(path), "\n")
	return strings.TrimSpace(line)
}

// wholeFile returns the text of a small file, or "" if the file can't be read.
func wholeFile(path string) string {
	text, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		return ""
	}
	return string(text)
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

// LocalPorts returns how many ports this machine may use for outgoing
// connections, or 0 if that is unknown.
func LocalPorts() int { return localPorts(firstLine("/proc/sys/net/ipv4/ip_local_port_range")) }

// localPorts returns the number of ports in a range such as "32768 60999". It
// returns 0 if the text is malformed.
func localPorts(text string) int {
	fields := strings.Fields(text)
	if len(fields) != 2 {
		return 0
	}
	first, errFirst := strconv.Atoi(fields[0])
	last, errLast := strconv.Atoi(fields[1])
	if errFirst != nil || errLast != nil || last < first {
		return 0
	}
	return last - first + 1
}

// hostInfo is read once, because it does not change, and its library lists all processes for it.
var hostInfo = sync.OnceValues(platform.Info)
