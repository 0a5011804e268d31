package replication

import (
	"slices"

	"slotbench/server/internal/command"
)

// phase is the state of a replica, as its primary sees it:
//
//	waiting --> preparing --> receiving --> online
//	   |   (a file is written)    ^           ^
//	   +--------------------------+           |
//	(joins, and needs only the changes) ------+
type phase uint8

const (
	waiting   phase = iota // the replica waits for a snapshot to begin
	preparing              // the replica waits while its snapshot is written to a file
	receiving              // the replica is receiving the snapshot
	online                 // the replica is receiving changes
)

// String returns the name that INFO uses for the phase.
func (p phase) String() string {
	return [...]string{"wait_bgsave", "wait_bgsave", "send_bulk", "online"}[p]
}

// member holds the roster's information about a replica.
type member struct {
	command.Replica
	phase       phase
	sinceMillis int64 // time at which the replica connected
	heardMillis int64 // time at which the replica last acknowledged changes or took data
	acked       int64 // offset up to which the replica has applied the changes
}

// lagSeconds returns the time since the replica last acknowledged changes or
// took data.
func (m *member) lagSeconds(nowMillis int64) int64 { return max(0, nowMillis-m.heardMillis) / 1000 }

// roster lists the replicas of a node, and decides what has to be done for
// them. It is a step machine: the caller provides the time and does the work.
type roster struct {
	members []*member // in the order in which they joined
	syncing bool      // a snapshot is being sent; the sender resets this at the end

	keptAliveMillis int64 // time at which waiting replicas last got a newline
	pingedMillis    int64
	unused          bool  // the last replica has left
	unusedSince     int64 // Unix milliseconds at which the last replica left
}

// tasks lists the work that has to be done now. Replicas are named by the ids
// of their connections.
type tasks struct {
	sync      []int64 // send a snapshot to these replicas
	mark      bool    // stream the snapshot as it is written; its length is unknown, so an EOF marker follows it
	empty     bool    // the snapshot must have no keys, since the replicas need only changes
	keepAlive []int64 // send a newline to these replicas, which would otherwise close the connection
	ping      bool    // send a PING to all replicas that are online
	drop      []int64 // disconnect these replicas, which have sent nothing for too long
	release   bool    // remove the backlog, since no replica was connected for repl-backlog-ttl seconds
	tooFew    bool    // refuse writes, since too few replicas are up to date
}

// keepAliveMillis is the interval between keep-alive newlines to a waiting replica.
const keepAliveMillis = 1000

func (r *roster) find(id int64) *member {
	for _, m := range r.members {
		if m.ID == id {
			return m
		}
	}
	return nil
}

// join adds a replica that has connected.
func (r *roster) join(replica command.Replica, p phase, nowMillis int64) {
	r.members = append(r.members, &member{Replica: replica, phase: p, sinceMillis: nowMillis, heardMillis: nowMillis})
	r.unused = false
}

// leave removes a replica that has disconnected.
func (r *roster) leave(id int64, nowMillis int64) {
	r.members = slices.DeleteFunc(r.members, func(m *member) bool { return m.ID == id })
	r.unused, r.unusedSince = len(r.members) == 0, nowMillis
}

// step returns the work that has to be done now. Call it at least once a
// second.
func (r *roster) step(s PrimarySettings, nowMillis int64) (t tasks) {
	if !r.syncing {
		r.chooseSync(&t, s, nowMillis)
		r.syncing = len(t.sync) > 0
	}
	if nowMillis-r.keptAliveMillis >= keepAliveMillis {
		r.keptAliveMillis = nowMillis
		for _, m := range r.members {
			if m.phase <= preparing {
				t.keepAlive = append(t.keepAlive, m.ID)
			}
		}
	}
	if len(r.members) > 0 && nowMillis-r.pingedMillis >= int64(s.PingSeconds)*1000 {
		r.pingedMillis = nowMillis
		t.ping = true
	}
	for _, m := range r.members {
		if m.phase >= receiving && !m.Old && nowMillis-m.heardMillis > int64(s.TimeoutSeconds)*1000 {
			t.drop = append(t.drop, m.ID)
		}
	}
	t.release = r.unused && s.BacklogTTLSeconds > 0 && nowMillis-r.unusedSince > int64(s.BacklogTTLSeconds)*1000
	t.tooFew = r.tooFewReplicas(s, nowMillis)
	return t
}

// tooFewReplicas reports whether too few replicas are up to date for writes to
// be accepted.
func (r *roster) tooFewReplicas(s PrimarySettings, nowMillis int64) bool {
	return s.needsReplicas() && r.keepingUp(s, nowMillis) < s.MinReplicas
}

// chooseSync decides whether a snapshot begins now, and which replicas get it.
// Usually it begins after a configured delay. Replicas that connect during the
// delay get it, too.
//
// Some replicas must receive the snapshot's length first. For them, the
// snapshot is written to a file before it is sent. This takes time anyway, so
// it begins without the delay.
func (r *roster) chooseSync(t *tasks, s PrimarySettings, nowMillis int64) {
	t.mark = s.Diskless
	oldest := int64(0)
	for _, m := range r.members {
		switch {
		case m.phase != waiting:
			continue
		case len(t.sync) == 0:
			t.empty, oldest = m.Empty, nowMillis-m.sinceMillis
		case m.Empty != t.empty:
			continue // this replica gets the next snapshot
		}
		t.sync = append(t.sync, m.ID)
		t.mark = t.mark && m.Marked
	}
	full := s.DelayReplicas > 0 && len(t.sync) >= s.DelayReplicas
	if t.mark && !full && oldest < int64(s.DelaySeconds)*1000 {
		t.sync = nil
	}
}

// keepingUp returns the number of replicas that are up to date: their last
// acknowledgement is recent.
func (r *roster) keepingUp(s PrimarySettings, nowMillis int64) (n int) {
	for _, m := range r.members {
		if m.phase == online && m.lagSeconds(nowMillis) <= int64(s.MinReplicasLag) {
			n++
		}
	}
	return n
}

// acknowledged returns the number of replicas that have applied all changes up
// to offset.
func (r *roster) acknowledged(offset int64) (n int) {
	for _, m := range r.members {
		if m.phase == online && m.acked >= offset {
			n++
		}
	}
	return n
}

// PrimarySettings holds the parameters in redis.conf that concern a primary.
type PrimarySettings struct {
	BacklogBytes      int64 // repl-backlog-size
	BacklogTTLSeconds int   // repl-backlog-ttl; 0: keep the backlog forever
	Diskless          bool  // repl-diskless-sync
	DelaySeconds      int   // repl-diskless-sync-delay
	DelayReplicas     int   // repl-diskless-sync-max-replicas; 0: always wait for the whole delay
	PingSeconds       int   // repl-ping-replica-period
	TimeoutSeconds    int   // repl-timeout
	MinReplicas       int   // min-replicas-to-write; 0: accept writes without replicas
	MinReplicasLag    int   // min-replicas-max-lag, in seconds; 0: accept writes without replicas
}

// needsReplicas reports whether writes need a minimum number of up-to-date
// replicas.
func (s PrimarySettings) needsReplicas() bool { return s.MinReplicas > 0 && s.MinReplicasLag > 0 }
