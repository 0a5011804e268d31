package host

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
	platform "github.com/shirou/gopsutil/v3/host"
	"github.com/shirou/gopsutil/v3/load"
)

// CPUTimes says how CPUs have spent their time since the machine started.
type CPUTimes struct {
	Total      time.Duration // in all states
	Idle       time.Duration // with nothing to run, also while waiting for a disk
	Steal      time.Duration // in which this virtual machine waited for its host
	Interrupts time.Duration // hard and soft
}

// Since returns the growth since an earlier reading. It is right even if the sums of a
// large machine have wrapped around, which they do after 292 CPU years.
func (t CPUTimes) Since(before CPUTimes) CPUTimes {
	return CPUTimes{t.Total - before.Total, t.Idle - before.Idle, t.Steal - before.Steal, t.Interrupts - before.Interrupts}
}

// CPUTimes returns the times of each CPU by its number, and their sum. They are empty if the
// system does not tell, as macOS does only to a program that was built with cgo.
func (s System) CPUTimes() (byCPU map[int]CPUTimes, sum CPUTimes) {
	byCPU = map[int]CPUTimes{}
	all, _ := cpu.TimesWithContext(s.rooted(), true)
	for _, c := range all {
		var number int
		if _, err := fmt.Sscanf(c.CPU, "cpu%d", &number); err != nil {
			continue
		}
		t := CPUTimes{Idle: seconds(c.Idle + c.Iowait), Steal: seconds(c.Steal), Interrupts: seconds(c.Irq + c.Softirq)}
		t.Total = seconds(c.User+c.Nice+c.System) + t.Idle + t.Steal + t.Interrupts // User and Nice include guests
		byCPU[number] = t
		sum = CPUTimes{sum.Total + t.Total, sum.Idle + t.Idle, sum.Steal + t.Steal, sum.Interrupts + t.Interrupts}
	}
	return byCPU, sum
}

// seconds converts a time of gopsutil, without the error of its floating point.
func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Microsecond)
}

// CPUPressure returns the total time in which some task waited for a CPU, or -1.
func (s System) CPUPressure() time.Duration {
	if s.proc == nil {
		return -1
	}
	stats, err := s.proc.PSIStatsForResource("cpu")
	if err != nil || stats.Some == nil {
		return -1
	}
	return time.Duration(stats.Some.Total) * time.Microsecond
}

// LoadAverage returns the load average of the last minute, or 0.
func (s System) LoadAverage() float64 {
	average, err := load.AvgWithContext(s.rooted())
	if err != nil {
		return 0
	}
	return average.Load1
}

// Governor returns the policy that chooses the frequency of the first CPU, or "".
func (s System) Governor() string {
	return s.read("sys/devices/system/cpu/cpu0/cpufreq/scaling_governor")
}

// Kernel returns the kernel's version, and the hypervisor or container that it is a guest of.
func Kernel() (version, guestOf string) { return kernel() }

var kernel = sync.OnceValues(func() (version, guestOf string) {
	version, _ = platform.KernelVersion()
	if system, role, _ := platform.Virtualization(); role == "guest" {
		guestOf = system
	}
	return version, guestOf
})

// LocalPorts returns how many ports outgoing connections may use, or 0.
func (s System) LocalPorts() int {
	ports := s.sysctl("net.ipv4.ip_local_port_range")
	if len(ports) != 2 || count(ports[0]) < 0 {
		return 0
	}
	return int(max(0, count(ports[1])-count(ports[0])+1))
}

// IsNetworkCard reports whether an interface is known to be a device, unlike a bridge or a tunnel.
func (s System) IsNetworkCard(name string) bool {
	_, err := os.Stat(s.path("sys/class/net", name, "device"))
	return err == nil
}

// LoopbackID identifies this process's loopback interface. Processes with the same id can
// reach each other through it.
func (s System) LoopbackID() string {
	space, err := os.Readlink(s.path(procDir(Self), "ns/net"))
	if err != nil {
		space, _ = os.Hostname()
	}
	return strings.Join(s.sysctl("kernel.random.boot_id"), "") + " " + space
}

func (s System) sysctl(name string) (words []string) {
	if s.proc != nil {
		words, _ = s.proc.SysctlStrings(name)
	}
	return words
}
