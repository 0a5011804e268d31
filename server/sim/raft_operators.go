package sim

import (
	"fmt"
	"slices"
	"time"

	"slotbench/server/internal/raft"
)

// mistreat does to a settled cluster one of the things that operators do, and then
// takes the way out that the manual names.
func (w *raftWorld) mistreat() {
	all := []func(){w.wipe, w.readdress, w.replaceAtAddress, w.removeUnaware, w.varyTimeouts, w.restoreLog, w.loseMajority}
	all[w.random.IntN(len(all))]()
}

// await passes time until done returns true, and fails the run if it never does.
func (w *raftWorld) await(what string, done func() bool) bool {
	if !w.pass(settleBound(w.timeout()), done) {
		w.fail("after %v, %s", settleBound(w.timeout()), what)
	}
	return w.violation == nil
}

// dispensable returns a member without which the others have a majority and a
// primary for its slots, or nil.
func (w *raftWorld) dispensable() *raftProcess {
	p := w.some()
	s := p.machine.State()
	if !w.majority(func(q *raftProcess) bool { return q != p }) || !s.CanSpread(p.id()) && len(s.Replicas(p.id())) == 0 {
		return nil
	}
	return p
}

// destroy ends a member for good, and returns a new process at its address that
// has not started yet.
func (w *raftWorld) destroy(p *raftProcess) *raftProcess {
	w.say(p, "loses its disk")
	p.kill()
	p.outside = true
	heir := w.add()
	heir.moveTo(p.host)
	p.host = ""
	return heir
}

// forget removes a dead member, after its slots have gone to a replica or, without
// their keys, to the other primaries.
func (w *raftWorld) forget(dead *raftProcess) bool {
	reassign := func(on bool) {
		for _, p := range w.members() {
			p.settings.Reassign = on
			p.configure()
		}
	}
	reassign(true)
	defer reassign(false)
	at := w.members()[0]
	if !w.await("a dead node still has or gets slots", func() bool {
		s := at.machine.State()
		return len(s.SlotsOf(dead.id())) == 0 && !slices.ContainsFunc(s.Moves, func(m raft.Move) bool { return m.Target == dead.id() })
	}) {
		return false
	}
	at.propose(&raft.Command{Remove: &raft.Remove{Node: dead.id()}})
	return w.await("a dead node is still a member", func() bool { return at.machine.State().WasRemoved(dead.id()) })
}

// wipe starts a member with an empty disk and without a cluster to join, as the
// first node of a cluster is started. It must not remain a second cluster.
func (w *raftWorld) wipe() {
	p := w.dispensable()
	if p == nil {
		return
	}
	heir := w.destroy(p)
	heir.outside = true
	heir.begin(nil)
	w.pass(minorityBound(w.timeout()), nil)
	if heir.serves() && len(heir.written()) > 0 {
		w.fail("%s still takes writes as a second cluster at the address of %s", heir, p)
	}
	if !w.forget(p) {
		return
	}
	w.say(heir, "is told to join the cluster")
	heir.kill()
	heir.disk = raft.Disk{}
	heir.contact = w.some()
	heir.outside = false
	heir.start()
}

// replaceAtAddress lets a new node join at the address of a dead member, for which
// the others still have messages.
func (w *raftWorld) replaceAtAddress() {
	if p := w.dispensable(); p != nil {
		contact := w.members()[0]
		if contact == p {
			contact = w.members()[1]
		}
		w.destroy(p).begin(contact)
		w.forget(p)
	}
}

// readdress restarts one member, several or all at other addresses: new ones, or
// each other's. If no address stays, one node is told where the others are.
func (w *raftWorld) readdress() {
	all := w.members()
	w.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	moved := all[:1+w.random.IntN(len(all))]
	hosts := make([]string, len(moved))
	swap := w.random.IntN(2) == 0
	for i, p := range moved {
		p.kill()
		hosts[i] = moved[(i+1)%len(moved)].host
		if !swap || len(moved) == 1 {
			hosts[i] = fmt.Sprintf("10.%d.0.%d", 1+len(w.result.Settled), p.index+1)
		}
	}
	for i, p := range moved {
		p.moveTo(hosts[i])
		w.say(p, "starts at %s", p.host)
		p.start()
	}
	if w.majority(func(p *raftProcess) bool { return !slices.Contains(moved, p) }) {
		return
	}
	guide := w.some()
	for _, p := range all {
		w.say(guide, "meets %s", p)
		guide.step(guide.life, func() { guide.machine.Locate(guide.local(), p.id(), p.bus()) })
	}
}

// removeUnaware removes a member that is cut off, and that keeps running.
func (w *raftWorld) removeUnaware() {
	p := w.dispensable()
	if p == nil {
		return
	}
	w.say(p, "is cut off, and removed meanwhile")
	w.split(func(q *raftProcess) bool { return q == p }, true)
	p.outside = true
	if !w.forget(p) {
		return
	}
	w.split(func(*raftProcess) bool { return false }, false)
	if w.random.IntN(2) == 0 {
		p.kill()
		p.start()
	}
	w.checkCalm("a removed node comes back")
	if p.serves() || !p.machine.Refused() {
		w.fail("%s does not know that it was removed", p)
	}
}

// varyTimeouts gives all members but one another node timeout.
func (w *raftWorld) varyTimeouts() {
	kept := w.some()
	for _, p := range w.members() {
		if p != kept {
			p.settings.TimeoutMillis = w.settings.TimeoutMillis << w.random.IntN(8) / 16
			p.configure()
		}
	}
	w.checkCalm("the nodes have unequal timeouts")
	for _, p := range w.members() { // the bounds of later rounds allow shorter timeouts, but no longer ones
		p.settings.TimeoutMillis = min(p.settings.TimeoutMillis, w.settings.TimeoutMillis)
		p.configure()
	}
}

// checkCalm checks that all members keep serving for a while, under the same
// leader.
func (w *raftWorld) checkCalm(because string) {
	const calmTimeouts = 3
	w.say(nil, "%s", because)
	if !w.await("the nodes do not agree", func() bool { return w.disagreement() == "" }) {
		return
	}
	terms := len(w.terms)
	if w.pass(calmTimeouts*w.timeout(), func() bool {
		return len(w.terms) > terms || slices.ContainsFunc(w.members(), func(p *raftProcess) bool { return !p.serves() })
	}) {
		w.fail("the cluster is disturbed because %s", because)
	}
}

// restoreLog starts a member with a backup that lacks the latest decisions.
func (w *raftWorld) restoreLog() {
	p := w.dispensable()
	if p == nil {
		return
	}
	backup := p.disk
	backup.Entries = slices.Clone(backup.Entries)
	for range 1 + w.random.IntN(3) {
		w.some().propose(&raft.Command{Rename: &raft.Rename{Name: "later"}})
	}
	w.pass(w.timeout()/2, nil)
	w.say(p, "starts with an old log")
	p.kill()
	p.disk = backup
	p.start()
}

// fullestReplica returns the running replica of a primary that has the most
// writes. An operator must choose it: a forced replica takes over with whatever it
// has, as in Redis, and the others then copy it.
func (w *raftWorld) fullestReplica(s *raft.State, primary string) (best *raftProcess) {
	for _, i := range s.Replicas(primary) {
		if p := w.byID(s.Nodes[i].ID); p.machine != nil && (best == nil || p.data.offset > best.data.offset) {
			best = p
		}
	}
	return best
}

// loseMajority kills a majority of the voters, and recovers the cluster at the
// survivor with the newest log. Replicas then take over by force.
func (w *raftWorld) loseMajority() {
	runs := func(p *raftProcess) bool { return p.machine != nil }
	for w.majority(runs) {
		if p := w.some(); runs(p) {
			w.say(p, "is killed")
			p.kill()
		}
	}
	w.pass(minorityBound(w.timeout())+time.Second, nil)
	left := slices.DeleteFunc(w.members(), func(p *raftProcess) bool { return !runs(p) })
	if len(left) == 0 {
		return
	}
	best := left[0]
	for _, p := range left {
		if p.machine.Position().After(best.machine.Position()) {
			best = p
		}
	}
	w.say(best, "recovers the cluster")
	disk, err := best.machine.Recover(best.local())
	if err != nil {
		w.fail("%s cannot recover the cluster: %v", best, err)
		return
	}
	best.kill()
	best.disk = disk
	best.start()
	w.await("the survivors do not serve all that they have", func() bool {
		return !slices.ContainsFunc(left, func(p *raftProcess) bool {
			s := p.machine.State()
			me, _ := s.Node(p.id())
			if me.Of != "" && !runs(w.byID(me.Of)) && len(s.SlotsOf(me.Of)) > 0 {
				heir := w.fullestReplica(s, me.Of)
				heir.step(heir.life, func() { heir.machine.Force(heir.local()) })
				return true
			}
			return !p.serves()
		})
	})
	if len(w.voters) == 1 && w.violation == nil { // it would need nobody to serve again, so it stays stopped, as the warning demands
		lost := w.byID(w.voters[0])
		lost.outside = true
		w.forget(lost)
	}
}
