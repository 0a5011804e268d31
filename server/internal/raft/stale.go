package raft

import "slices"

// A primary that has restarted may lack writes: it has no files, a snapshot, or a
// folder from a backup. A replica that has the writes would drop them with its
// next sync. But the replica may just as well lack writes that the primary's file
// has. So before the primary gets its first lease, the leader compares the
// positions of their data (package ancestry), and has the primary hand over to a
// replica whose data are newer. A handover marks no node as failed, so the other
// shards notice nothing.
//
// A replica that does not answer may have the only copy of some writes. If so,
// the primary waits for as long as that replica would be eligible for a failover.
//
// Whichever node gives up writes in the end saves its keys before it syncs.

// fromFile reports whether a node has loaded its keys from a file.
func (r *report) fromFile() bool { return r.Snapshot || r.AppendOnly }

// hasRestarted reports whether a node has begun with a file or without keys, and
// has had no lease since.
func (r *report) hasRestarted() bool { return r.Fresh && !r.Loading && (r.fromFile() || !r.Keys) }

// noteRestart records when the leader first heard that the node has restarted.
func (r *report) noteRestart(now int64) {
	switch {
	case !r.hasRestarted():
		r.restarted = 0
	case r.restarted == 0:
		r.restarted = now
	}
}

// isNewer reports whether a replica has better keys than its restarted primary.
func (m *Machine) isNewer(replica, primary *report) bool {
	theirs, own := replica.History, primary.History
	switch {
	case own.Includes(theirs):
		return false
	case theirs.Includes(own):
		return true
	case own.Succeeds(theirs): // they have diverged, and clients have last seen the later branch
		return false
	case theirs.Succeeds(own) && replica.Complete: // otherwise the replica may have begun the branch itself, by a restart
		return true
	case !primary.Keys:
		return replica.Keys
	// The positions prove nothing, or are unknown. The replica takes over as it would
	// have if the primary had stayed away longer, unless it is known to lack writes.
	case !m.mayTakeOver(replica.Copy):
		return false
	case primary.Snapshot:
		return replica.Offset > primary.SnapshotOffset
	}
	return replica.Offset >= max(primary.reached, replica.PrimaryReached)
}

// mayLack reports whether a restarted primary may lack writes of a replica that has
// copied at most up to an offset. That offset is 0 if it is not known.
func (r *report) mayLack(copied int64) bool {
	switch {
	case !r.Keys && r.History.Changed == 0:
		return true
	case r.History.Known():
		return r.History.Offset < copied
	}
	return r.Snapshot && r.SnapshotOffset < copied
}

// comparison is what the leader concludes about a restarted primary. With the zero
// value, the primary may serve.
type comparison struct {
	heir    string // the replica that must take over
	awaited string // a replica that must report first
	// refusing is a replica that has the only copy of the keys, but takes over only
	// at an operator's request.
	refusing string
}

// compareCopies compares the data of a node with those of its replicas, if it is a
// restarted primary.
func (m *Machine) compareCopies(id string) (c comparison) {
	r := m.report(id)
	if !r.hasRestarted() || !slices.Contains(m.state.Owners, int16(m.state.Index(id))) {
		return c // without slots, its keys do not matter
	}
	patience := m.validityMillis() * nanosPerMilli
	patient := patience == 0 || m.now-r.restarted <= patience
	silent := ""
	for _, i := range m.state.Replicas(id) {
		n := m.state.Nodes[i]
		replica := m.report(n.ID)
		reports := replica.heard >= r.restarted && replica.Seen >= r.restarted
		switch {
		case n.Failed && !m.isHeard(replica):
			if patient && r.mayLack(max(m.copied[n.ID], replica.Offset)) {
				silent = n.ID
			}
		case n.Failed || !reports || replica.Loading:
			if patient {
				c.awaited = n.ID
			}
		case !m.isNewer(replica, r):
		case replica.NoFailover:
			if !r.Keys {
				c.refusing = n.ID
			}
		case c.heir == "" || replica.Offset > m.report(c.heir).Offset:
			c.heir = n.ID
		}
	}
	switch {
	case c.awaited != "":
		return comparison{awaited: c.awaited}
	case c.heir != "":
		return comparison{heir: c.heir}
	}
	c.awaited = silent
	return c
}

// askReplicas asks the replicas of a restarted primary for their present positions.
func (m *Machine) askReplicas(id string) {
	r := m.report(id)
	if !r.hasRestarted() {
		return
	}
	for _, i := range m.state.Replicas(id) {
		if n := m.state.Nodes[i]; !n.Failed && m.report(n.ID).Seen < r.restarted {
			m.ask(n.ID)
		}
	}
}

// notePrimaryOffset records the offset of this replica's primary from a grant. A
// new leader does not know it, and a restarted primary reports 0.
func (m *Machine) notePrimaryOffset(offsets []int64) {
	me, _ := m.state.Node(m.self.ID)
	switch at := m.state.Index(me.Of); {
	case at < 0:
		m.primaryReached = 0
	case len(offsets) == len(m.state.Nodes) && offsets[at] > 0:
		m.primaryReached = offsets[at]
	}
}

// noteCopied records how far the replicas of a primary may have copied, now that
// it has reported an offset. The limit of a failed replica stays as it was.
func (m *Machine) noteCopied(primary string, offset int64) {
	for _, n := range m.state.Nodes {
		if n.Of == primary && !n.Failed && offset > 0 {
			m.copied[n.ID] = offset
		}
	}
}

// copiedOffsets returns the limits of noteCopied, by index in State.Nodes. The
// leader and the other nodes tell them to each other, so that they outlast any one
// process.
func (m *Machine) copiedOffsets() []int64 {
	offsets := make([]int64, len(m.state.Nodes))
	for i, n := range m.state.Nodes {
		offsets[i] = m.copied[n.ID]
	}
	return offsets
}

// learnCopied takes in another node's copiedOffsets. The leader's replace this
// node's own, and those of other nodes only fill gaps.
func (m *Machine) learnCopied(offsets []int64, fromLeader bool) {
	if len(offsets) != len(m.state.Nodes) {
		return
	}
	for i, n := range m.state.Nodes {
		if offsets[i] > 0 && (fromLeader || m.copied[n.ID] == 0) {
			m.copied[n.ID] = offsets[i]
		}
	}
}
