package raft

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// leading holds what only the leader needs. A new leader starts with an empty
// one.
type leading struct {
	term      uint64
	since     int64 // when this node became the leader
	ready     bool  // all decisions of earlier leaders are applied
	confirmed int64 // when a majority was last known to follow this node
	greeted   bool  // this node has offered its first leases
	paced     int64 // when this node last changed the timeout
	reports   map[string]*report

	command  uint64 // id of the decision that is under way; 0: there is none
	again    bool   // the last decision was carried out, so lead runs again without waiting for a tick
	concerns string // the node whose slots the decision gives away; it gets no lease meanwhile
	changing bool   // the voting nodes are about to change
}

// report holds the last Beat of a node, and what else the leader has recorded
// about the node.
type report struct {
	Beat
	known   int64 // when this leader first looked for the node
	heard   int64 // when the last beat arrived; 0: none has
	leased  int64 // the latest end of a lease that this leader has granted the node
	failed  int64 // when the node failed; 0: it has not
	leaving int64 // when the node became ready to leave the cluster; 0: it is not
	handed  int64 // when the node's last handover began
	// handedAt is the Node.HandingAt of that handover.
	handedAt uint64
	// restarted is when the node first reported that it has restarted, or 0.
	// reached is the last offset that it is known to have had before. See stale.go.
	restarted int64
	reached   int64
	// writableUntil is the first offset that the node has reported with Unwritable.
	writableUntil int64
}

const (
	// introductionTicks is how long a new leader waits for a node's first
	// report before it treats the node as silent. A newly joined node gets the
	// same grace period.
	introductionTicks = 8
	// handoverMillis is the timeout for a handover.
	handoverMillis = 5000
	// neededTimeouts limits how long a replica that is leaving the cluster
	// waits for a report from its primary. The unit is the node timeout.
	neededTimeouts = 2
	// reassignTimeouts is how long a failed primary without replicas has
	// to come back before others get its slots. The unit is the node timeout.
	reassignTimeouts = 1
)

func (m *Machine) newLeading(term uint64) *leading {
	return &leading{term: term, since: m.now, reports: map[string]*report{}}
}

// report returns the leader's record of a node, and creates it if necessary.
func (m *Machine) report(id string) *report {
	r := m.leading.reports[id]
	if r != nil && id == m.self.ID {
		r.heard, r.Seen, r.Copy = m.now, m.now, m.local.Copy
		r.Replaces = m.forcedPrimary()
		r.PrimaryReached = m.primaryReached
	}
	if r == nil {
		r = &report{known: m.now}
		m.leading.reports[id] = r
	}
	return r
}

// lead makes the leader's decisions, one at a time.
func (m *Machine) lead() {
	l := m.leading
	if !l.ready {
		return
	}
	m.manageMembers()
	m.gatherWarnings()
	if l.command != 0 {
		return
	}
	c, concerns := m.decide()
	if c == nil {
		return
	}
	commands := []*Command{c}
	if c.Promote != nil {
		commands = append(commands, m.state.reopening(*c.Promote)...)
	}
	// The commands form one proposal, so that the nodes get them together.
	together := &pb.Message{Type: pb.MsgProp.Enum(), From: new(Number(m.self.ID))}
	for i, next := range commands {
		next.ID, next.AtMillis, next.Since = m.newID(), m.local.NowMillis, m.state.Decisions+uint64(i)
		together.Entries = append(together.Entries, &pb.Entry{Data: next.Encode()})
	}
	// If the leadership ends now, the command must not reach the next leader as
	// a proposal: that leader may have granted a new lease.
	if m.node.Step(together) == nil {
		l.command, l.concerns = c.ID, concerns
	}
}

// decide returns the next decision that the cluster needs, or nil. concerns is
// the node whose slots the decision gives away, or "".
func (m *Machine) decide() (c *Command, concerns string) {
	pace, wanted := m.state.Pace, m.agreedTimeout()
	switch {
	case pace.TimeoutMillis != wanted:
		return &Command{Pace: &Retime{TimeoutMillis: wanted}}, ""
	case pace.FormerMillis != wanted && m.now-max(m.leading.since, m.leading.paced) > safeNanos(m.formerNanos()):
		return &Command{Pace: &Retime{TimeoutMillis: wanted, Over: true}}, ""
	}
	old := m.oldLeases()
	for _, n := range m.state.Nodes {
		r := m.report(n.ID)
		m.askReplicas(n.ID)
		failed := m.silent(n.ID, old) || m.compareCopies(n.ID).refusing != ""
		if !failed {
			r.failed = 0
		} else if r.failed == 0 {
			r.failed = m.now
		}
		if failed != n.Failed && (failed || r.heard > 0 || n.ID == m.self.ID) {
			return &Command{Mark: &Mark{Node: n.ID, Failed: failed}}, ""
		}
	}
	for _, n := range m.state.Nodes {
		r := m.report(n.ID)
		switch {
		case !m.state.MayLeave(n.ID):
			r.leaving = 0
		case r.leaving == 0:
			r.leaving = m.now
		}
		if r.leaving != 0 && !m.votes(Number(n.ID)) && !m.needed(n) {
			return &Command{Drop: &Drop{Node: n.ID}}, ""
		}
	}
	slots := m.state.Owners.Count(len(m.state.Nodes))
	for i, n := range m.state.Nodes {
		switch {
		case n.HandingTo != "" && !n.Failed:
			if c := m.handOver(n); c != nil {
				return c, ""
			}
		case n.Failed && slots[i] > 0:
			if c := m.replace(n, max(old, m.report(n.ID).leased)); c != nil {
				return c, n.ID
			}
		case slots[i] > 0:
			if c := m.relieve(n); c != nil {
				return c, ""
			}
		}
	}
	return m.abandonMove(), ""
}

// relieve returns the decision that makes a living primary hand over to a replica
// that has newer data or a working disk, or nil.
func (m *Machine) relieve(n Node) *Command {
	if heir := m.compareCopies(n.ID).heir; heir != "" {
		m.note("replica %s replaces %s, which has restarted with older data", heir, n.ID)
		return &Command{HandOver: &HandOver{To: heir}}
	}
	if heir := m.writableReplica(n.ID); heir != "" {
		m.note("replica %s replaces %s, which cannot write its files", heir, n.ID)
		return &Command{HandOver: &HandOver{To: heir}}
	}
	return nil
}

// abandonMove returns the decision that ends a move whose target has failed and
// has no living replica, or nil. The source would otherwise try again and again,
// and the dead node could not be removed meanwhile.
func (m *Machine) abandonMove() *Command {
	living := func(i int) bool { return !m.state.Nodes[i].Failed }
	for i := range m.state.Moves {
		move := &m.state.Moves[i]
		if target, _ := m.state.Node(move.Target); target.Failed && !slices.ContainsFunc(m.state.Replicas(target.ID), living) {
			return &Command{GiveUp: &GiveUp{Move: move.Name(), Why: "node " + target.ID + " has failed", Final: true}}
		}
	}
	return nil
}

// silent reports whether a node has no lease, and has not reported for
// leaseNanos. oldLeasesEnd is the time by which all leases of earlier
// leaders have ended.
func (m *Machine) silent(id string, oldLeasesEnd int64) bool {
	if id == m.self.ID {
		return false
	}
	r := m.report(id)
	introduced := m.now-r.known >= introductionTicks*m.tickNanos()
	return introduced && !m.isHeard(r) && m.now >= max(oldLeasesEnd, r.leased)
}

// isHeard reports whether a node has reported within leaseNanos.
func (m *Machine) isHeard(r *report) bool { return r.heard > 0 && m.now-r.heard < m.leaseNanos() }

// needed reports whether a replica must not leave yet, because its primary may
// have failed. The replica is needed until the primary reports again, but for at
// most neededTimeouts.
func (m *Machine) needed(n Node) bool {
	leaving := m.report(n.ID).leaving
	if n.Of == "" || m.report(n.Of).heard > leaving || m.now-leaving > neededTimeouts*m.timeoutNanos() {
		return false
	}
	m.ask(n.Of)
	return true
}

// replace returns the decision that gives the slots of a failed primary to
// other nodes, or nil if that is impossible or too early. leased is the time at
// which the primary's last lease ends.
func (m *Machine) replace(n Node, leased int64) *Command {
	if m.now < leased {
		return nil
	}
	best, living := "", false
	offset := int64(-1)
	for _, i := range m.state.Replicas(n.ID) {
		replica := m.state.Nodes[i]
		if replica.Failed {
			continue
		}
		living = true
		candidate := m.report(replica.ID)
		if candidate.Seen <= leased { // the replica may have received more changes since its last report
			if candidate.heard == 0 || m.now-candidate.heard < m.leaseNanos() {
				m.ask(replica.ID)
				return nil
			}
			continue
		}
		if candidate.Replaces == n.ID && !candidate.Loading {
			best = replica.ID
			break
		}
		if m.mayTakeOver(candidate.Copy) && candidate.Offset > offset {
			best, offset = replica.ID, candidate.Offset
		}
	}
	switch {
	case best != "":
		m.note("replica %s replaces %s, which has failed", best, n.ID)
		return &Command{Promote: &Promote{Node: best, For: n.ID}}
	case !living && m.settings.Reassign && m.now-m.report(n.ID).failed > reassignTimeouts*m.timeoutNanos():
		if m.state.CanSpread(n.ID) {
			m.note("%s has failed without a replica: others get its slots, and their keys are lost", n.ID)
			return &Command{Reassign: &Reassign{Node: n.ID}}
		}
	}
	return nil
}

// mayTakeOver reports whether a replica with the given data may replace its
// primary without an operator's request.
func (m *Machine) mayTakeOver(c Copy) bool {
	limit := m.validityMillis()
	return c.Complete && !c.NoFailover && (limit == 0 || c.AgeMillis <= limit)
}

// validityMillis returns the age beyond which a replica's data are too old for a
// failover. 0 means no limit.
func (m *Machine) validityMillis() int64 {
	if m.settings.ValidityFactor == 0 {
		return 0
	}
	return int64(m.settings.ValidityFactor+1) * m.TimeoutMillis()
}

// hasAll reports whether a replica has all writes of its primary. A high offset is
// no proof: the report may be from when the replica was a primary itself.
func (c *Copy) hasAll(primary *Copy) bool {
	known := c.History.Known() && primary.History.Known()
	return c.Complete && c.Offset >= primary.Offset && (!known || c.History.Includes(primary.History))
}

// handOver returns the decision that ends the handover of a primary, or nil if
// the handover must go on.
func (m *Machine) handOver(n Node) *Command {
	r, to := m.report(n.ID), m.report(n.HandingTo)
	if r.handedAt != n.HandingAt {
		r.handed, r.handedAt = m.now, n.HandingAt
	}
	caughtUp := to.hasAll(&r.Copy) || m.compareCopies(n.ID).heir == n.HandingTo
	switch {
	case r.HeldFor == n.HandingAt && caughtUp:
		return &Command{Promote: &Promote{Node: n.HandingTo, For: n.ID}}
	case m.now-r.handed > handoverMillis*nanosPerMilli:
		m.note("replica %s did not catch up with %s, which remains the primary", n.HandingTo, n.ID)
		return &Command{HandOver: &HandOver{To: n.HandingTo, Cancel: true}}
	}
	return nil
}
