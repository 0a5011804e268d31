package wire

import (
	"testing"

	"slotbench/internal/load/request"
	"slotbench/targets"
)

// TestAppointedPrimaryIsFollowed stops the only server. A little later,
// Sentinels choose another one. The outcome of requests that were written to
// the first server is unknown. All other requests must go to the second one.
// The test covers the closed and the open loop.
func TestAppointedPrimaryIsFollowed(t *testing.T) {
	const dies, appointed = 20_000_000, 300_000_000
	for name, load := range map[string]request.Load{
		"open loop":   openLoad(1, 2, 400, 1_000_000),
		"closed loop": closedLoad(2, 1, 400),
	} {
		s := newSim(t, 1, false, Options{})
		s.core.primary = func() string {
			if s.now < appointed {
				return "10.0.0.1:7000"
			}
			return "10.0.0.2:7000"
		}
		dead := func(k *conn) bool { return k.node.index == 0 && s.now >= dies }
		s.accept = func(k *conn) (string, int64) {
			if dead(k) {
				return targets.ClassRefused, 0
			}
			return "", 0
		}
		served := map[int32]int{}
		s.serve = func(k *conn, _ []string) (string, int64) {
			if dead(k) {
				s.lose(k, targets.ClassReset, s.now)
				return "", 0
			}
			served[k.node.index]++
			return "+OK\r\n", s.now + 1_000_000
		}
		s.begin(load)
		s.run()
		got := s.statuses()
		if served[0] == 0 || served[1] == 0 || got[request.Failed] != 0 || got[request.Unknown] > 2 || got[request.OK] != len(s.ended)-got[request.Unknown] {
			t.Errorf("%s: requests per node %v, statuses %v; want both nodes used, at most 2 unknown and the rest OK", name, served, got)
		}
		for _, r := range s.ended {
			if r.Status == request.OK && r.Written > appointed && r.Node != 1 {
				t.Errorf("%s: a request written at %d was answered by node %d, want the new primary", name, r.Written, r.Node)
			}
		}
	}
}

// TestPhaseBeginsAtTheNewPrimary replaces the primary between two phases, as before a clean-up.
// The old one still answers.
func TestPhaseBeginsAtTheNewPrimary(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	for want, addr := range []string{"10.0.0.1:7000", "10.0.0.2:7000"} {
		s.core.primary = func() string { return addr }
		s.serve = func(k *conn, _ []string) (string, int64) {
			if int(k.node.index) != want {
				t.Errorf("a request went to node %d, want %d", k.node.index, want)
			}
			return "+OK\r\n", s.now + 1_000_000
		}
		s.begin(closedLoad(2, 1, 10))
		s.run()
	}
}
