// Package process describes the running program: the version of slotbench that it
// belongs to, and the CPU time that a container or a service manager allows it.
package process

import (
	"math"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// The limits come from Linux's control groups, version 1 or 2. Other systems have
// none.

// CPUs returns the number of CPUs that this process can keep busy. This is the
// number of CPUs on which it may run, or less if a quota limits its CPU time.
func CPUs() int {
	cpus := runtime.NumCPU()
	if quota := CPUQuota(); quota > 0 {
		cpus = min(cpus, max(1, int(math.Ceil(quota))))
	}
	return cpus
}

// CPUQuota returns this process's quota in CPUs, such as 1.5, or 0 if no control
// group sets one. If several groups do, it returns the smallest quota.
func CPUQuota() float64 { return quota(Dirs("self", "cpu")) }

func quota(dirs []string) (smallest float64) {
	for _, dir := range dirs {
		limit, period, _ := strings.Cut(Line(path.Join(dir, "cpu.max")), " ") // "max 100000" or "50000 100000"
		if limit == "" {
			limit, period = Line(path.Join(dir, "cpu.cfs_quota_us")), Line(path.Join(dir, "cpu.cfs_period_us")) // -1 means no limit
		}
		allowed, errLimit := strconv.ParseFloat(limit, 64)
		every, errPeriod := strconv.ParseFloat(period, 64)
		if errLimit != nil || errPeriod != nil || allowed <= 0 || every <= 0 {
			continue
		}
		if cpus := allowed / every; smallest == 0 || cpus < smallest {
			smallest = cpus
		}
	}
	return smallest
}

// Throttled returns how long this process's control groups have been throttled
// since they were created. The duration is summed over the CPUs.
func Throttled() time.Duration { return throttled(Dirs("self", "cpu")) }

func throttled(dirs []string) (most time.Duration) {
	for _, dir := range dirs {
		for line := range strings.Lines(file(path.Join(dir, "cpu.stat"))) {
			name, digits, _ := strings.Cut(strings.TrimSpace(line), " ")
			n, err := strconv.ParseInt(digits, 10, 64)
			switch {
			case err != nil:
			case name == "throttled_usec":
				most = max(most, time.Duration(n)*time.Microsecond)
			case name == "throttled_time": // version 1
				most = max(most, time.Duration(n))
			}
		}
	}
	return most
}

// Dirs returns the directories of a process's control group and of all its
// ancestors, for a resource such as cpu or memory. The argument process is a
// PID or "self".
func Dirs(process, resource string) []string {
	return dirs(file("/proc/"+process+"/cgroup"), resource)
}

// dirs returns the directories for Dirs. text is the content of /proc/PID/cgroup.
func dirs(text, resource string) (found []string) {
	for line := range strings.Lines(text) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		root := "/sys/fs/cgroup" // version 2, whose line names no resource
		if parts[1] != "" {
			if !strings.Contains(","+parts[1]+",", ","+resource+",") {
				continue
			}
			root = "/sys/fs/cgroup/" + resource
		}
		for at := path.Clean("/" + parts[2]); ; at = path.Dir(at) {
			found = append(found, path.Join(root, at))
			if at == "/" {
				break
			}
		}
	}
	return found
}

// Line returns the first line of a small file, or "" if the file can't be read.
func Line(name string) string {
	line, _, _ := strings.Cut(file(name), "\n")
	return strings.TrimSpace(line)
}

func file(name string) string {
	text, _ := os.ReadFile(name) // a file that is missing counts as empty
	return string(text)
}
