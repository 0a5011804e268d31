package gossip

import "slices"

const (
	// reportValidity is how long a failure report stays valid, in node timeouts.
	reportValidity = 2
	// failedTimeouts is how long, in node timeouts, a primary stays marked as
	// failed even if it answers again. After that, another node is unlikely to take
	// over its slots.
	failedTimeouts = 2
)

// report is a primary's report that it cannot reach a node.
type report struct {
	by *node
	at int64
}

// report records that reporter, a primary, cannot reach n.
func (m *Machine) report(n, reporter *node) {
	i := slices.IndexFunc(n.reports, func(r report) bool { return r.by == reporter })
	if i < 0 {
		i = len(n.reports)
		n.reports = append(n.reports, report{by: reporter})
	}
	n.reports[i].at = m.now()
	m.markFailed(n)
}

// withdraw removes reporter's report about n.
func (n *node) withdraw(reporter *node) {
	if len(n.reports) > 0 {
		n.reports = slices.DeleteFunc(n.reports, func(r report) bool { return r.by == reporter })
	}
}

// countReports returns the number of primaries that have recently reported n as
// unreachable.
func (m *Machine) countReports(n *node) int {
	if len(n.reports) > 0 {
		oldest := m.now() - reportValidity*m.settings.TimeoutMillis
		n.reports = slices.DeleteFunc(n.reports, func(r report) bool { return r.at < oldest })
	}
	return len(n.reports)
}

// quorum returns the smallest number of votes that is a majority. The voters
// are the primaries that own slots.
func (m *Machine) quorum() int { return m.size/2 + 1 }

// markFailed marks a node as failed if this node and a majority of the voters
// cannot reach it.
func (m *Machine) markFailed(n *node) {
	if !n.is(Suspected) || n.is(Failed) {
		return
	}
	against := m.countReports(n)
	if m.self.is(Primary) {
		against++
	}
	if against < m.quorum() {
		return
	}
	m.note("Node %s has failed: %d primaries cannot reach it.", n.id, against)
	m.fail(n)
	msg := m.header(Fail)
	msg.Failed = n.id
	m.broadcast(msg)
}

func (m *Machine) fail(n *node) {
	n.set(Suspected, false)
	n.set(Failed, true)
	n.failed = m.now()
	m.topologyChanged()
}

// answered records that a node has answered a ping.
func (m *Machine) answered(n *node) {
	n.ponged, n.pingSent = m.now(), 0
	m.due[n.seat] = m.pingDue(n)
	switch {
	case n.is(Suspected):
		n.set(Suspected, false)
		m.state.stale = true
	case n.is(Failed):
		m.markAlive(n)
	}
}

// markAlive removes the flag Failed from a node that answers again. A node with
// slots keeps the flag for failedTimeouts node timeouts, since another node may
// be taking over its slots.
func (m *Machine) markAlive(n *node) {
	if n.owned > 0 && m.now()-n.failed <= failedTimeouts*m.settings.TimeoutMillis {
		return
	}
	m.note("Node %s is no longer failed: it answers.", n.id)
	n.set(Failed, false)
	m.topologyChanged()
}
