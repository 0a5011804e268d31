package sim

import (
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// some returns a random member of the cluster.
func (w *raftWorld) some() *raftProcess {
	all := w.members()
	return all[w.random.IntN(len(all))]
}

// lose removes nodes from a settled cluster for a while: it kills them,
// suspends them or cuts them off. If the remaining nodes have a majority, they
// must serve all slots whose data they have. A minority must stop
// serving.
func (w *raftWorld) lose() {
	gone := map[*raftProcess]bool{}
	for range 1 + w.random.IntN(max(1, len(w.members())/2)) {
		gone[w.some()] = true
	}
	left := func(p *raftProcess) bool { return !gone[p] }
	wanted := w.replaceable(left)
	apart := w.random.IntN(2) == 0
	leader := w.leader()
	for _, p := range w.members() {
		switch {
		case !gone[p]:
		case apart:
			w.say(p, "is cut off")
		case w.random.IntN(3) == 0:
			w.say(p, "stops")
			p.sleep(time.Hour)
		default:
			w.say(p, "is killed")
			p.kill()
		}
	}
	began := w.now
	if apart {
		w.split(func(p *raftProcess) bool { return gone[p] }, true)
	}
	if w.majority(left) {
		if !left(leader) {
			w.leaderless = &leaderless{began, left}
		}
		w.checkServed(left, wanted)
	}
	w.pass(began+minorityBound(w.timeout())-w.now, nil)
	if !w.majority(left) {
		w.checkStopped(left)
	}
	if apart && !w.majority(func(p *raftProcess) bool { return gone[p] }) {
		w.checkStopped(func(p *raftProcess) bool { return gone[p] })
	}
	w.pass(w.upTo(2*w.timeout()), nil)
}

// replaceable returns the slots that the remaining processes can serve: their
// own slots, and the slots that they replicate.
func (w *raftWorld) replaceable(left func(p *raftProcess) bool) (wanted []slot.Slot) {
	s := w.members()[0].machine.State()
	able := map[int16]bool{}
	for i, n := range s.Nodes {
		able[int16(i)] = left(w.byID(n.ID))
		for _, r := range s.Replicas(n.ID) {
			p := w.byID(s.Nodes[r].ID)
			p.catchUp()
			able[int16(i)] = able[int16(i)] || left(p) && p.data.whole
		}
	}
	for at, owner := range s.Owners {
		if able[owner] {
			wanted = append(wanted, slot.Slot(at))
		}
	}
	return wanted
}

// checkServed checks that the remaining processes serve the wanted slots within
// takeoverBound.
func (w *raftWorld) checkServed(left func(p *raftProcess) bool, wanted []slot.Slot) {
	missing := func() (count int) {
		var served [slots]bool
		for _, p := range w.members() {
			if !left(p) || !p.serves() {
				continue
			}
			for _, at := range p.written() {
				served[at] = true
			}
		}
		for _, at := range wanted {
			if !served[at] {
				count++
			}
		}
		return count
	}
	if !w.pass(takeoverBound(w.timeout()), func() bool { return missing() == 0 }) && missing() > 0 {
		w.fail("%v after the fault, %d of %d slots are not served, although a majority is left", takeoverBound(w.timeout()), missing(), len(wanted))
	}
}

// checkStopped checks that no process of a minority serves clients.
func (w *raftWorld) checkStopped(minority func(p *raftProcess) bool) {
	for _, p := range w.members() {
		if minority(p) && p.serves() {
			w.fail("%s still serves clients after %v with only a minority of the voters reachable", p, minorityBound(w.timeout()))
		}
	}
}

// storm causes one random fault after another.
func (w *raftWorld) storm() {
	w.lossy, w.twice, w.fullDisks = w.random.IntN(100), w.random.IntN(30), w.random.IntN(30)
	for range 3 + w.random.IntN(10) {
		w.disturb()
		if w.random.IntN(3) == 0 {
			w.order()
		}
		w.pass(w.upTo(w.timeout()), nil)
	}
}

// disturb causes a random fault, or ends one.
func (w *raftWorld) disturb() {
	p, q := w.some(), w.some()
	if p.machine == nil {
		w.say(p, "starts again")
		p.start()
		return
	}
	switch w.random.IntN(9) {
	case 0:
		w.say(p, "is killed")
		p.kill()
	case 1:
		p.killAfter = 1 + w.random.IntN(3)
	case 2, 3:
		length := w.upTo(2 * w.timeout())
		w.say(p, "stops for %v", length)
		p.sleep(length)
	case 4:
		apart := map[*raftProcess]bool{}
		for _, m := range w.members() {
			apart[m] = w.random.IntN(2) == 0
		}
		w.say(nil, "a partition divides the cluster")
		w.split(func(p *raftProcess) bool { return apart[p] }, w.random.IntN(3) > 0)
	case 5:
		w.say(p, "does not reach %s any more", q)
		w.blocked[p.index][q.index] = p != q
	case 6:
		w.say(p, "copies nothing any more")
		p.catchUp()
		p.data.stalled = true
	default:
		w.say(nil, "all partitions end")
		w.split(func(*raftProcess) bool { return false }, false)
	}
}

// operate sends admin commands to the nodes and causes a few faults.
func (w *raftWorld) operate() {
	for range 2 + w.random.IntN(6) {
		w.order()
		if w.random.IntN(4) == 0 {
			w.disturb()
		}
		w.pass(w.upTo(w.timeout()/2), nil)
	}
}

// mostNodes is the node count at which a run stops adding nodes.
const mostNodes = 9

// order sends a random admin command to a random node.
func (w *raftWorld) order() {
	p, q := w.some(), w.some()
	if p.machine == nil || p.machine.State() == nil {
		return
	}
	switch w.random.IntN(8) {
	case 0, 1, 2:
		first := w.random.IntN(int(slots))
		last := min(int(slots)-1, first+w.random.IntN(int(slots)/2))
		p.propose(&raft.Command{Allocate: &raft.Allocate{Wanted: []raft.Allocation{{Node: q.id(), Slots: slot.Range{First: slot.Slot(first), Last: slot.Slot(last)}}}}})
	case 3, 4:
		p.propose(&raft.Command{HandOver: &raft.HandOver{To: q.id()}})
	case 5:
		p.propose(&raft.Command{Replicate: &raft.Replicate{Node: q.id(), Of: p.id()}})
	case 6:
		if len(w.members()) > 1 {
			p.propose(&raft.Command{Remove: &raft.Remove{Node: q.id()}})
		}
	default:
		if len(w.processes) < mostNodes {
			fresh := w.add()
			w.say(fresh, "is to join the cluster of %s", p)
			fresh.begin(p)
		}
	}
}
