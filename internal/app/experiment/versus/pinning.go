package versus

import (
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/host"
)

// separateCPUs assigns separate cores to the load and to the local servers, if several
// systems are loaded in turns. Otherwise the scheduler may put a server's thread on the
// load's CPU in some turns but not in others, and the throughput would differ by a third.
//
// It pins nothing under a CPU quota, which shares the CPUs with other containers, or if
// a server's I/O threads would then have to wait for each other.
func separateCPUs(all []*Side, m host.Machine) {
	allowed := len(m.Affinity())
	if allowed < 2 || m.CPUs() < allowed || slices.ContainsFunc(all, (*Side).cannotBePinned) {
		return
	}
	var loadThreads, serverThreads, ioThreads int
	for _, c := range all {
		servers, each := c.Options.System.Threads()
		loadThreads = max(loadThreads, c.Options.Client.Workers())
		serverThreads = max(serverThreads, servers*each)
		if each > 1 {
			ioThreads = max(ioThreads, servers*each)
		}
	}
	servers, load := splitCores(m, serverThreads, loadThreads)
	if len(host.CPUsOf(servers)) < ioThreads {
		return
	}
	loadCPUs := host.Spread(load)
	for _, c := range all {
		c.Options.System.ServerCPUs = host.FormatCPUs(host.CPUsOf(servers))
		c.Options.Client.CPUs = host.FormatCPUs(loadCPUs[:min(loadThreads, len(loadCPUs))])
	}
}

// cannotBePinned reports whether loadgen can't choose the CPUs of a system's processes,
// or the user has chosen them.
func (c *Side) cannotBePinned() bool {
	o := &c.Options
	wire := o.Client.Driver == "" || o.Client.Driver == engine.DriverWire
	return o.System.Attached() || !wire || o.Agents.Shared() || o.System.Cores != 0 || o.System.ServerCPUs != "" || o.Client.CPUs != ""
}

// splitCores divides a machine of at least two CPUs. The load gets a core for each
// thread, but at most half of all. Both stay on one NUMA node if that leaves the servers
// a core for their background work, or else each on its own if they fit there.
func splitCores(m host.Machine, serverThreads, loadThreads int) (servers, load []host.Core) {
	if len(m.Cores) == 1 { // its SMT siblings are still better than one CPU for both
		cpus := m.Cores[0].CPUs
		return []host.Core{{CPUs: cpus[:len(cpus)-1]}}, []host.Core{{CPUs: cpus[len(cpus)-1:]}}
	}
	loadCores := min(loadThreads, len(m.Cores)/2)
	cut := func(cores []host.Core) (rest, last []host.Core) {
		return cores[:len(cores)-loadCores], cores[len(cores)-loadCores:]
	}
	nodes := m.NUMANodes()
	slices.SortStableFunc(nodes, func(a, b []host.Core) int { return len(b) - len(a) })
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
