package wire

import (
	"container/heap"
	"testing"

	"slotbench/internal/load/clients"
	"slotbench/targets"
)

// tryConnect simulates a tentative phase.
func (s *sim) tryConnect(conns int) {
	c := s.core
	c.begin(phase{conns: conns, pipeline: 1, tentative: true}, s.now)
	for c.connectTurn(s.now); c.isConnecting(); c.connectTurn(s.now) {
		s.network()
		s.now += milli
		for len(s.events) > 0 && s.events[0].at <= s.now {
			heap.Pop(&s.events).(event).do()
		}
	}
	c.end(s.now)
}

func TestRefusals(t *testing.T) {
	const (
		trip  = 20 * milli
		limit = 100
		full  = "ERR max number of clients reached"
		pong  = "+PONG\r\n"
	)
	for name, c := range map[string]struct {
		reply        string // on the connections beyond the limit
		closes       bool
		stall, delay int64 // at the limit: of the server, and of that one connection
		refusal      string
		within       int64
	}{
		"maxclients":          {reply: "-" + full + "\r\n", refusal: full, within: trip},
		"a proxy that closes": {closes: true, refusal: targets.ClassClosed, within: trip},
		"a proxy that queues": {refusal: clients.Unanswered, within: 500 * milli},
		"PING is forbidden":   {reply: "-NOPERM no\r\n"},
		"a stall":             {reply: pong, stall: 1500 * milli},
		"a lost packet":       {reply: pong, delay: 1500 * milli},
	} {
		s := newSim(t, 1, false, Options{})
		var reachedAt, stalledUntil int64
		s.serve = func(k *conn, _ []string) (string, int64) {
			if k.client == limit {
				reachedAt = s.now
				stalledUntil = s.now + c.stall
			}
			at := max(s.now, stalledUntil) + trip
			switch {
			case k.client < limit:
				return pong, at
			case c.closes:
				s.lose(k, targets.ClassClosed, at)
			case k.client == limit:
				at += c.delay
			}
			return c.reply, at
		}
		s.tryConnect(800)
		switch took := s.now - reachedAt; {
		case s.core.refusal != c.refusal:
			t.Errorf("%s: refusal %q, want %q", name, s.core.refusal, c.refusal)
		case c.refusal == "" && s.core.openConns != 800:
			t.Errorf("%s: %d connections are open, want 800", name, s.core.openConns)
		case c.refusal != "" && (took > c.within || len(s.dialed) > 3*limit):
			t.Errorf("%s: ended after %d ms and %d dials", name, took/milli, len(s.dialed))
		}
	}
}

// TestUnreachableAddressIsNoRefusal imitates localhost, if the server does not listen on ::1.
func TestUnreachableAddressIsNoRefusal(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.accept = func(k *conn) (string, int64) {
		if k.address%2 == 0 {
			return targets.ClassRefused, 0
		}
		return "", 0
	}
	s.begin(closedLoad(1, 1, 1))
	s.run()
	if s.tryConnect(50); s.core.openConns != 50 {
		t.Errorf("%d connections are open, want 50; refusal %q", s.core.openConns, s.core.refusal)
	}
}
