package topology

import (
	"net"
	"strconv"

	"slotbench/internal/redis/slot"
)

// Manners holds an operator's settings for replies to clients. With the zero
// value, redirections contain the address of a node, and no keys are served
// while the cluster is down.
type Manners struct {
	Endpoint         Endpoint // how redirections name a node
	ReadsWhenDown    bool     // while the cluster is down, commands that only read are served
	ChannelsWhenDown bool     // while the cluster is down, commands for sharded channels are served
}

// Endpoint selects how redirections name a node.
type Endpoint uint8

// These are the possible endpoints, as in cluster-preferred-endpoint-type.
const (
	ByAddress  Endpoint = iota
	ByHostname          // the host name, or "?" if the node has none
	Unnamed             // nothing: clients use the address to which they have connected
)

// Name returns the name of a node in redirections, without the port.
func (e Endpoint) Name(n slot.Node) string {
	switch {
	case e == ByAddress:
		return n.Host
	case e == Unnamed:
		return ""
	case n.Hostname == "":
		return "?"
	}
	return n.Hostname
}

// Manners returns the settings for replies to clients.
func (m *Map) Manners() Manners { return m.manners }

// With returns the same topology with different settings for replies.
func (m *Map) With(manners Manners) *Map {
	next := *m
	next.manners, next.addrs = manners, make([]string, len(m.nodes))
	for i, n := range m.nodes {
		next.addrs[i] = net.JoinHostPort(manners.Endpoint.Name(n.Node), strconv.Itoa(n.Port))
	}
	return &next
}

// Use is the purpose for which a command needs a slot. It matters only while
// the cluster is down.
type Use uint8

// These are the possible purposes.
const (
	Writes Use = iota
	Reads
	Channels
)

// ServingAs returns the same topology, in which the cluster serves clients if
// and only if it does so in other.
func (m *Map) ServingAs(other *Map) *Map {
	if m.Serves() == other.Serves() {
		return m
	}
	next := *m
	next.downIsSet = true
	next.down = !other.Serves()
	return &next
}

// RouteDown returns where a command must run. It differs from Route only if
// that returns Down: with some settings, commands are served even while the
// cluster is down.
func (m *Map) RouteDown(s slot.Slot, use Use) Route {
	c := m.cells.at(s)
	if m.Serves() || c.owner == none {
		return m.Route(s)
	}
	allowed := m.manners.ReadsWhenDown
	if use == Channels {
		allowed = m.manners.ChannelsWhenDown
	}
	switch {
	case !allowed:
		return Route{Kind: Down}
	case use == Writes:
		return Route{Kind: DownToWrites}
	}
	return m.routeOwned(c)
}
