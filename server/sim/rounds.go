package sim

import (
	"slices"
	"time"

	"slotbench/server/internal/gossip"
)

// play carries out the run: it forms a cluster, and then causes rounds of
// faults.
func (w *world) play() {
	s := w.draw(w.options.Nodes)
	w.add(s)
	if w.random.IntN(8) == 0 {
		if !w.create(s) {
			return
		}
	} else {
		w.restore(s)
	}
	if !w.settle() {
		return
	}
	for range 2 + w.random.IntN(3) {
		switch w.random.IntN(6) {
		case 0, 1, 2:
			w.lose()
		case 3, 4:
			w.storm(time.Second + w.upTo(6*w.timeout()))
		default:
			w.operate()
		}
		if !w.settle() {
			return
		}
	}
	for range 1 + w.random.IntN(2) {
		w.mistreat()
		if !w.settle() {
			return
		}
	}
	w.restoreShard()
	w.settle()
}

// settle ends all faults, and waits until all nodes agree. It reports whether
// they do.
func (w *world) settle() bool {
	if w.violation != nil {
		return false
	}
	w.heal()
	for _, p := range w.processes {
		if w.random.IntN(4) == 0 {
			p.backup = p.disk
		}
	}
	began := w.now
	agreed := 0
	if !w.pass(SettleBound(w.timeout()), 250*time.Millisecond, func() bool {
		if _, _, text := w.disagreement(); text != "" {
			agreed = 0
			return false
		}
		agreed++
		return agreed == 4
	}) {
		if i, who, text := w.disagreement(); w.violation == nil && text != "" {
			w.fail(i, who, "%v after the last fault %s", w.now-began, text)
		}
		return w.violation == nil
	}
	w.result.Settled = append(w.result.Settled, w.now-began)
	w.say(nil, "all nodes agree")
	clear(w.claims)
	w.ordered = false
	for _, p := range w.processes {
		if p.writes.accepting {
			w.register(p.claim)
		}
	}
	return w.pass(3*copyMost, clockTick, func() bool {
		return !slices.ContainsFunc(w.processes, func(p *process) bool { return p.writes.of != nil && !p.writes.linked() })
	}) || w.violation == nil
}

// heal ends all faults.
func (w *world) heal() {
	w.say(nil, "all faults end")
	w.catchUp()
	w.slow, w.repeats, w.slowDisks, w.copies = 0, 0, 0, nil
	w.unblock()
	for _, p := range w.processes {
		p.killAt = notKilled
		p.writes.stalled = false
		switch {
		case p.machine == nil:
			p.start()
		case p.asleep:
			p.sleep(0)
		}
	}
}

// lose removes some nodes of a settled cluster for good. If a majority of the
// primaries is left, the remaining nodes must then serve all slots whose data
// they have.
func (w *world) lose() {
	w.catchUp()
	before := make([]claim, len(w.processes))
	fresh := make([][]*process, len(w.processes)) // by index of the primary: replicas that can replace it
	size := 0
	for i, p := range w.processes {
		before[i] = p.claim
		if p.writes.accepting {
			size++
		}
		if of := p.writes.of; of != nil && p.writes.linked() {
			fresh[of.index] = append(fresh[of.index], p)
		}
	}
	gone := w.drawGone(size)
	apart := w.random.IntN(3) == 0
	w.takeAway(gone, apart)

	var rest, others []*process
	left := 0
	for i, p := range w.processes {
		if gone[i] {
			others = append(others, p)
			continue
		}
		rest = append(rest, p)
		if before[i].slots != nil {
			left++
		}
	}
	began, bound := w.now, TakeoverBound(w.timeout())
	if wanted := w.replaceable(before, gone, fresh); 2*left > size && wanted != (gossip.Slots{}) {
		if !w.pass(bound, 50*time.Millisecond, func() bool {
			all := served(rest)
			return missing(&wanted, &all) == 0
		}) {
			// A replica may have moved to another primary before the nodes
			// noticed that its own primary was lost.
			for i := range fresh {
				fresh[i] = slices.DeleteFunc(fresh[i], func(p *process) bool { return p.writes.of != nil && p.writes.of.index != i })
			}
			wanted, all := w.replaceable(before, gone, fresh), served(rest)
			if unserved := missing(&wanted, &all); unserved > 0 {
				w.fail(ServedAgain, rest, "%v after the fault %d slots are not served, although %d of %d primaries are left and the others have replicas",
					bound, unserved, left, size)
			}
			return
		}
		w.result.Takeovers = append(w.result.Takeovers, w.now-began)
	}
	w.pass(began+MinorityBound(w.timeout())-w.now, w.timeout(), nil)
	if 2*left <= size {
		w.checkStopped(rest)
	}
	if apart && 2*(size-left) <= size {
		w.checkStopped(others)
	}
}

// checkStopped checks that the nodes of a minority accept no writes.
func (w *world) checkStopped(minority []*process) {
	for _, p := range minority {
		if p.machine != nil && !p.asleep && p.writes.accepting {
			w.fail(MinorityStops, []*process{p}, "%s still accepts writes after %v with only a minority of the primaries reachable", p, MinorityBound(w.timeout()))
		}
	}
}

// replaceable returns the slots that the remaining nodes can serve: the slots
// of remaining primaries, and of primaries with a remaining replica. With full
// coverage, a cluster serves either all slots or none.
func (w *world) replaceable(before []claim, gone []bool, fresh [][]*process) (slots gossip.Slots) {
	replaced := make([]bool, len(before))
	for i := range before {
		replaced[i] = !gone[i]
		for _, p := range fresh[i] {
			replaced[i] = replaced[i] || !gone[p.index]
		}
	}
	for i, old := range before {
		if !replaced[i] || old.slots == nil {
			continue
		}
		served := *old.slots
		for j, newer := range before { // a newer primary may own some of these slots, even if the older primary has not noticed it
			if !replaced[j] && newer.slots != nil && newer.epoch > old.epoch {
				subtract(&served, newer.slots)
			}
		}
		addSlots(&slots, &served)
	}
	if w.settings.FullCoverage && slots != everySlot {
		return gossip.Slots{}
	}
	return slots
}
