// Package host describes this machine and its processes. No other package reads /proc or /sys.
//
// A Machine is what a process may use: cores, NUMA nodes, CPU quota and memory limit. Every
// default that depends on the machine's size comes from one Machine, so tests can try machines
// that they do not have (package hosttest). A System reads the counters.
//
// gopsutil supplies CPU times and memory, also on other systems than Linux, and procfs what only
// Linux tells. The package parses only what they lack, chiefly control groups of version 1 and 2.
// It never changes anything.
package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"sync"
)

// Machine is the part of a machine that one process may use.
type Machine struct {
	CPUModel string `json:"cpu_model,omitempty"`
	// Cores holds the CPUs that the process's cpuset and affinity allow, ordered by
	// each core's first CPU.
	Cores            []Core  `json:"cores"`
	CPUQuota         float64 `json:"cpu_quota,omitempty"`          // in CPUs; 0: none
	MemoryBytes      int64   `json:"memory_bytes,omitempty"`       // of the whole machine; 0: unknown
	MemoryLimitBytes int64   `json:"memory_limit_bytes,omitempty"` // of its control groups; 0: none
	// Assumed is true if the cores were not read from the system, so that nothing can
	// be pinned to them.
	Assumed bool `json:"assumed,omitempty"`
}

// Core is a physical core.
type Core struct {
	NUMANode int   `json:"numa_node"`
	CPUs     []int `json:"cpus"` // its SMT siblings
}

// CPUsOf returns the CPUs of cores in ascending order.
func CPUsOf(cores []Core) (cpus []int) {
	for _, core := range cores {
		cpus = append(cpus, core.CPUs...)
	}
	slices.Sort(cpus)
	return cpus
}

// CPUs returns how many CPUs the process can keep busy: those on which it may run, or
// fewer under a quota.
func (m Machine) CPUs() int {
	cpus := len(CPUsOf(m.Cores))
	if m.CPUQuota > 0 && m.CPUQuota < float64(cpus) {
		return int(math.Ceil(m.CPUQuota))
	}
	return cpus
}

// Affinity returns the CPUs to which a thread can be pinned, or nil if they are unknown.
func (m Machine) Affinity() []int {
	if m.Assumed {
		return nil
	}
	return CPUsOf(m.Cores)
}

// NUMANodes returns the cores, grouped by NUMA node.
func (m Machine) NUMANodes() (nodes [][]Core) {
	for _, core := range m.Cores {
		i := slices.IndexFunc(nodes, func(node []Core) bool { return node[0].NUMANode == core.NUMANode })
		if i < 0 {
			i = len(nodes)
			nodes = append(nodes, nil)
		}
		nodes[i] = append(nodes[i], core)
	}
	return nodes
}

// Parse reads a description in JSON, as a run record holds it.
func Parse(text []byte) (m Machine, err error) {
	if err := json.Unmarshal(text, &m); err != nil {
		return Machine{}, err
	}
	if len(m.Cores) == 0 || slices.ContainsFunc(m.Cores, func(c Core) bool { return len(c.CPUs) == 0 }) {
		return Machine{}, errors.New(`want "cores", each with its "cpus"`)
	}
	return m, nil
}

// Actual returns the machine as this process found it at first.
func Actual() Machine { return actual() }

var actual = sync.OnceValue(func() Machine {
	m := Local().Machine(Self)
	if len(m.Cores) == 0 {
		m.Assumed = true
		for cpu := range runtime.NumCPU() {
			m.Cores = append(m.Cores, Core{CPUs: []int{cpu}})
		}
	}
	return m
})

// Variable is the environment variable that names the description of another machine,
// whose defaults loadgen then takes. Checks of memory and of pinning ignore it.
const Variable = "SLOTBENCH_MACHINE"

// This returns the machine from which loadgen's defaults come: the one that Variable
// names, or else Actual.
func This() Machine {
	m, _ := this()
	return m
}

// CheckVariable returns an error if Variable is set, but names no description.
func CheckVariable() error {
	_, err := this()
	return err
}

var this = sync.OnceValues(func() (Machine, error) { return assume(os.Getenv(Variable)) })

func assume(file string) (Machine, error) {
	if file == "" {
		return Actual(), nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return Actual(), fmt.Errorf("%s: %w", Variable, err)
	}
	m, err := Parse(text)
	if err != nil {
		return Actual(), fmt.Errorf("%s: %s is not the environment.machine of a run record: %w", Variable, file, err)
	}
	m.Assumed = true
	return m, nil
}
