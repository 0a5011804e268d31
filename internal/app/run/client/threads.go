package client

import (
	"cmp"
	"net"
	"os"
	"slices"
	"strings"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/host"
	"slotbench/internal/redis/slot"
)

// Workers returns the most threads that send the load. Unless the user has set them, an open loop
// takes only those that its work needs.
func (o *Options) Workers() int { return cmp.Or(o.Threads, o.fitted, DefaultThreads()) }

// DefaultThreads returns the number of threads if the servers are on this machine.
func DefaultThreads() int { return place{cpus: host.This().CPUs()}.threads() }

// Fit chooses the default number of threads for a load. remote is true if all
// servers are on other machines. connections and pinnedCPUs are 0 if they are
// not known or not given.
func (o *Options) Fit(remote bool, connections, pinnedCPUs int) {
	o.fitted = place{
		cpus: host.This().CPUs(), pinnedCPUs: pinnedCPUs, connections: connections, serverCores: o.ServerCores,
		remote: remote && !o.Beside, library: o.External(),
	}.threads()
}

// place holds what the default number of threads depends on.
type place struct {
	cpus, pinnedCPUs, connections int
	serverCores                   int
	remote, library               bool
}

const (
	// With remote servers, spareCPUs are left for the kernel's network work and the
	// rest of the program. A small machine leaves half of its CPUs.
	spareCPUs = 8
	// maxLibraryProcesses limits the default for a client library. One thread
	// feeds all its processes.
	maxLibraryProcesses = 8
)

// threads returns the default number of threads. Beside servers, that is a quarter
// of the CPUs, or one for each of their cores. No thread is without a connection or shares a pinned CPU.
func (p place) threads() int {
	n := max(p.cpus/4, p.serverCores)
	switch {
	case p.library:
		n = min(n, maxLibraryProcesses)
	case p.remote:
		n = max(p.cpus/2, p.cpus-spareCPUs)
	}
	return max(1, min(n, cmp.Or(p.connections, n), cmp.Or(p.pinnedCPUs, n), engine.MaxThreads))
}

// Remote reports whether there are nodes, and none of them has a name or an address
// of this machine. It asks no name server.
func Remote(nodes []slot.Node) bool {
	name, _ := os.Hostname()
	own, err := net.InterfaceAddrs()
	here := func(n slot.Node) bool { return isHere(n.Host, name, own) }
	return err == nil && len(nodes) > 0 && !slices.ContainsFunc(nodes, here)
}

// isHere reports whether a host is the machine with the given name and addresses.
func isHere(hostname, name string, own []net.Addr) bool {
	ip := net.ParseIP(hostname)
	if ip == nil {
		label := func(full string) string {
			first, _, _ := strings.Cut(strings.ToLower(full), ".")
			return first
		}
		return hostname == "" || label(hostname) == "localhost" || label(hostname) == label(name)
	}
	return ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}
