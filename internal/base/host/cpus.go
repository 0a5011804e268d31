package host

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// maxCPUs is the most CPUs that Linux can be built for.
const maxCPUs = 8192

// ParseCPUs parses a list such as 0,2-3, and keeps its order.
func ParseCPUs(text string) (cpus []int, err error) {
	if text == "" {
		return nil, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		first, last, isRange := strings.Cut(part, "-")
		if !isRange {
			last = first
		}
		a, errA := strconv.Atoi(first)
		b, errB := strconv.Atoi(last)
		if errA != nil || errB != nil || b < a || b >= maxCPUs {
			return nil, fmt.Errorf("%q is not a CPU: want numbers and ranges, such as 0,2-3", part)
		}
		for cpu := a; cpu <= b; cpu++ {
			cpus = append(cpus, cpu)
		}
	}
	return cpus, nil
}

// FormatCPUs returns a list such as 0,2,3. Stored records are compared by this text.
func FormatCPUs(cpus []int) string {
	texts := make([]string, len(cpus))
	for i, cpu := range cpus {
		texts[i] = strconv.Itoa(cpu)
	}
	return strings.Join(texts, ",")
}

// CPURanges returns a set of CPUs for people, such as 0,2-5.
func CPURanges(cpus []int) string {
	cpus = slices.Compact(slices.Sorted(slices.Values(cpus)))
	var parts []string
	for first, last := 0, 0; first < len(cpus); first = last + 1 {
		for last = first; last+1 < len(cpus) && cpus[last+1] == cpus[last]+1; {
			last++
		}
		if parts = append(parts, strconv.Itoa(cpus[first])); last > first {
			parts[len(parts)-1] += "-" + strconv.Itoa(cpus[last])
		}
	}
	return strings.Join(parts, ",")
}

// AllowedCPUs returns the CPUs on which a process may run, or none if it has ended.
func (s System) AllowedCPUs(pid int) (cpus []int) {
	status, _ := ask(s, pid, procfs.Proc.NewStatus)
	for _, cpu := range status.CpusAllowedList {
		cpus = append(cpus, int(cpu))
	}
	return cpus
}

// cores returns the cores on which a process may run. A CPU of unknown topology is a
// core of its own on node 0.
func (s System) cores(pid int) (cores []Core) {
	list := func(format string, args ...any) []int {
		numbers, _ := ParseCPUs(s.read("sys/devices/system", fmt.Sprintf(format, args...)))
		return numbers
	}
	nodeOf := map[int]int{}
	for _, node := range list("node/online") {
		for _, cpu := range list("node/node%d/cpulist", node) {
			nodeOf[cpu] = node
		}
	}
	online := list("cpu/online")
	coreOf := map[int]int{}
	for _, cpu := range s.AllowedCPUs(pid) {
		if !slices.Contains(online, cpu) { // the mask includes CPUs that could be plugged in
			continue
		}
		if i, ok := coreOf[cpu]; ok {
			cores[i].CPUs = append(cores[i].CPUs, cpu)
			continue
		}
		for _, sibling := range list("cpu/cpu%d/topology/thread_siblings_list", cpu) {
			coreOf[sibling] = len(cores)
		}
		cores = append(cores, Core{NUMANode: nodeOf[cpu], CPUs: []int{cpu}})
	}
	return cores
}

// armCores names the usual cores of arm64 servers by implementer and part number.
var armCores = map[[2]string]string{
	{"0x41", "0xd08"}: "ARM Cortex-A72",
	{"0x41", "0xd0b"}: "ARM Cortex-A76",
	{"0x41", "0xd0c"}: "ARM Neoverse-N1",
	{"0x41", "0xd40"}: "ARM Neoverse-V1",
	{"0x41", "0xd49"}: "ARM Neoverse-N2",
	{"0x41", "0xd4f"}: "ARM Neoverse-V2",
	{"0xc0", "0xac3"}: "Ampere-1",
}

// cpuModel returns the model of the first CPU in /proc/cpuinfo, or "". On arm64, that
// file has only numbers.
func cpuModel(cpuinfo string) string {
	name := field(cpuinfo, "model name")
	id := [2]string{field(cpuinfo, "CPU implementer"), field(cpuinfo, "CPU part")}
	if name != "" || id[1] == "" {
		return name
	}
	return cmp.Or(armCores[id], fmt.Sprintf("ARM implementer %s part %s", id[0], id[1]))
}
