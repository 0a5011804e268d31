package wire

import (
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// cutOff returns a cluster whose node 0 is partitioned from the others and
// refuses all requests. Once s.now reaches from, the other nodes report
// successor as the owner of its slots.
func cutOff(s *sim, successor int32, from int64) *cluster {
	c := simulateCluster(s)
	owners := c.owners
	c.owners = func(at slot.Slot) int32 {
		if owner := owners(at); owner != 0 || s.now < from {
			return owner
		}
		return successor
	}
	s.serve = func(k *conn, command []string) (string, int64) {
		if k.node.index == 0 {
			return "-CLUSTERDOWN The cluster is down\r\n", s.now
		}
		return c.serve(k, command)
	}
	return c
}

// TestSuccessorOfANodeThatIsCutOff checks that requests reach the successor of
// a node that replies CLUSTERDOWN, at most recheckNanos after the other
// nodes report it.
func TestSuccessorOfANodeThatIsCutOff(t *testing.T) {
	key := "" // in a slot of node 0
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		if slot.Of([]byte(name+"0")) < 5000 {
			key = name
			break
		}
	}
	const promoted = 300 * milli
	s := newSim(t, 3, true, Options{})
	cutOff(s, 2, promoted)
	s.begin(oneKey(key, 100, true)) // a request every 10 ms
	s.run()
	for _, r := range s.ended {
		switch {
		case r.Due < promoted-milli && (r.Status != request.Failed || r.Err != "CLUSTERDOWN"):
			t.Errorf("request due at %d ms, before the promotion: got %+v, want CLUSTERDOWN", r.Due/milli, r.Outcome)
		case r.Due > promoted+recheckNanos+10*milli && (r.Status != request.OK || r.Node != 2):
			t.Errorf("request due at %d ms, long after the promotion: got %+v, want OK from node 2", r.Due/milli, r.Outcome)
		}
	}
	asked := 0
	for _, line := range s.wrote {
		if !strings.HasPrefix(line, "0") {
			asked++
		}
	}
	if asked == 0 {
		t.Fatal("no other node was asked")
	}
}

// TestWholeClusterDown uses a cluster in which every node refuses requests. The
// requests must all fail, and only a few may be retried on other nodes.
func TestWholeClusterDown(t *testing.T) {
	s := newSim(t, 3, true, Options{})
	asked := 0
	s.serve = func(*conn, []string) (string, int64) {
		asked++
		return "-CLUSTERDOWN The cluster is down\r\n", s.now
	}
	s.begin(oneKey("a", 100, true))
	s.run()
	if got := s.statuses(); got[request.Failed] != 100 || asked > 125 {
		t.Errorf("statuses %v, %d commands sent; want 100 failures and at most 125 commands", got, asked)
	}
}
