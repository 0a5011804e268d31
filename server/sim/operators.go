package sim

import (
	"fmt"
	"slices"
	"time"

	"slotbench/server/internal/gossip"
)

// mistreat does to a settled cluster one of the things that operators do, and then
// repairs it as they do.
func (w *world) mistreat() {
	all := []func(){w.wipe, w.readdress, w.removeUnaware, w.varyTimeouts}
	all[w.random.IntN(len(all))]()
}

// wipe starts a node with an empty disk at its old address. If it was a primary,
// its replica must take over.
func (w *world) wipe() {
	w.catchUp()
	hasReplica := func(p *process) bool {
		return slices.ContainsFunc(w.processes, func(q *process) bool { return q.writes.of == p && q.writes.linked() })
	}
	size := 0
	for _, p := range w.processes {
		if p.writes.accepting {
			size++
		}
	}
	dispensable := func(p *process) bool { return p.writes.of != nil || size > 2 && p.writes.accepting && hasReplica(p) }
	p := w.some(dispensable)
	if !dispensable(p) {
		return
	}
	old := w.empty(p)
	if !w.pass(TakeoverBound(w.timeout()), 50*time.Millisecond, func() bool { return served(w.processes) == everySlot }) {
		w.fail(ServedAgain, []*process{p}, "%v after %s came back empty, no replica has replaced it", TakeoverBound(w.timeout()), p)
		return
	}
	w.pass(w.timeout()+time.Second, time.Hour, nil) // the other replicas find the new primary
	w.checkOutside(p)
	w.forget(old)
	w.readmit(p)
}

// empty restarts a process with an empty disk, and returns its former id.
func (w *world) empty(p *process) (old string) {
	w.say(p, "starts with an empty disk")
	p.kill(false)
	old = p.identity.ID
	delete(w.ids, old)
	p.identity.ID = w.newID()
	w.ids[p.identity.ID] = p
	w.nodeIDs[p.index] = p.identity.ID
	p.disk, p.backup = nil, nil
	p.announcedEpoch, p.votes = 0, nil
	p.writes.offset = 0
	p.start()
	return old
}

// checkOutside checks that a node that is no member accepts no writes.
func (w *world) checkOutside(p *process) {
	if p.writes.accepting {
		w.fail(OneWriter, []*process{p}, "%s accepts writes, although it is not a member", p)
	}
}

// forget tells all nodes to forget one.
func (w *world) forget(id string) {
	for _, p := range w.processes {
		w.order(p, "forgets "+id, func(l gossip.Local) error { return p.machine.Forget(l, id) })
	}
}

// readmit introduces an empty node to the cluster.
func (w *world) readmit(p *process) {
	w.meet(p, w.some(func(q *process) bool { return q != p }))
}

// readdress restarts one node, several or all at other addresses: new ones, or each
// other's. After more than one, a node is told where the others are.
func (w *world) readdress() {
	all := slices.Clone(w.processes)
	w.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	moved := all[:1+w.random.IntN(len(all))]
	hosts := make([]string, len(moved))
	swap := w.random.IntN(2) == 0 && len(moved) > 1
	for i, p := range moved {
		p.kill(false)
		delete(w.addresses, address{p.host, p.identity.Port})
		delete(w.addresses, address{p.host, p.identity.BusPort})
		hosts[i] = fmt.Sprintf("10.%d.0.%d", 1+len(w.result.Settled), p.index+1)
		if swap {
			hosts[i] = moved[(i+1)%len(moved)].host
		}
	}
	for i, p := range moved {
		p.host = hosts[i]
		w.listen(p)
		w.say(p, "starts at %s", p.host)
		p.start()
	}
	if len(moved) > 1 {
		for _, p := range all[1:] {
			w.meet(all[0], p)
		}
	}
}

// removeUnaware makes the others forget a replica, which keeps running.
func (w *world) removeUnaware() {
	p := w.some(func(p *process) bool { return p.writes.of != nil })
	if p.writes.of == nil {
		return
	}
	w.forget(p.identity.ID)
	w.checkCalm(p.String()+" was removed and keeps running", p)
	w.checkOutside(p)
	w.empty(p)
	w.readmit(p)
}

// varyTimeouts gives the nodes longer node timeouts of different lengths for a
// while.
func (w *world) varyTimeouts() {
	configure := func(p *process, s gossip.Settings) {
		w.order(p, fmt.Sprintf("gets a node timeout of %d ms", s.TimeoutMillis), func(l gossip.Local) error {
			p.machine.Configure(l, s)
			return nil
		})
	}
	for _, p := range w.processes {
		s := w.settings
		s.TimeoutMillis <<= w.random.IntN(5)
		configure(p, s)
	}
	w.checkCalm("the nodes have unequal timeouts", nil)
	for _, p := range w.processes {
		configure(p, w.settings)
	}
}

// checkCalm checks that all slots stay served for a while, by the same nodes.
// outsider, which may be nil, does not count.
func (w *world) checkCalm(because string, outsider *process) {
	const calmTimeouts = 3
	members := slices.DeleteFunc(slices.Clone(w.processes), func(p *process) bool { return p == outsider })
	promotions := w.result.Promotions
	if w.pass(calmTimeouts*w.timeout(), 250*time.Millisecond, func() bool {
		return served(members) != everySlot || w.result.Promotions > promotions
	}) {
		w.fail(ViewsConverge, nil, "the cluster is disturbed because %s", because)
	}
}
