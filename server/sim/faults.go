package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

// drawGone chooses the nodes that a fault removes, by index: usually a minority
// of the primaries, and sometimes an arbitrary set of nodes. size is the number
// of primaries.
func (w *world) drawGone(size int) []bool {
	gone := make([]bool, len(w.processes))
	if w.random.IntN(4) == 0 {
		for i := range gone {
			gone[i] = w.random.IntN(3) == 0
		}
		return gone
	}
	for left := 1 + w.random.IntN(max(1, (size-1)/2)); left > 0; left-- {
		gone[w.some(func(p *process) bool { return p.writes.accepting && !gone[p.index] }).index] = true
	}
	return gone
}

// some returns a random process for which wanted returns true, or a random
// process if there is no such process.
func (w *world) some(wanted func(p *process) bool) *process {
	first := w.random.IntN(len(w.processes))
	for i := range w.processes {
		if p := w.processes[(first+i)%len(w.processes)]; wanted(p) {
			return p
		}
	}
	return w.processes[first]
}

// takeAway removes nodes. If apart is true, the nodes keep running, but are cut
// off from the others.
func (w *world) takeAway(gone []bool, apart bool) {
	if apart {
		w.split(gone)
		return
	}
	for i, p := range w.processes {
		if !gone[i] {
			continue
		}
		switch w.random.IntN(4) {
		case 0:
			w.say(p, "loses its power")
			p.kill(true)
		case 1:
			w.say(p, "stops")
			p.sleep(time.Hour)
		default:
			w.say(p, "is killed")
			p.kill(false)
		}
	}
}

// split divides the network into two parts: the nodes for which apart[i] is
// true, and the rest.
func (w *world) split(apart []bool) {
	w.catchUp()
	var names []string
	for i, p := range w.processes {
		if apart[i] {
			names = append(names, p.String())
		}
		for j, q := range w.processes {
			w.block(p, q, apart[i] != apart[j])
		}
	}
	w.say(nil, "a partition separates %s from the others", strings.Join(names, ", "))
}

// storm causes one random fault after another.
func (w *world) storm(length time.Duration) {
	w.slow, w.repeats, w.slowDisks = w.random.IntN(50), w.random.IntN(20), w.random.IntN(100)
	for end := w.now + length; w.now < end && w.violation == nil; {
		w.disturb()
		w.pass(20*time.Millisecond+w.upTo(w.timeout()/2), time.Hour, nil)
	}
}

// disturb causes a random fault, or ends one.
func (w *world) disturb() {
	p := w.processes[w.random.IntN(len(w.processes))]
	q := w.processes[w.random.IntN(len(w.processes))]
	if p.machine == nil {
		w.say(p, "starts again")
		p.start()
		return
	}
	w.catchUp()
	switch w.random.IntN(12) {
	case 0:
		w.say(p, "is killed")
		p.kill(false)
	case 1:
		w.say(p, "loses its power")
		p.kill(true)
	case 2:
		p.killAt = notKilled + 1 + killPoint(w.random.IntN(int(killPoints-1)))
	case 3:
		length := w.upTo(2 * w.timeout())
		w.say(p, "stops for %v", length)
		p.sleep(length)
	case 4:
		step := w.random.Int64N(2*w.settings.TimeoutMillis) - w.settings.TimeoutMillis
		w.say(p, "has its clock set by %d ms", step)
		p.clock.aheadMillis += step
	case 5, 6:
		apart := make([]bool, len(w.processes))
		for i := range apart {
			apart[i] = w.random.IntN(2) == 0
		}
		w.split(apart)
	case 7:
		w.say(nil, "%s does not reach %s any more", p, q)
		w.block(p, q, true)
	case 8:
		w.say(p, "reaches nobody, but hears the others")
		for _, other := range w.processes {
			w.block(p, other, true)
		}
	case 9:
		w.say(nil, "all partitions end")
		w.unblock()
	default:
		w.say(p, "loses its connections")
		for _, link := range slices.Sorted(maps.Keys(p.ports)) {
			w.tear(p.ports[link].conn)
		}
	}
}

// operate sends admin commands to the nodes, and causes a few faults. Some of
// the commands create an epoch without an election.
func (w *world) operate() {
	isPrimary := func(p *process) bool { return p.writes.of == nil }
	for range 1 + w.random.IntN(4) {
		replica := w.some(func(p *process) bool { return !isPrimary(p) })
		switch order := w.random.IntN(6); order {
		case 0, 1, 2:
			mode := gossip.FailoverMode(order)
			w.ordered = w.ordered || mode == gossip.Takeover
			w.takeOver(replica, mode)
			if w.random.IntN(2) == 0 { // two replicas of the same primary take over at the same time
				w.takeOver(w.some(func(p *process) bool { return p != replica && !isPrimary(p) && p.writes.of == replica.writes.of }), mode)
			}
		case 3:
			if !isPrimary(replica) {
				w.ordered = true
				w.restoreBackup(replica)
			}
		default:
			w.ordered = true
			from := w.some(isPrimary)
			w.moveSlots(from, w.some(func(p *process) bool { return p != from && isPrimary(p) }))
		}
		if w.random.IntN(3) == 0 {
			w.disturb()
		}
		w.pass(w.upTo(w.timeout()), time.Hour, nil)
	}
}

// restoreBackup starts a replica with an old nodes.conf, in which it may be a
// primary. Epochs and votes are missing from the file, so the node must get the
// current state from the others.
func (w *world) restoreBackup(p *process) {
	if p.machine != nil {
		p.kill(false)
	}
	p.announcedEpoch, p.votes = 0, nil
	if p.backup != nil {
		p.disk = p.backup
	}
	w.say(p, "starts with an old nodes.conf")
	p.start()
}

// restoreShard lets some replicas of a primary lag, and then kills the primary. It
// comes back before or after the failover, with the data of an old folder. Gossip
// compares no data, as in Redis, so the shard may lose writes; but the nodes must
// agree on one primary again.
func (w *world) restoreShard() {
	w.catchUp()
	p := w.some(func(p *process) bool { return p.writes.accepting })
	backup := p.writes.offset
	for _, q := range w.processes {
		if q.writes.of == p && w.random.IntN(3) > 0 {
			w.say(q, "copies nothing any more")
			q.writes.stalled = true
		}
	}
	w.pass(w.upTo(w.timeout()), time.Hour, nil)
	w.say(p, "is killed")
	p.kill(false)
	w.pass(w.upTo(2*w.timeout()), time.Hour, nil)
	w.say(p, "starts with an old folder")
	w.result.Lost += p.writes.offset - backup
	p.writes.offset = backup
	p.start()
}

func (w *world) takeOver(p *process, mode gossip.FailoverMode) {
	how := [...]string{gossip.Gently: "gently", gossip.Force: "by force", gossip.Takeover: "without a vote"}[mode]
	w.order(p, "is told to take over: "+how, func(l gossip.Local) error { return p.machine.Failover(l, mode) })
}

// moveSlots moves slots as redis-cli does, and only if all nodes agree. The new
// owner creates an epoch without a vote, so it must know all other nodes.
// Sometimes the move stops in the middle: then only the new owner has the new
// assignment.
func (w *world) moveSlots(from, to *process) {
	if from == to || from.claim.slots == nil || !w.agree() {
		return
	}
	change := func(p *process, what string, change func(*topology.Map) (*topology.Map, error)) bool {
		return w.order(p, what, func(l gossip.Local) error { return p.machine.ChangeSlots(l, change) })
	}
	owned, left := from.claim.slots, 1+w.random.IntN(2)
	for s := slot.Slot(0); left > 0 && s < slot.Slot(slot.DefaultCount); s++ {
		if !owned.Has(s) {
			continue
		}
		left--
		assign := func(m *topology.Map) (*topology.Map, error) { return m.Assign(s, to.identity.ID, false) }
		if !change(to, fmt.Sprintf("imports slot %d of %s", s, from), func(m *topology.Map) (*topology.Map, error) { return m.Import(s, from.identity.ID) }) ||
			!change(from, fmt.Sprintf("lets slot %d migrate to %s", s, to), func(m *topology.Map) (*topology.Map, error) { return m.Migrate(s, to.identity.ID) }) ||
			!change(to, fmt.Sprintf("takes slot %d", s), assign) || w.random.IntN(4) == 0 {
			return
		}
		change(from, fmt.Sprintf("gives slot %d away", s), assign)
	}
}
