package machine

import (
	"net"
	"net/netip"

	"slotbench/internal/base/host"
)

// MayHost reports whether the server at addr may run on this machine. memoryBytes
// is the size of the server's machine as its INFO states it, or not positive if
// that is unknown.
func MayHost(addr string, memoryBytes int64) bool {
	conn, err := net.Dial("udp", addr) // only looks up the route, and sends nothing
	if err != nil {
		return true
	}
	defer conn.Close()
	way := route{
		from: conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(),
		to:   conn.RemoteAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(),
	}
	way.physical = onDevice(way.from)
	return way.mayStayHere(memoryBytes, host.Actual().MemoryBytes)
}

// route is the way to a server.
type route struct {
	from, to netip.Addr
	physical bool // it begins at a network card, not at a bridge, a tunnel or a container's interface
}

// mayStayHere reports whether the route may end on this machine. Containers reach
// their host and each other through virtual interfaces, and all of them see the
// host's size of memory.
func (r route) mayStayHere(theirBytes, ownBytes int64) bool {
	if r.to.IsLoopback() || r.to == r.from {
		return true
	}
	return !r.physical && (theirBytes <= 0 || ownBytes <= 0 || theirBytes == ownBytes)
}

// onDevice reports whether one of this machine's addresses belongs to a network
// card. Only Linux tells.
func onDevice(own netip.Addr) bool {
	interfaces, _ := net.Interfaces()
	for _, one := range interfaces {
		addrs, _ := one.Addrs()
		for _, addr := range addrs {
			if prefix, err := netip.ParsePrefix(addr.String()); err == nil && prefix.Addr() == own.WithZone("") {
				return host.Local().IsNetworkCard(one.Name)
			}
		}
	}
	return false
}
