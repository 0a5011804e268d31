package raft

import (
	"cmp"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// The state lists each node's address, but a decision needs a majority, and the
// nodes of a majority must first find each other. So each node also remembers
// where it has heard from the others, and passes that on in its beats. Once
// there is a leader, each node proposes its own new address.

// Origin describes the connection on which a message has arrived. Its fields
// are "" if they are not known.
type Origin struct {
	Bus  string // address of the sender's cluster bus
	Host string // the sender's host, as the receiver sees it
	At   string // the receiver's own host on this connection
}

// route is where this node has found another.
type route struct {
	bus    string
	host   string // Origin.Host of the node's last message; "": only others have named the address
	at     int64  // when the address was last confirmed or named
	listed string // the node's address in the state at that time
}

// member returns the node of the state that has the given number.
func (m *Machine) member(number uint64) (n Node, found bool) {
	if m.state != nil {
		for _, n := range m.state.Nodes {
			if Number(n.ID) == number {
				return n, true
			}
		}
	}
	return Node{}, false
}

// Knows reports whether the node with that number is a member.
func (m *Machine) Knows(number uint64) bool {
	_, found := m.member(number)
	return found
}

// Addr returns the address of the cluster bus of the node with that number. It
// returns "" if the address is not known, or if this node has no business there.
func (m *Machine) Addr(number uint64) string {
	n, found := m.member(number)
	r, routed := m.routes[number]
	switch {
	case m.refused == removed:
		return ""
	case !found:
		return r.bus
	case !routed || r.listed != n.Bus():
		return n.Bus()
	case (m.now-r.at)/m.routeNanos()%2 == 1: // the node is silent, so both addresses take turns
		return cmp.Or(n.Bus(), r.bus)
	}
	return r.bus
}

// routeNanos returns how long a route counts as confirmed.
func (m *Machine) routeNanos() int64 { return m.timeoutNanos() / 2 }

// Locate records that a member's cluster bus is at an address, as an operator
// says.
func (m *Machine) Locate(l Local, id, bus string) {
	m.step(l)
	m.setRoute(Number(id), bus, "")
	m.beat()
}

func (m *Machine) setRoute(number uint64, bus, host string) {
	n, found := m.member(number)
	_, routed := m.routes[number]
	if bus == "" || number == Number(m.self.ID) || !found && !routed && len(m.routes) >= MaxNodes {
		return
	}
	m.routes[number] = route{bus: bus, host: host, at: m.now, listed: n.Bus()}
}

// learnRoutes records where a message comes from, and where its sender has
// found nodes from which this one hears nothing.
func (m *Machine) learnRoutes(msg *Message) {
	m.setRoute(msg.From, msg.Origin.Bus, msg.Origin.Host)
	if msg.Beat == nil {
		return
	}
	for id, bus := range msg.Beat.Routes {
		if r := m.routes[Number(id)]; m.state != nil && m.state.Index(id) >= 0 && !m.isConfirmed(r) {
			m.setRoute(Number(id), bus, "")
		}
	}
}

// isConfirmed reports whether the node itself has lately sent from a route.
func (m *Machine) isConfirmed(r route) bool { return r.host != "" && m.now-r.at < m.routeNanos() }

// unlisted returns the members whose route differs from their address in the
// state, and those of the routes that are confirmed, by id.
func (m *Machine) unlisted() (numbers []uint64, confirmed map[string]string) {
	for _, n := range m.state.Nodes {
		r, routed := m.routes[Number(n.ID)]
		if !routed || r.bus == n.Bus() || r.listed != n.Bus() {
			continue
		}
		numbers = append(numbers, Number(n.ID))
		if m.isConfirmed(r) {
			if confirmed == nil {
				confirmed = map[string]string{}
			}
			confirmed[n.ID] = r.bus
		}
	}
	return numbers, confirmed
}

// hostSeenByFollowers returns the host at which the other nodes see this
// leader. It keeps the listed host if any of them sees that one, because a
// machine may have several.
func (m *Machine) hostSeenByFollowers() string {
	me, _ := m.state.Node(m.self.ID)
	var hosts []string
	for _, n := range m.state.Nodes {
		if r := m.report(n.ID); n.ID != me.ID && r.Sees != "" && m.now-r.heard < m.leaseNanos() {
			hosts = append(hosts, r.Sees)
		}
	}
	if at := slices.IndexFunc(hosts, func(host string) bool { return !IsLocal(host) }); at >= 0 && !slices.Contains(hosts, me.Host) {
		return hosts[at]
	}
	return ""
}

// isReaddress reports whether a log entry changes a node's address.
func isReaddress(e *pb.Entry) bool {
	c, err := DecodeCommand(e.GetData())
	return e.GetType() == pb.EntryNormal && err == nil && c.Readdress != nil
}

// readdress proposes this node's address if the state has another. seen is the
// host at which others see this node, or "". It counts only if the node
// announces no host, and a local host never replaces one that all can reach.
func (m *Machine) readdress(seen string) {
	was, member := m.state.Node(m.self.ID)
	if !member {
		return
	}
	self := m.self
	if self.Host == "" && (was.Host == "" || !IsLocal(seen)) {
		self.Host = seen
	}
	now := was.Readdressed(self)
	if now != was && !m.proposes(func(c *Command) bool { return c.Readdress != nil }) {
		m.note("tells the cluster that this node is at %s", now.Addr())
		m.propose(&Command{ID: m.newID(), Readdress: &now}, m.now+m.timeoutNanos())
	}
}
