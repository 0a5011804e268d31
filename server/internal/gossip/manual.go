package gossip

import "slotbench/server/internal/topology"

const (
	// handoverMillis is the time limit of a manual failover.
	handoverMillis = 5000
	// pauseMillis is how long, at most, the primary's clients wait. It exceeds
	// handoverMillis, so that no client writes before the new primary is known.
	pauseMillis = 2 * handoverMillis
)

// handover is the state of a manual failover. As long as the primary is up, no
// write is lost:
//
//	replica                              primary
//	   | ---- PauseStart ------------------> | holds back its clients' writes,
//	   | <--- Paused, with its offset ------ | and then sends its final offset
//	   | applies the changes up to there
//	   | ---- AuthRequest, Forced ---------> all primaries
type handover struct {
	until      int64 // deadline of the failover; 0: no failover is under way
	replica    *node // for the primary: the replica that takes over
	paused     bool  // for the primary: writes are held back and none is running, so the offset is final
	offset     int64 // for the replica: the primary's final offset, or offsetUnknown until it arrives
	ready      bool  // for the replica: it may ask for votes
	progressed bool  // a message has arrived that may make the replica ready
}

const offsetUnknown = -1

func (h *handover) reset() { *h = handover{offset: offsetUnknown} }

// FailoverMode selects how a replica replaces its primary in a manual failover.
type FailoverMode uint8

// The modes of a failover.
const (
	Gently   FailoverMode = iota // with the primary's help, so that no write is lost
	Force                        // without the primary, but with a majority's votes
	Takeover                     // without the primary and without votes
)

// Failover makes this replica replace its primary.
func (m *Machine) Failover(l Local, mode FailoverMode) error {
	m.begin(l)
	defer m.end()
	primary := m.self.of
	switch {
	case m.self.is(Primary):
		return topology.Refusal("You should send CLUSTER FAILOVER to a replica")
	case primary == nil:
		return topology.Refusal("I'm a replica but my master is unknown to me")
	case mode == Gently && (primary.is(Failed) || !primary.reachable()):
		return topology.Refusal("Master is down or failed, please use CLUSTER FAILOVER FORCE")
	}
	m.abandonHandover()
	m.handover.until = m.now() + handoverMillis
	switch mode {
	case Gently:
		m.note("This replica takes over from its primary, as ordered.")
		m.send(primary.out, m.header(PauseStart))
	case Force:
		m.note("This replica takes over without its primary, as ordered.")
		m.handover.ready = true
	case Takeover:
		m.note("This replica takes over without a vote, as ordered.")
		m.takeHighestEpoch()
		m.takeOver()
	}
	return nil
}

// abandonHandover ends a manual failover, in whatever state it is.
func (m *Machine) abandonHandover() {
	if m.handover.replica != nil {
		m.effects.PauseMillis = -1
	}
	m.handover.reset()
}

// expireHandover ends a manual failover that takes too long.
func (m *Machine) expireHandover() {
	if m.handover.until != 0 && m.handover.until < m.now() {
		m.note("The manual failover timed out.")
		m.abandonHandover()
	}
}

// pause holds back clients' writes, and begins the handover to one of this
// primary's replicas.
func (m *Machine) pause(replica *node) {
	if replica.of != m.self {
		return
	}
	m.abandonHandover()
	m.handover.until, m.handover.replica = m.now()+handoverMillis, replica
	m.effects.PauseMillis = pauseMillis
	m.note("Writes are paused for a manual failover to replica %s.", replica.id)
}

// HandingOver reports whether a manual failover is under way at this node. If
// so, calls of Advance speed it up.
func (m *Machine) HandingOver() bool { return m.handover.until != 0 }

// Advance continues a manual failover. Without this call, the failover
// continues only at the next Tick, and clients wait longer. A primary should
// call Advance when it has applied Effects.PauseMillis. A replica should call
// it when it has applied more of the primary's changes.
func (m *Machine) Advance(l Local) {
	m.begin(l)
	defer m.end()
	m.advanceHandover()
	if m.handover.ready {
		m.runElection()
	}
}

// advanceHandover begins the next phase of a manual failover if its conditions
// are met.
func (m *Machine) advanceHandover() {
	h := &m.handover
	switch {
	case h.until == 0:
	case h.replica != nil:
		// Once the server has applied the pause, its offset is final. But the replica
		// must not accept writes to slots that another node may still take.
		if !h.paused && m.effects.PauseMillis == 0 && !m.local.Granting && len(m.grants) == 0 {
			h.paused = true
			m.ping(h.replica.out, Ping)
		}
	case !h.ready && h.offset != offsetUnknown && m.local.Linked && m.local.Offset >= h.offset:
		h.ready = true // it has applied all of its primary's changes
	}
}

// repeatFinalOffset sends the final offset to the replica again, since the last
// message may have been lost.
func (m *Machine) repeatFinalOffset() {
	if h := &m.handover; h.paused {
		m.ping(h.replica.out, Ping)
	}
}

// learnFinalOffset records the offset at which the paused primary has stopped.
func (m *Machine) learnFinalOffset(offset int64) {
	if m.handover.until != 0 && m.handover.offset == offsetUnknown {
		m.handover.offset, m.handover.progressed = offset, true
	}
}
