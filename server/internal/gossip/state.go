package gossip

const (
	// A primary that reaches a majority again waits before it serves, since it
	// may have been replaced. It waits for one node timeout, clamped to these
	// bounds.
	minRejoinMillis = 500
	maxRejoinMillis = 5000
	// After its start, a primary waits for writableMillis before it serves.
	// Another node may have replaced it.
	writableMillis = 2000
)

// state records whether the cluster serves clients, in this node's view.
type state struct {
	down      bool
	stale     bool  // something has changed that may affect the state
	started   int64 // time of the first evaluation
	minority  int64 // when this node last regained contact with a majority
	alone     bool  // this node reaches only a minority
	waits     bool  // it will serve after a delay, if nothing changes
	evaluated bool
}

// recheckState updates the state if the passage of time may have changed it.
func (m *Machine) recheckState() {
	if m.state.down {
		m.state.stale = true
	}
}

// updateState determines whether the cluster serves clients.
func (m *Machine) updateState() {
	st, now := &m.state, m.now()
	st.stale = false
	if !st.evaluated {
		st.evaluated, st.started = true, now
	}
	// A node that is alone in its records cannot have been replaced, and serves
	// at once.
	primary := m.self.is(Primary) && len(m.nodes) > 1
	st.waits = primary && st.down && now-st.started < writableMillis
	if st.waits {
		return
	}
	down := (m.settings.FullCoverage && m.unowned > 0) || m.doubt() != ""
	reachable := 0
	for _, n := range m.nodes {
		if n.owned == 0 {
			continue
		}
		if n.is(Failed) && m.settings.FullCoverage {
			down = true
		}
		if !n.is(Failed | Suspected) {
			reachable++
		}
	}
	if reachable < m.quorum() {
		down, st.alone = true, true
	} else if st.alone {
		st.alone, st.minority = false, now
	}
	if down == st.down {
		return
	}
	rejoin := min(max(m.settings.TimeoutMillis, minRejoinMillis), maxRejoinMillis)
	st.waits = !down && primary && now-st.minority < rejoin
	if st.waits {
		return
	}
	st.down = down
	m.mapChanged()
	if down {
		m.note("The cluster is down.")
	} else {
		m.note("The cluster serves.")
	}
}
