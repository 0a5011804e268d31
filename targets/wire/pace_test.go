package wire

import (
	"testing"

	"slotbench/internal/load/request"
)

// TestHandshakesDoNotPileUp needs longer for all connections than the connect timeout.
func TestHandshakesDoNotPileUp(t *testing.T) {
	churning := closedLoad(100, 1, 100)
	churning.Churn.Every = 1
	for name, c := range map[string]struct {
		load  request.Load
		paced bool
	}{
		"closed loop": {closedLoad(500, 1, 500), true},
		"open loop":   {openLoad(500, 1, 100, 100*milli), true},
		"churn":       {churning, false},
	} {
		s := newSim(t, 1, false, Options{})
		var freeAt, longest int64
		s.accept = func(*conn) (string, int64) {
			freeAt = max(freeAt, s.now) + 10*milli
			longest = max(longest, freeAt-s.now)
			return "", freeAt - s.now + 100*milli
		}
		c.load.DrainNanos = 60_000 * milli
		s.begin(c.load)
		s.run()
		if (longest <= 250*milli) != c.paced || len(s.dialed) != c.load.Connections || s.statuses()[request.OK] != len(s.ended) {
			t.Errorf("%s: a queue of %d ms, %d dials, statuses %v", name, longest/milli, len(s.dialed), s.statuses())
		}
	}
}

func TestWorkersShareThePace(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	other := newCore(1, simTarget(1, false), Options{}.withDefaults(), s.core.book)
	other.begin(phase{conns: 20, pipeline: 1}, s.now)
	other.connectTurn(s.now)
	s.at(10*milli, func() { other.end(s.now) })
	s.begin(closedLoad(1, 1, 1))
	s.run()
	if r := s.ended[0]; r.Status != request.OK || r.Written < 10*milli || r.Written > 11*milli {
		t.Errorf("%v, written at %d; want it as soon as the other worker has made room", r.Status, r.Written)
	}
}
