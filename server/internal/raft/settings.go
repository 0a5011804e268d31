package raft

// Each node has its own settings, and operators make them differ, if only while
// they change them node by node. Two of them concern the whole cluster.
//
// The node timeout is part of the state, and all nodes count by that one. It
// changes when all living nodes ask for the same new value.
//
// A node without a password takes no orders if another node has one, because
// anybody could change the cluster through it.

// Settings holds the parameters that an operator may change while the node
// runs.
type Settings struct {
	// TimeoutMillis is how long a node may be silent before it is replaced. All
	// other intervals are fractions or multiples of it. See settings.go.
	TimeoutMillis int64
	// ValidityFactor limits the age of a replica's data: a replica with older
	// data does not replace its primary. The unit is TimeoutMillis; 0 means no
	// limit.
	ValidityFactor int
	// Reassign gives the slots of a failed primary without replicas to the
	// other primaries. Their keys are lost.
	Reassign bool
}

func (s Settings) timeoutMillis() int64 {
	if s.TimeoutMillis <= 0 {
		return defaultTimeout
	}
	return max(s.TimeoutMillis, minTimeout)
}

// TimeoutMillis returns the node timeout by which this node counts.
func (m *Machine) TimeoutMillis() int64 {
	if m.state != nil {
		return m.state.Pace.TimeoutMillis
	}
	return m.settings.timeoutMillis()
}

func (m *Machine) timeoutNanos() int64 { return m.TimeoutMillis() * nanosPerMilli }

func (m *Machine) tickNanos() int64 { return m.timeoutNanos() / ticksPerTimeout }

// keepPace brings the next tick and beat forward if the timeout has become
// shorter, and says if the timeout is not the one of the settings.
func (m *Machine) keepPace() {
	m.tickAt = min(m.tickAt, m.now+m.tickNanos())
	m.beatAt = min(m.beatAt, m.now+beatTicks*m.tickNanos())
	pair := [2]int64{m.TimeoutMillis(), m.settings.timeoutMillis()}
	if pair != m.timeouts && pair[0] != pair[1] && len(m.state.Nodes) > 1 {
		m.note("counts by the cluster's node timeout of %d ms until all nodes have the same cluster-node-timeout; this one has %d", pair[0], pair[1])
	}
	m.timeouts = pair
}

// agreedTimeout returns the node timeout that the cluster shall have.
func (m *Machine) agreedTimeout() int64 {
	wanted := m.settings.timeoutMillis()
	if wanted == m.state.Pace.TimeoutMillis {
		return wanted
	}
	for _, n := range m.state.Nodes {
		r := m.report(n.ID)
		if n.ID != m.self.ID && !n.Failed && (r.heard == 0 || r.TimeoutMillis != 0 && r.TimeoutMillis != wanted) {
			return m.state.Pace.TimeoutMillis
		}
	}
	return wanted
}

// Guard says whether nodes of a cluster ask their clients for a password.
type Guard int

// The values of a Guard.
const (
	unguarded    Guard = iota // no node does
	guarded                   // at least one does
	guardUnknown              // not all nodes have reported yet
)

// reportedGuard returns what the leader knows about the nodes' passwords.
func (m *Machine) reportedGuard() Guard {
	guard := unguarded
	for _, n := range m.state.Nodes {
		switch r := m.report(n.ID); {
		case r.Password:
			return guarded
		case r.heard == 0 && !n.Failed && n.ID != m.self.ID:
			guard = m.guard
		}
	}
	return guard
}

// learnGuard records what the leader knows about the nodes' passwords.
func (m *Machine) learnGuard(g Guard) {
	if g == m.guard || g == guardUnknown {
		return
	}
	m.guard, m.effects.Changed = g, true
	if m.Exposed() {
		m.note("%s", NoPassword)
	}
	m.repeatProposals()
}

// NoPassword is the reason why an exposed node takes no orders.
const NoPassword = "other nodes of the cluster have a password and this one has none, so it takes no orders: set requirepass and masterauth"

// Exposed reports whether this node lacks a password while another has one.
func (m *Machine) Exposed() bool { return m.guard == guarded && !m.local.Password }

// isOrder reports whether a command needs an operator's authority. The others
// only continue what the cluster has decided, or describe the node itself.
func (c *Command) isOrder() bool { return c.Take == nil && c.GiveUp == nil && c.Readdress == nil }
