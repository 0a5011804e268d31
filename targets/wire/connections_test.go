package wire

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestWrittenRequestOfALostConnectionIsUnknown(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	sent := make(map[string]int)
	s.serve = func(k *conn, command []string) (string, int64) {
		sent[command[1]]++
		if command[1] == "s0:2" && sent["s0:2"] == 1 {
			s.lose(k, targets.ClassClosed, s.now)
			return "", 0
		}
		return "+OK\r\n", s.now
	}
	s.begin(closedLoad(1, 4, 12))
	s.run()
	// s0:0 and s0:1 were answered just before the connection was lost.
	if got := s.statuses(); got[request.OK] != 10 || got[request.Unknown] != 2 {
		t.Fatalf("statuses %v, want 10 OK and 2 unknown", got)
	}
	for _, r := range s.ended {
		if unknown := r.Status == request.Unknown; unknown != (r.Err == targets.ClassClosed) || sent[string(r.Key())] != 1 {
			t.Errorf("%s: status %v, error %q, sent %d times; want one send, and ClassClosed exactly for unknown outcomes", r.Key(), r.Status, r.Err, sent[string(r.Key())])
		}
	}
	if len(s.dialed) != 2 {
		t.Errorf("dialed %v, want 2 connections", s.dialed)
	}
}

func TestUnwrittenRequestsAreQueuedAgainInOrder(t *testing.T) {
	for name, load := range map[string]request.Load{
		"open loop":   openLoad(1, 4, 8, 0),
		"closed loop": closedLoad(1, 4, 8),
	} {
		s := newSim(t, 1, false, Options{})
		var order []string
		lost := false
		s.takes = func(k *conn, n int) int {
			if lost {
				return n
			}
			lost = true
			s.lose(k, targets.ClassReset, s.now+10)
			return n / 2 // accept two requests of four, and nothing more
		}
		s.serve = func(_ *conn, command []string) (string, int64) {
			order = append(order, strings.TrimLeft(command[1], "ks0:")+command[1][len(command[1])-1:])
			if len(order) <= 2 {
				return "", 0
			}
			return "+OK\r\n", s.now
		}
		s.begin(load)
		s.run()
		if got := s.statuses(); got[request.OK] != 6 || got[request.Unknown] != 2 {
			t.Errorf("%s: statuses %v, want 6 OK and 2 unknown", name, got)
		}
		if len(order) != 8 {
			t.Fatalf("%s: server received %v, want 8 requests", name, order)
		}
		for i, r := range s.ended {
			if i > 0 && r.Seq != uint64(i+1) {
				t.Errorf("%s: request %d ended out of order, at index %d", name, r.Seq, i)
			}
		}
	}
}

func TestRequestTimesOut(t *testing.T) {
	s := newSim(t, 1, false, Options{Timeout: 100e6})
	s.serve = func(_ *conn, command []string) (string, int64) {
		if command[1] == "k1" {
			return "", 0
		}
		return "+OK\r\n", s.now
	}
	s.begin(openLoad(1, 1, 3, milli))
	s.run()
	if got := s.statuses(); got[request.OK] != 2 || got[request.TimedOut] != 1 {
		t.Fatalf("statuses %v, want 2 OK and 1 timeout", got)
	}
	slow := s.ended[1]
	if slow.Err != targets.ClassTimeout || slow.ServiceNanos() < 100*milli || slow.ServiceNanos() > 110*milli {
		t.Errorf("timed out after %d µs: %+v", slow.ServiceNanos()/micro, slow.Outcome)
	}
	if third := s.ended[2]; third.Written < slow.Done || len(s.dialed) != 2 {
		t.Errorf("third request written at %d, dialed %v; want it after the timeout, on a second connection", third.Written, s.dialed)
	}
}

// TestTargetGone checks that a phase without a time limit ends when its target
// stops answering. A server that accepts connections, but neither reads nor
// replies, also counts as gone.
func TestTargetGone(t *testing.T) {
	for name, rig := range map[string]func(s *sim){
		"refuses": func(s *sim) {
			s.accept = func(*conn) (string, int64) { return targets.ClassRefused, 0 }
		},
		"accepts and closes": func(s *sim) {
			s.accept = func(k *conn) (string, int64) {
				s.at(s.now+micro, func() {
					if k.state == connOpen {
						s.core.lost(k, targets.ClassClosed, "", s.now)
					}
				})
				return "", 0
			}
			s.serve = func(*conn, []string) (string, int64) { return "", 0 }
		},
		"never answers": func(s *sim) {
			s.serve = func(*conn, []string) (string, int64) { return "", 0 }
		},
		"never reads": func(s *sim) {
			s.takes = func(*conn, int) int { return 0 }
		},
		"rejects the password": func(s *sim) {
			s.core.greeting = target{connection: endpoint.Connection{Password: "wrong"}}.greeter(0)
			s.serve = func(*conn, []string) (string, int64) { return "-WRONGPASS no\r\n", s.now }
		},
		"never completes the handshake": func(s *sim) {
			s.accept = func(*conn) (string, int64) { return "", 1 << 60 }
		},
	} {
		for _, nodes := range []int{1, 3} {
			for mode, load := range map[string]request.Load{
				"closed": closedLoad(4, 2, 1_000_000),
				"open":   openLoad(4, 2, 1_000_000, milli),
			} {
				s := newSim(t, nodes, nodes > 1, Options{Timeout: 200e6, ConnectTimeout: 200e6, GoneAfter: 2e9})
				rig(s)
				s.begin(load)
				s.at(20*sec, func() { s.core.abort("too late", s.now) })
				for s.core.stage != stageEnded && s.core.gone == "" {
					s.step()
				}
				if s.core.gone == "" || s.now < 2*sec || s.now > 3500*milli {
					t.Errorf("%s, %s loop, %d nodes: gone = %q at %d ms, want a reason between 2000 and 3500 ms", name, mode, nodes, s.core.gone, s.now/milli)
					continue
				}
				s.core.abort(s.core.gone, s.now)
				if s.core.pending != 0 {
					t.Errorf("%s, %s loop, %d nodes: %d requests are not recorded", name, mode, nodes, s.core.pending)
				}
				if got := s.statuses(); got[request.OK] != 0 {
					t.Errorf("%s, %s loop, %d nodes: statuses %v, want no OK", name, mode, nodes, got)
				}
			}
		}
	}
}

// serveOwn makes each node reply to requests for its own slots, and reply MOVED
// to others. latency is the time until the reply, in nanoseconds.
func (s *sim) serveOwn(latency int64, owner func(slot.Slot) int) {
	s.serve = func(k *conn, command []string) (string, int64) {
		at := slot.Of([]byte(command[1]))
		if o := owner(at); o != int(k.node.index) {
			return fmt.Sprintf("-MOVED %d %s\r\n", at, s.core.book.get(int32(o)).addr), s.now + latency
		}
		return "+OK\r\n", s.now + latency
	}
}

// TestSlotsOfADeadNodeAreFound stops a node, and gives its slots to another
// node half a second later. Only the remaining nodes report the new owner.
func TestSlotsOfADeadNodeAreFound(t *testing.T) {
	for _, mode := range []string{"closed", "open"} {
		s := newSim(t, 3, true, Options{})
		s.accept = func(k *conn) (string, int64) {
			if k.node.index == 1 {
				return targets.ClassRefused, 0
			}
			return "", 0
		}
		s.serveOwn(milli, func(at slot.Slot) int {
			if even := int(at) * 3 / int(slot.DefaultCount); even != 1 || s.now < sec/2 {
				return even
			}
			return 2
		})
		load := closedLoad(4, 2, 1<<40)
		if mode == "open" {
			load = openLoad(4, 2, 1<<40, milli)
		}
		load.Nanos = 3 * sec
		s.begin(load)
		s.run()
		late := 0
		for _, r := range s.ended {
			if r.Status != request.OK || r.Node == 1 {
				t.Fatalf("%s: %s: got %v %s from node %d, want OK from a live node", mode, r.Key(), r.Status, r.Err, r.Node)
			}
			if r.Due < sec/2 && r.Done > sec/2 {
				late++
			}
		}
		if late == 0 || len(s.ended) < 1000 {
			t.Errorf("%s: %d requests ended, %d waited for the new owner; want at least 1000 and 1", mode, len(s.ended), late)
		}
		if s.core.nodes[1].queue.len != 0 {
			t.Errorf("%s: %d requests are still queued for the dead node", mode, s.core.nodes[1].queue.len)
		}
	}
}

func TestRequestsForADeadNodeFailWhileOthersGoOn(t *testing.T) {
	s := newSim(t, 3, true, Options{})
	s.accept = func(k *conn) (string, int64) {
		if k.node.index == 1 {
			return targets.ClassRefused, 0
		}
		return "", 0
	}
	s.serveOwn(milli, func(at slot.Slot) int { return int(at) * 3 / int(slot.DefaultCount) })
	load := closedLoad(4, 1, 1<<40)
	load.Nanos = 10 * sec
	s.begin(load)
	s.run()
	failed := 0
	for _, r := range s.ended {
		if r.Status == request.CutOff && r.Moved > 0 { // the phase ended while another node had the request
			continue
		}
		if dead := s.core.owners[r.Slot] == 1; dead != (r.Status == request.Failed) {
			t.Fatalf("%s: owner %d, status %v; want a failure if and only if node 1 owns the key", r.Key(), s.core.owners[r.Slot], r.Status)
		} else if dead {
			failed++
			if r.Err != targets.ClassRefused || r.Written != 0 && r.Moved == 0 { // some requests had been sent to another node before
				t.Fatalf("outcome is %+v, want a refused connection and no write", r.Outcome)
			}
		}
	}
	if failed < 100 || len(s.ended) < 3*failed/2 || s.core.gone != "" {
		t.Errorf("%d of %d requests failed, gone = %q; want at least 100 failures, at most two thirds, and a live target", failed, len(s.ended), s.core.gone)
	}
	if len(s.dialed) > 400 {
		t.Errorf("%d connection attempts in 10 s, want at most 400", len(s.dialed))
	}
}

func TestANodeThatComesBackIsUsedAgain(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.accept = func(*conn) (string, int64) {
		if s.now < 500*milli {
			return targets.ClassRefused, 0
		}
		return "", 0
	}
	s.begin(closedLoad(10, 2, 200))
	s.run()
	if got := s.statuses(); got[request.OK] != 200 {
		t.Errorf("statuses %v, want 200 OK", got)
	}
	if s.now > 700*milli || len(s.dialed) > 40 {
		t.Errorf("ended at %d ms after %d connection attempts, want at most 700 ms and 40", s.now/milli, len(s.dialed))
	}
}

func TestBackoff(t *testing.T) {
	var h health
	var waits []int64
	for range 12 {
		h.failed(targets.ClassRefused, "", sec)
		waits = append(waits, (h.retryAt-sec)/milli)
	}
	want := []int64{0, 1, 2, 4, 8, 16, 32, 50, 50, 50, 50, 50}
	for i := range want {
		if waits[i] != want[i] {
			t.Fatalf("waits %v, want %v", waits, want)
		}
	}
	if h.downFor(3*sec) != 2*sec {
		t.Errorf("downFor = %d ns, want 2 s", h.downFor(3*sec))
	}
}

func TestGreeting(t *testing.T) {
	for _, v := range []struct {
		username, password string
		protocol           int
		want               string
	}{
		{"", "", 0, "GET s0:0"},
		{"", "pw", 0, "AUTH pw"},
		{"me", "pw", 2, "AUTH me pw"},
		{"me", "", 2, "AUTH me "},
		{"me", "", 3, "HELLO 3 AUTH me "},
		{"", "", 3, "HELLO 3"},
		{"", "pw", 3, "HELLO 3 AUTH default pw"},
		{"me", "pw", 3, "HELLO 3 AUTH me pw"},
	} {
		s := newSim(t, 1, false, Options{})
		s.core.greeting = target{connection: endpoint.Connection{Username: v.username, Password: v.password}}.greeter(v.protocol)
		var got []string
		s.takes = func(_ *conn, n int) int { return min(n, 10) }
		s.serve = func(_ *conn, command []string) (string, int64) {
			got = append(got, strings.Join(command, " "))
			if command[0] == "HELLO" {
				return ">1\r\n+noise\r\n%1\r\n+proto\r\n:3\r\n", s.now + milli
			}
			return "+OK\r\n", s.now + milli
		}
		s.begin(closedLoad(1, 1, 1))
		s.run()
		if got[0] != v.want || got[len(got)-1] != "GET s0:0" || s.statuses()[request.OK] != 1 {
			t.Errorf("%+v: server received %q, want the greeting and then a successful GET", v, got)
		}
		if r := s.ended[0]; r.ServiceNanos() > 5*milli {
			t.Errorf("%+v: the service time wrongly includes the greeting: %+v", v, r.Outcome)
		}
	}
}

// The server refuses the first login only.
func TestARefusedLoginFailsRequestsOnlyIfTheLoadAsksForThat(t *testing.T) {
	for failsAtLogin, want := range map[bool]request.Status{false: request.OK, true: request.Failed} {
		s := newSim(t, 1, false, Options{})
		s.core.greeting = target{connection: endpoint.Connection{Password: "pw"}}.greeter(0)
		hasRefused := false
		s.serve = func(*conn, []string) (string, int64) {
			if hasRefused {
				return "+OK\r\n", s.now + milli
			}
			hasRefused = true
			return "-WRONGPASS invalid username-password pair\r\n", s.now + milli
		}
		load := closedLoad(1, 1, 1)
		load.FailsAtLogin = failsAtLogin
		s.begin(load)
		s.run()
		if r := s.ended[0]; r.Status != want || r.Unreached() != failsAtLogin {
			t.Errorf("FailsAtLogin %t: got %+v, want the status %s", failsAtLogin, r.Outcome, want)
		}
	}
}

func TestGarbageEndsTheConnection(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	bad := true
	s.serve = func(*conn, []string) (string, int64) {
		if bad {
			bad = false
			return "HTTP/1.1 400\r\n\r\n", s.now
		}
		return "+OK\r\n", s.now
	}
	s.begin(closedLoad(1, 2, 4))
	s.run()
	if got := s.statuses(); got[request.Unknown] != 2 || got[request.OK] != 2 || s.ended[0].Err != targets.ClassProtocol {
		t.Errorf("statuses %v, first error %q; want 2 unknown, 2 OK and a protocol error", got, s.ended[0].Err)
	}
}

func TestUnexpectedAnswer(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	first := true
	s.serve = func(*conn, []string) (string, int64) {
		if first {
			first = false
			return "+OK\r\n+OK\r\n", s.now
		}
		return "+OK\r\n", s.now
	}
	s.begin(closedLoad(1, 1, 3))
	s.run()
	// The additional reply must not count for the next request.
	if got := s.statuses(); got[request.OK] != 3 || len(s.dialed) != 2 {
		t.Errorf("statuses %v, dialed %v; want 3 OK and 2 connections", got, s.dialed)
	}
}

func TestErrorsAreClassedByTheirFirstWord(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	answers := []string{"-WRONGTYPE Operation\r\n", "-OOM command not allowed\r\n", "-CLUSTERDOWN\r\n", "-\r\n",
		"!9\r\nBUSY wait\r\n", "-MOVED 1 1.1.1.1:1\r\n"}
	want := []string{"WRONGTYPE", "OOM", "CLUSTERDOWN", targets.ClassOther, "BUSY", "MOVED"}
	next := 0
	s.serve = func(*conn, []string) (string, int64) { next++; return answers[next-1], s.now }
	s.begin(closedLoad(1, 1, uint64(len(want))))
	s.run()
	for i, r := range s.ended {
		if r.Status != request.Failed || r.Err != want[i] || r.Node != 0 {
			t.Errorf("reply %q: got status %v, class %q; want a failure with the reply's class", answers[i], r.Status, r.Err)
		}
	}
	if quotes := s.core.book.quotes.All(); quotes["OOM"] != "OOM command not allowed" || len(quotes) != 5 {
		t.Errorf("quotes = %q, want 5, including the OOM text", quotes)
	}
	var w errorClasses
	for i := range 2 * maxClasses {
		w.of([]byte{'A' + byte(i/26%26), 'A' + byte(i%26), byte('0' + i/676)})
	}
	if len(w.seen) != maxClasses || w.of([]byte("NEW word")) != targets.ClassOther {
		t.Errorf("%d error classes kept, want maxClasses and ClassOther for any new one", len(w.seen))
	}
}

// TestTheLastRequestOfADeadNodeFails uses a dead node that the other nodes
// still name as the owner, as Dragonfly's nodes do. A phase without a time
// limit must end nevertheless.
func TestTheLastRequestOfADeadNodeFails(t *testing.T) {
	for _, latency := range []int64{milli, 70 * milli} { // shorter and longer than the time between attempts to connect
		for mode, load := range map[string]request.Load{"closed": closedLoad(4, 2, 400), "open": openLoad(4, 2, 400, milli)} {
			s := newSim(t, 3, true, Options{})
			s.accept = func(k *conn) (string, int64) {
				if k.node.index == 1 {
					return targets.ClassRefused, 0
				}
				return "", 0
			}
			s.serveOwn(latency, func(at slot.Slot) int { return int(at) * 3 / int(slot.DefaultCount) })
			load.DrainNanos = 600 * sec
			s.begin(load)
			s.run()
			for _, r := range s.ended {
				if dead := s.core.owners[r.Slot] == 1; dead != (r.Status == request.Failed) {
					t.Fatalf("%s, %d ms: %s: status %v; want a failure if and only if node 1 owns the key", mode, latency/milli, r.Key(), r.Status)
				}
			}
			if len(s.ended) != 400 || s.now > 30*sec {
				t.Errorf("%s, %d ms: %d requests ended after %d s, want 400 within 30 s", mode, latency/milli, len(s.ended), s.now/sec)
			}
		}
	}
}
