package gossip

import "testing"

// runWithFewTicks advances the clock, and calls each machine's Tick only when
// NextTickMillis demands it. It returns the number of these calls.
func (w *world) runWithFewTicks(millis int64, each func()) (ticks int) {
	due := make([]int64, len(w.nodes))
	for end := w.now + millis; w.now < end; w.now += 10 {
		for i, s := range w.nodes {
			switch at := w.now + s.NextTickMillis(); {
			case s.dead:
			case w.now >= due[i]:
				s.Tick(s.local())
				s.act()
				ticks++
				due[i] = w.now + s.NextTickMillis()
			case at < due[i]:
				due[i] = at
			}
		}
		each()
	}
	return ticks
}

// TestFewTicks runs a cluster twice: with ten ticks a second, and with only the
// necessary ticks. With few ticks, the nodes must send about as many pings.
// They must not delay a ping much beyond half a node timeout, and must detect a
// dead node in time.
func TestFewTicks(t *testing.T) {
	const nodes, timeout, minutes = 10, 15_000, 3
	w := newWorld(t, nodes)
	for i, s := range w.nodes {
		settings := DefaultSettings()
		settings.TimeoutMillis = timeout
		s.Configure(s.local(), settings)
		if i > 0 {
			s.meet(w.nodes[0])
		}
	}
	w.until("all nodes know each other", w.acquainted)
	for i, s := range w.nodes {
		s.take(i*1638, i*1638+1637)
	}
	w.nodes[0].take(16380, 16383)
	w.until("all nodes agree and serve", w.agree)
	w.run(timeout)

	sent := func() (pings int64) {
		for _, s := range w.nodes {
			pings += s.Stats().Sent[Ping]
		}
		return pings
	}
	before := sent()
	w.run(minutes * 60_000)
	often := sent() - before
	before = sent()
	ticks := w.runWithFewTicks(minutes*60_000, func() {
		for _, s := range w.nodes {
			for _, n := range s.nodes {
				if n != s.self && w.now-n.ponged > timeout/2+1000 {
					t.Fatalf("a node was not pinged for %d ms", w.now-n.ponged)
				}
			}
		}
	})
	seldom := sent() - before
	if ratio := float64(seldom) / float64(often); ratio < 0.9 || ratio > 1.1 {
		t.Errorf("%d pings with few ticks, %d with ten ticks a second; want them within a tenth of each other", seldom, often)
	}
	if most := nodes * minutes * 60 * 11 / 10; ticks > most {
		t.Errorf("%d ticks, want at most %d (about one per node per second)", ticks, most)
	}

	victim := w.nodes[3]
	victim.kill()
	died := w.now
	found := int64(0)
	w.runWithFewTicks(3*timeout, func() {
		if n := w.nodes[0].byID[victim.id()]; found == 0 && n.is(Failed) {
			found = w.now - died
		}
	})
	if found < timeout/2 || found > 2*timeout {
		t.Errorf("a dead node was marked as failed after %d ms, with a timeout of %d", found, timeout)
	}
}

// TestDeadNode checks a cluster that is down because a primary without replicas
// is dead. The other nodes must still need few ticks, and must connect to the
// dead node as soon as it returns.
func TestDeadNode(t *testing.T) {
	w := cluster(t, 4, 0)
	for _, s := range w.nodes {
		settings := s.settings
		settings.TimeoutMillis = 15_000
		s.Configure(s.local(), settings)
	}
	dead, others := w.nodes[2], w.nodes[:2]
	dead.kill()
	w.runWithFewTicks(40_000, func() {})
	for _, s := range others {
		if n := s.byID[dead.id()]; !n.is(Failed) || s.Map().Serves() {
			t.Fatal("the dead primary is not marked as failed, or the cluster still serves clients")
		}
		s.dials = 0
	}
	const seconds = 20
	ticks := w.runWithFewTicks(seconds*1000, func() {})
	if most := 3 * seconds * 12 / 10; ticks > most {
		t.Errorf("%d ticks of three nodes in %d seconds, want %d at most", ticks, seconds, most)
	}
	for _, s := range others {
		if s.dials < seconds/2 || s.dials > seconds+1 {
			t.Errorf("the dead node was dialled %d times in %d seconds, want once a second", s.dials, seconds)
		}
	}
	dead.restart()
	back, linked := w.now, int64(0)
	w.runWithFewTicks(2000, func() {
		if linked == 0 && others[0].byID[dead.id()].reachable() && others[1].byID[dead.id()].reachable() {
			linked = w.now - back
		}
	})
	if linked == 0 || linked > 250 {
		t.Errorf("the node was linked again %d ms after its return, want 250 at most", linked)
	}
}
