package sim

import (
	"time"

	"slotbench/server/internal/gossip"
)

// writes counts the writes that a process has. A primary accepts one write per
// millisecond, and a replica copies the writes of its primary.
type writes struct {
	offset      int64
	asOf        time.Duration // offset includes the writes up to this time
	accepting   bool
	pausedUntil time.Duration // a manual failover pauses writes until then
	term        int           // increases whenever the process becomes a primary or a replica

	of      *process      // the primary that the process copies; nil: it is a primary itself
	ofID    string        // its id at that time; it has another after it has lost its disk
	copying bool          // the replica has a link to its primary
	stalled bool          // the link is up, but the replica copies nothing
	ready   time.Duration // when the initial sync completes
	heard   time.Duration // when the replica last received something from its primary
}

const (
	never     = -24 * time.Hour
	copyMost  = 2 * time.Second // maximum duration of an initial sync
	replyMost = time.Minute     // after this silence, a replica closes its link
)

// primaryTerm identifies a period in which a process is a primary.
type primaryTerm struct{ process, number int }

// begin sets the counters of a process that has just started.
func (s *writes) begin(p *process) {
	now := p.world.now
	*s = writes{offset: s.offset, term: s.term, asOf: now, heard: never}
	s.ofID = p.machine.Standing().Of
	s.of = p.world.ids[s.ofID]
}

// linked reports whether a replica is connected to its primary and has received
// data from it.
func (s *writes) linked() bool { return s.copying && s.heard != never }

// catchUp advances the offset by the writes made since the previous call.
func (p *process) catchUp() {
	w, s := p.world, &p.writes
	if p.machine == nil || p.asleep {
		return
	}
	if s.of == nil {
		if from := max(s.asOf, s.pausedUntil); s.accepting && from < w.now {
			written := w.now.Milliseconds() - from.Milliseconds()
			s.offset += written
			w.result.Written += written
		}
		s.asOf = w.now
		return
	}
	q := s.of
	switch {
	case q.machine == nil && !q.hostDown, q.identity.ID != s.ofID, w.now-s.heard > replyMost && s.heard != never:
		s.copying = false
		return
	case q.machine == nil, q.asleep, w.cut(p, q):
		return
	case !s.copying:
		s.copying = true
		s.ready = w.now + w.upTo(copyMost)
	}
	if w.now < s.ready {
		return
	}
	if q.writes.of == nil {
		q.catchUp()
	}
	delayMillis := w.latency.Milliseconds() + w.random.Int64N(3)
	if copied := q.writes.offset - delayMillis; copied > s.offset && !s.stalled || s.heard == never {
		s.offset = max(copied, 0)
	}
	s.heard = w.now
}

// catchUp updates the offsets of all processes. It is called before something
// happens to the network or to a process.
func (w *world) catchUp() {
	for _, p := range w.processes {
		p.catchUp()
	}
}

// follow changes the role of a process. It counts the acknowledged writes that
// are lost as a result.
func (p *process) follow(f gossip.Follow) {
	w, s := p.world, &p.writes
	p.catchUp()
	if f.Host == "" {
		if s.of != nil {
			from := primaryTerm{s.of.index, s.of.writes.term}
			if known, forked := w.forks[from]; !forked || known < s.offset {
				w.forks[from] = s.offset
			}
			s.term++
			w.result.Promotions++
			w.say(p, "is a primary now, with %d writes", s.offset)
		}
		s.of, s.asOf = nil, w.now
		return
	}
	q := w.ids[f.ID] // a replica copies no other node at the address
	if q == nil || q == s.of && f.ID == s.ofID {
		return
	}
	if s.of == nil {
		if kept, forked := w.forks[primaryTerm{p.index, s.term}]; forked && s.offset > kept {
			w.result.Lost += s.offset - kept
			w.say(p, "loses %d acknowledged writes", s.offset-kept)
		}
		s.term++
	}
	w.say(p, "copies %s now", q)
	s.ofID = f.ID
	s.of, s.copying, s.accepting, s.heard = q, false, false, never
}
