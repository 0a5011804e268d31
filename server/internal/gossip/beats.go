package gossip

// An idle node is cheapest if it wakes up rarely and batches its work. So it
// sends its pings together, at regular instants called beats.
//
// In a cluster of up to maxNodesInStep nodes, all nodes have the same beats, at
// whole seconds of the clock. Most messages then arrive while a node is awake
// anyway. In a larger cluster, so many messages at one moment would overload
// the network. There, each node shifts its beats by a random offset.

const (
	tickMillis   = 100
	secondMillis = 1000
	// beatShare is the number of beats that should fit into a node timeout.
	beatShare      = 15
	maxNodesInStep = 100
)

// NextTickMillis returns the time until Tick must be called again, from 100 ms
// to a second. It is 100 ms while the node waits for an event whose timing it
// cannot predict.
func (m *Machine) NextTickMillis() int64 {
	if m.needsTicks() {
		return tickMillis
	}
	next := m.nextSecond
	for seat, due := range m.due {
		if due < next && m.watches(m.seats[seat]) {
			next = due
		}
	}
	return min(max(next-m.now(), tickMillis), secondMillis)
}

// needsTicks reports whether the node waits for an event whose timing it cannot
// predict, and so needs a Tick every 100 ms.
func (m *Machine) needsTicks() bool {
	if m.state.waits || m.handover.until != 0 || len(m.suspects) > 0 || len(m.grants) > 0 {
		return true
	}
	primary := m.self.of
	return m.self.is(Replica) && (primary == nil || primary.is(Suspected|Failed) || primary.of != nil || !m.following)
}

// watches reports whether checkDueNodes has to check the node n.
func (m *Machine) watches(n *node) bool { return n != nil && n != m.self && !n.is(NoAddress) }

// secondPassed reports whether the once-per-second work is due.
func (m *Machine) secondPassed() bool {
	now := m.now()
	if left := m.nextSecond - now; left > 0 && left <= secondMillis {
		return false
	}
	phase := int64(0)
	if len(m.nodes) > maxNodesInStep {
		phase = m.phase
	}
	m.nextSecond = now + secondMillis - (now-phase)%secondMillis
	return true
}

// beatMillis returns the interval between beats, which divides a second evenly.
// At least beatShare beats fit into a node timeout, unless the timeout is very
// short.
func (m *Machine) beatMillis() int64 {
	for _, beat := range [...]int64{1000, 500, 200} {
		if beat*beatShare <= m.settings.TimeoutMillis {
			return beat
		}
	}
	return tickMillis
}

// pingDue returns the time of the next ping to a node that has answered: the
// beat nearest to half a node timeout after its answer.
//
// If the node timeout is short, there is a beat every 100 ms. The ping is then
// sent at the first beat after half the timeout, as in Redis. Earlier pings
// would add a lot of traffic.
func (m *Machine) pingDue(n *node) int64 {
	beat := m.beatMillis()
	due := n.ponged + m.settings.TimeoutMillis/2 + max(beat/2, tickMillis)
	return due - ((due-m.nextSecond)%beat+beat)%beat
}

// dialDue returns the time at which checkDueNodes tries again to open a link to
// a node: at the next beat, or earlier. A node that has restarted need not wait
// for this. It connects to this node, which then connects back at once.
func (m *Machine) dialDue(n *node) int64 {
	beat := m.beatMillis()
	due := m.now() + beat
	due -= ((due-m.nextSecond)%beat + beat) % beat
	if n.pingSent != 0 && !n.is(Failed) {
		due = min(due, m.silentDue(n))
	}
	return due
}

// silentDue returns the time at which checkDueNodes checks a node that has not
// answered a ping yet.
func (m *Machine) silentDue(n *node) int64 {
	due := min(max(n.pingSent, n.heard)+m.settings.TimeoutMillis/2, n.pingSent+m.settings.TimeoutMillis)
	if due <= m.now() {
		return 0
	}
	return due
}
