package topology

import "slotbench/internal/redis/slot"

// RouteKind states where the commands of a slot run: on this node, on another
// one, or on none.
type RouteKind uint8

// These are the kinds of routes.
const (
	// Mine: the commands run on this node.
	Mine RouteKind = iota
	// Moved: the commands run on the node at Addr. This node replies -MOVED.
	Moved
	// Migrating: the slot is moving from this node to the node at Addr. A
	// command runs on this node if all of its keys are still here. If none of
	// them is here, the reply is -ASK. If only some are here, the reply is
	// -TRYAGAIN.
	Migrating
	// Importing: the slot is moving from its owner at Addr to this node. The
	// reply is -MOVED. After ASKING, the command runs on this node instead. If
	// it has several keys and one of them is missing, the reply is -TRYAGAIN.
	Importing
	// Copied: this node is a replica, and the commands run on its primary at
	// Addr. The reply is -MOVED. If the client has sent READONLY, commands that
	// only read run on this node.
	Copied
	// Unbound: the commands run on no node, since the slot has no owner. The
	// reply is -CLUSTERDOWN Hash slot not served.
	Unbound
	// Down: the commands run on no node, since the whole cluster is down. For
	// example, another slot has no owner. The reply is -CLUSTERDOWN The cluster
	// is down.
	Down
	// DownToWrites: the cluster is down, and serves only commands that read. A
	// command that writes runs on no node.
	DownToWrites
)

// Route states where the commands of a slot run.
type Route struct {
	Kind RouteKind
	Addr string // address of the other node as host:port, for the kinds that have one
}

// Route returns where the commands of a slot must run.
func (m *Map) Route(s slot.Slot) Route {
	c := m.cells.at(s)
	switch {
	case c.owner == none:
		return Route{Kind: Unbound}
	case !m.Serves():
		return Route{Kind: Down}
	}
	return m.routeOwned(c)
}

// routeOwned returns the route of a slot that has an owner. It assumes that the
// cluster serves clients.
func (m *Map) routeOwned(c cell) Route {
	switch {
	case int(c.owner) == m.self && c.peer == none:
		return Route{Kind: Mine}
	case int(c.owner) == m.self:
		return Route{Migrating, m.addrs[c.peer]}
	case c.peer != none:
		return Route{Importing, m.addrs[c.owner]}
	case int(c.owner) == m.primary:
		return Route{Copied, m.addrs[c.owner]}
	}
	return Route{Moved, m.addrs[c.owner]}
}
