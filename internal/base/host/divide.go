package host

import (
	"slices"
)

// Division says on which CPUs of a machine servers and their load run. A nil list means any.
type Division struct {
	Servers []int
	Load    []int // one CPU of each core, before a second of any
	// Unpinned is true if the lists only say how many CPUs each may keep busy. See OwnsCPUs.
	Unpinned bool
}

// UsableCPUs returns how many threads can be busy all the time, within the cpuset and the quota.
func (m Machine) UsableCPUs() int { return WithinQuota(len(CPUsOf(m.Cores)), m.CPUQuota) }

// OwnsCPUs reports whether the process may keep all of its CPUs busy. If a quota gives it only a
// part of their time, other containers run on them too, and we pin nothing unless the user names
// the CPUs: each container would choose the same ones, and the scheduler could not move them apart.
func (m Machine) OwnsCPUs() bool { return m.CPUs() == len(CPUsOf(m.Cores)) }

// WithinQuota returns how many of some CPUs can be busy all the time. A quota of 0 is none.
func WithinQuota(cpus int, quota float64) int {
	if quota > 0 {
		return min(cpus, int(quota))
	}
	return cpus
}

// Divide completes a division so that the servers have n CPUs: whole cores, of one NUMA node as far
// as that has them. The load gets the other cores, without those that servers of up to most CPUs
// would take. If the machine has no CPU beyond the n, Divide adds nothing.
func (m Machine) Divide(given Division, n, most int) Division {
	nodes := m.NUMANodes()
	slices.SortStableFunc(nodes, func(a, b []Core) int { return len(CPUsOf(b)) - len(CPUsOf(a)) })
	cores := slices.Concat(nodes...)
	d, reserved := given, given.Servers
	if d.Servers == nil {
		var order []int
		for _, core := range append(coresWithout(cores, d.Load), cores...) {
			order = append(order, cpusWithout(core.CPUs, order, d.Load)...)
		}
		if len(order) < n || len(CPUsOf(cores)) == n {
			return given
		}
		d.Servers = slices.Sorted(slices.Values(order[:n]))
		d.Unpinned = !m.OwnsCPUs() && given.Load == nil
		reserved = order[:min(max(n, most), len(order))]
	}
	if d.Load == nil {
		if d.Load = Spread(coresWithout(cores, reserved)); d.Load == nil {
			d.Load = cpusWithout(CPUsOf(cores), reserved)
		}
		d.Load = d.Load[:min(len(d.Load), max(1, m.UsableCPUs()-len(reserved)))]
	}
	return d
}

// Split divides a machine between a load and servers that have no number of CPUs of their own. The
// load gets a core for each thread, but at most half of all, from the end. Both stay on one NUMA node
// if that leaves the servers a core for their background work, or else each on its own if they fit
// there. Split returns nothing if there is only one CPU, or the process does not own its CPUs.
//
// Divide lays the cores out differently, and stored baselines depend on both layouts.
func (m Machine) Split(serverThreads, loadThreads int) (servers, load []Core) {
	if len(m.Affinity()) < 2 || !m.OwnsCPUs() {
		return nil, nil
	}
	if len(m.Cores) == 1 { // its SMT siblings are still better than one CPU for both
		cpus := m.Cores[0].CPUs
		return []Core{{CPUs: cpus[:len(cpus)-1]}}, []Core{{CPUs: cpus[len(cpus)-1:]}}
	}
	loadCores := min(loadThreads, len(m.Cores)/2)
	cut := func(cores []Core) (rest, last []Core) {
		return cores[:len(cores)-loadCores], cores[len(cores)-loadCores:]
	}
	nodes := m.NUMANodes()
	slices.SortStableFunc(nodes, func(a, b []Core) int { return len(b) - len(a) })
	if len(nodes[0]) > serverThreads+loadCores {
		return cut(nodes[0])
	}
	servers, load = cut(slices.Concat(nodes...))
	if len(nodes) > 1 && len(nodes[1]) >= loadCores && len(nodes[0]) >= serverThreads {
		_, load = cut(nodes[1])
	}
	if len(nodes[0]) >= serverThreads {
		servers = servers[:min(len(servers), len(nodes[0]))]
	}
	return servers, load
}

// Spread returns the CPUs of some cores: one of each, before a second of any.
func Spread(cores []Core) (cpus []int) {
	all := len(CPUsOf(cores))
	for sibling := 0; len(cpus) < all; sibling++ {
		for _, core := range cores {
			if sibling < len(core.CPUs) {
				cpus = append(cpus, core.CPUs[sibling])
			}
		}
	}
	return cpus
}

// CoresOf returns how many cores have any of some CPUs.
func (m Machine) CoresOf(cpus []int) int { return len(m.Cores) - len(coresWithout(m.Cores, cpus)) }

func coresWithout(cores []Core, cpus []int) []Core {
	return slices.DeleteFunc(slices.Clone(cores), func(c Core) bool { return len(cpusWithout(c.CPUs, cpus)) < len(c.CPUs) })
}

func cpusWithout(cpus []int, taken ...[]int) (rest []int) {
	for _, cpu := range cpus {
		if !slices.ContainsFunc(taken, func(list []int) bool { return slices.Contains(list, cpu) }) {
			rest = append(rest, cpu)
		}
	}
	return rest
}
