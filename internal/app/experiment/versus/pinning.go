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
// It pins nothing if a server's I/O threads would then have to wait for each other.
func separateCPUs(all []*Side, m host.Machine) {
	if slices.ContainsFunc(all, (*Side).cannotBePinned) {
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
	servers, load := m.Split(serverThreads, loadThreads)
	if servers == nil || len(host.CPUsOf(servers)) < ioThreads {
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
