package sim

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// serves reports whether the process serves clients now.
func (p *raftProcess) serves() bool {
	if p.machine == nil || p.asleep || p.machine.Fault() != "" {
		return false
	}
	return p.nanos() < p.machine.Lease()
}

// written returns the slots to which the process accepts writes, provided that it
// serves clients.
func (p *raftProcess) written() (all []slot.Slot) {
	s := p.machine.State()
	self := s.Index(p.id())
	for at, owner := range s.Owners {
		if int(owner) == self && p.held[slot.Slot(at)] == "" {
			all = append(all, slot.Slot(at))
		}
	}
	return all
}

// observe reacts to a change of the machine's state, as package plane does. Then
// it checks the invariants, such as that no slot has two writers.
func (p *raftProcess) observe() {
	w, s := p.world, p.machine.State()
	if s == nil || s.ID != w.cluster && w.cluster != "" {
		return
	}
	me, member := s.Node(p.id())
	if s.WasRemoved(p.id()) {
		return
	}
	if me.HandingTo != "" && member && p.heldFor != me.HandingAt {
		p.catchUp()
		p.heldFor = me.HandingAt
		p.later(w.delay(), func() { p.machine.Beat(p.local()) })
	} else if me.HandingTo == "" {
		p.heldFor = 0
	}
	present := map[string]bool{}
	for i := range s.Moves {
		m := &s.Moves[i]
		present[m.Name()] = true
		if m.Source == p.id() && !p.begun[m.Name()] && p.machine.Fault() == "" {
			p.begun[m.Name()] = true
			p.move(*m)
		}
	}
	maps.DeleteFunc(p.held, func(_ slot.Slot, name string) bool { return !present[name] })
	w.checkSameState(p, s)
	w.checkOneWriter(p)
	w.checkCopiesKept(p)
}

// disturbed reports whether a fault may have kept the leader from reaching the
// process.
func (p *raftProcess) disturbed() bool {
	return p.asleep || p.writing != nil || p.world.lossy > 0 || p.world.parted
}

// checkSameState checks that all processes have the same state after the same
// decisions.
func (w *raftWorld) checkSameState(p *raftProcess, s *raft.State) {
	if p.checked == s {
		return
	}
	p.checked = s
	short := *s
	short.Answers = nil
	known := w.states[s.Decisions]
	if known == nil {
		w.states[s.Decisions] = &short
		w.countPromotions(s)
		return
	}
	rest, knownRest := short, *known
	rest.Nodes, rest.Owners, knownRest.Nodes, knownRest.Owners = nil, nil, nil, nil
	if slices.Equal(short.Nodes, known.Nodes) && slices.Equal(short.Owners, known.Owners) && reflect.DeepEqual(rest, knownRest) {
		return // this comparison is much faster than the one below
	}
	if own, other := short.Encode(), known.Encode(); !bytes.Equal(own, other) {
		w.fail("the state of %s after decision %d differs from another node's:\n%s\n%s", p, s.Decisions, own, other)
	}
}

// countPromotions counts the replicas that have replaced their primary in a new
// state.
func (w *raftWorld) countPromotions(s *raft.State) {
	if w.latest != nil && s.Decisions > w.latest.Decisions {
		for _, n := range w.latest.Nodes {
			if now, member := s.Node(n.ID); member && n.Of != "" && now.Of == "" && len(s.SlotsOf(n.ID)) > 0 {
				w.result.Promotions++
			}
		}
	}
	if w.latest == nil || s.Decisions > w.latest.Decisions {
		w.latest = s
	}
}

// checkOneWriter checks that no other process accepts writes to the same slots as
// this process.
func (w *raftWorld) checkOneWriter(p *raftProcess) {
	if !p.serves() || p.heldFor != 0 {
		return
	}
	s := p.machine.State()
	self := int16(s.Index(p.id()))
	for _, q := range w.processes {
		if q == p || q.machine == nil || q.heldFor != 0 || q.machine.Cluster() != s.ID || q.machine.State() == nil ||
			q.machine.State().Decisions == s.Decisions || !q.serves() {
			continue
		}
		theirs := q.machine.State()
		other := int16(theirs.Index(q.id()))
		for at, owner := range s.Owners {
			if owner == self && theirs.Owners[at] == other && p.held[slot.Slot(at)] == "" && q.held[slot.Slot(at)] == "" {
				w.fail("%s (decision %d) and %s (decision %d) both accept writes to slot %d", p, s.Decisions, q, theirs.Decisions, at)
				return
			}
		}
	}
}

// move moves slots of this node as package ranges does: it copies the keys,
// holds back writes, and grants the slots to the target.
func (p *raftProcess) move(m raft.Move) {
	w, life, name := p.world, p.life, m.Name()
	giveUp := func(why string) {
		p.step(life, func() {
			if p.attempts(name) {
				p.machine.Propose(p.local(), &raft.Command{ID: w.random.Uint64(), GiveUp: &raft.GiveUp{Move: name, Why: why}})
			}
		})
	}
	w.after(w.upTo(w.timeout()/4), func() {
		if w.random.IntN(8) == 0 {
			giveUp("the target is full")
			return
		}
		p.step(life, func() {
			if !p.attempts(name) {
				return
			}
			p.catchUp()
			for at := range slot.In(m.Ranges) {
				p.held[at] = name
			}
			target := w.byID(m.Target)
			if target != nil && !w.blocked[p.index][target.index] {
				there := target.life
				w.after(w.delay(), func() {
					if target.life == there {
						target.propose(&raft.Command{Take: &raft.Take{Move: name, Node: target.id()}})
					}
				})
			}
			w.after(5*time.Second, func() { giveUp("the target did not take the slots") })
		})
	})
}

// attempts reports whether the named attempt to move slots is still under way.
func (p *raftProcess) attempts(name string) bool {
	return slices.ContainsFunc(p.machine.State().Moves, func(m raft.Move) bool { return m.Name() == name })
}

// members returns the processes that were not removed from the cluster.
func (w *raftWorld) members() (all []*raftProcess) {
	for _, p := range w.processes {
		p.outside = p.outside || slices.ContainsFunc(w.processes, func(q *raftProcess) bool {
			return q.machine != nil && q.machine.State() != nil && q.machine.State().WasRemoved(p.id())
		})
		if !p.outside {
			all = append(all, p)
		}
	}
	return all
}

// disagreement returns why the cluster has not settled yet, or "".
func (w *raftWorld) disagreement() string {
	all := w.members()
	var first *raft.State
	for _, p := range all {
		if p.machine == nil || p.asleep {
			return p.String() + " does not run"
		}
		s := p.machine.State()
		switch {
		case !p.serves():
			return p.String() + " does not serve: " + p.machine.Fault()
		case len(p.proposed) > 0:
			return p.String() + " has no answer to a command"
		case len(s.Nodes) != len(all):
			return p.String() + " does not know every node"
		case first != nil && first.Decisions != s.Decisions:
			return p.String() + " has not heard of every decision"
		}
		first = s
	}
	for _, n := range first.Nodes {
		if n.Failed || n.HandingTo != "" {
			return n.ID + " is marked as failed or is handing over"
		}
		if len(all) > 1 && n.Host != w.byID(n.ID).host {
			return n.ID + " is listed at " + n.Host + ", where it is not"
		}
	}
	if len(first.Moves) > 0 {
		return "slots are moving"
	}
	if slices.Contains(first.Owners, int16(slot.NoOwner)) {
		return "slots have no owner"
	}
	voters, _ := all[0].machine.Members()
	if want := min(5, len(all)); len(voters) != want-(1-want%2) {
		return strings.Join(voters, ", ") + " are the voters; want a different number of voters"
	}
	return ""
}

// leaderless describes a cluster that has lost its leader: since when, and
// which nodes are left.
type leaderless struct {
	since time.Duration
	left  func(p *raftProcess) bool
}

// noteSuccession records how long the cluster had no leader. It does so when
// all remaining nodes follow the same new leader, have the same decisions and
// serve clients.
func (w *raftWorld) noteSuccession() {
	if w.leaderless == nil {
		return
	}
	type knowledge struct {
		leader          string
		term, decisions uint64
	}
	var common knowledge
	for _, p := range w.members() {
		if !w.leaderless.left(p) {
			continue
		}
		if !p.serves() {
			return
		}
		known := knowledge{decisions: p.machine.State().Decisions}
		known.leader, known.term = p.machine.Leader()
		if leader := w.byID(known.leader); leader == nil || !w.leaderless.left(leader) || common != (knowledge{}) && known != common {
			return
		}
		common = known
	}
	w.result.Successions = append(w.result.Successions, w.now-w.leaderless.since)
	w.leaderless = nil
}

// redirectJoiners restarts joining nodes whose contact has left the cluster,
// and gives them a current member as their contact.
func (w *raftWorld) redirectJoiners() {
	all := w.members()
	for _, p := range all {
		if p.machine != nil && p.machine.State() == nil && !slices.Contains(all, p.contact) {
			at := slices.IndexFunc(all, func(q *raftProcess) bool { return q.disk.Snapshot != nil })
			p.contact = all[at]
			p.kill()
			p.start()
		}
	}
}

// settle ends all faults, and waits until all nodes agree and serve clients. It
// returns false if they do not, which breaks an invariant.
func (w *raftWorld) settle() bool {
	if w.violation != nil {
		return false
	}
	w.say(nil, "all faults end")
	w.leaderless = nil
	w.lossy, w.twice, w.fullDisks = 0, 0, 0
	w.split(func(*raftProcess) bool { return false }, false)
	for _, p := range w.members() {
		p.killAfter = 0
		p.data.stalled = false
		if p.machine == nil {
			p.start()
		} else if p.asleep {
			p.sleep(0)
		}
		p.emptyDisk()
	}
	began, agreed := w.now, 0
	if !w.pass(settleBound(w.timeout()), func() bool {
		w.redirectJoiners()
		if w.disagreement() == "" {
			agreed++
		} else {
			agreed = 0
		}
		return agreed == 3
	}) {
		if why := w.disagreement(); why != "" {
			w.fail("%v after the last fault, %s", w.now-began, why)
		}
		return false
	}
	w.result.Settled = append(w.result.Settled, w.now-began)
	w.say(nil, "all nodes agree")
	w.parted = false
	w.voters, _ = w.members()[0].machine.Members()
	w.checkDecisionsKept()
	return w.violation == nil
}

// checkDecisionsKept checks that every answered command is still part
// of the state.
func (w *raftWorld) checkDecisionsKept() {
	s := w.members()[0].machine.State()
	if len(s.Answers) == 1024 {
		return // the state has dropped the oldest answers
	}
	for id := range w.reported {
		if !slices.ContainsFunc(s.Answers, func(a raft.Answer) bool { return a.Command == id }) {
			w.fail("a decision was acknowledged and then lost")
		}
	}
}

// The time bounds of the invariants, as functions of the node timeout.

// settleBound is how long after the last fault the nodes may take to agree and
// serve clients. It allows for slot moves that fail a few times.
func settleBound(timeout time.Duration) time.Duration { return 8*timeout + time.Minute }

// takeoverBound is how long slots may be without a primary after a failure. It
// covers an election, the expiry of the previous leader's leases, and the
// replicas' reports.
func takeoverBound(timeout time.Duration) time.Duration { return 2*timeout + time.Second }

// minorityBound is how long a node may keep serving clients once it can reach
// only a minority.
func minorityBound(timeout time.Duration) time.Duration { return timeout }

// majority reports whether the given processes have a majority of the votes. It
// counts the nodes that could vote when the cluster last settled.
func (w *raftWorld) majority(group func(p *raftProcess) bool) bool {
	votes := 0
	for _, id := range w.voters {
		if p := w.byID(id); p != nil && group(p) {
			votes++
		}
	}
	return 2*votes > len(w.voters)
}
