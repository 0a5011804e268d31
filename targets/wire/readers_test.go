package wire

import (
	"fmt"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// mixed is a keySource that makes every fifth request a write.
type mixed struct{ keySource }

func (m *mixed) Next(r *request.Request) bool {
	ok := m.keySource.Next(r)
	r.Write = r.Seq%5 == 0
	return ok
}

// newReadSim returns a simulation of a cluster with two primaries. Node 0 has
// the replicas 2 and 3, and node 1 has the replica 4. They behave like Redis.
// The slots in moved belong to node 1.
func newReadSim(t *testing.T, from targets.ReadFrom, moved map[slot.Slot]bool) *sim {
	t.Helper()
	tgt := simTarget(2, true)
	err := tgt.addReplicas(&targets.Reads{From: from, Replicas: []targets.Replica{
		{Addr: "10.0.0.1:7002", Of: 0}, {Addr: "10.0.0.1:7003", Of: 0}, {Addr: "10.0.0.1:7004", Of: 1},
	}})
	if err != nil {
		t.Fatal(err)
	}
	s := newSimOf(t, tgt, Options{})
	owners := append([]int16(nil), s.core.owners...)
	primary := []int16{0, 1, 0, 0, 1}
	readOnly := map[string]bool{}
	s.serve = func(k *conn, command []string) (string, int64) {
		link := fmt.Sprint(k.id, "/", k.generation)
		if command[0] == "READONLY" {
			readOnly[link] = true
			return "+OK\r\n", s.now
		}
		at := slot.Of([]byte(command[1]))
		owner := owners[at]
		if moved[at] {
			owner = 1
		}
		if here := int16(k.node.index); here == owner || primary[here] == owner && readOnly[link] {
			return "$1\r\nv\r\n", s.now + 1000
		}
		return fmt.Sprintf("-MOVED %d 10.0.0.1:%d\r\n", at, 7000+int(owner)), s.now + 1000
	}
	return s
}

func readLoad(open bool, n uint64) request.Load {
	load := request.Load{Connections: 1, Pipeline: 4, Streams: []request.Stream{{Source: &mixed{keySource{prefix: "k", n: n}}}}}
	if open {
		load.Streams[0].Schedule = &every{1000, milli}
	}
	return load
}

func TestReadsGoToReplicasInTurn(t *testing.T) {
	for _, open := range []bool{false, true} {
		for _, from := range []targets.ReadFrom{targets.ReadReplica, targets.ReadAny} {
			s := newReadSim(t, from, nil)
			s.begin(readLoad(open, 600))
			s.run()
			var reads, writes [5]int
			for _, r := range s.ended {
				if r.Status != request.OK || r.Moved > 0 {
					t.Fatalf("%s: outcome %+v, want OK without a redirect", from, r.Outcome)
				}
				if r.Write {
					writes[r.Node]++
				} else {
					reads[r.Node]++
				}
			}
			even := reads[2]-reads[3] <= 1 && reads[3]-reads[2] <= 1
			primaries := reads[0] > 0 && reads[1] > 0
			if !even || reads[4] == 0 || primaries != (from == targets.ReadAny) || writes[0]+writes[1] != 120 {
				t.Errorf("open loop %v, %s: wrong distribution over the nodes: reads %v, writes %v", open, from, reads, writes)
			}
		}
	}
}

// TestReadsWithoutOneReplica stops a replica. Its requests must go to the
// owner, while the other replica continues to take its turns.
func TestReadsWithoutOneReplica(t *testing.T) {
	for _, open := range []bool{false, true} {
		s := newReadSim(t, targets.ReadReplica, nil)
		away := true
		s.accept = func(k *conn) (string, int64) {
			if away && k.node.index == 2 {
				return targets.ClassRefused, 1000
			}
			return "", 1000
		}
		s.at(300*milli, func() { away = false })
		s.begin(readLoad(open, 1000))
		s.run()
		back := 0
		for _, r := range s.ended {
			if r.Status != request.OK {
				t.Fatalf("open loop %v: outcome %+v, want OK", open, r.Outcome)
			}
			if r.Node == 2 {
				back++
			}
		}
		if open && back < 100 {
			t.Errorf("the recovered replica answered %d reads, want at least 100", back)
		}
	}
}

// TestReplicasRedirect reads a slot that has moved away from a replica's
// primary. The replica must redirect these reads.
func TestReplicasRedirect(t *testing.T) {
	moved := map[slot.Slot]bool{}
	for s := range slot.Slot(slot.DefaultCount) {
		moved[s] = true
	}
	s := newReadSim(t, targets.ReadReplica, moved)
	prefix := "k"
	for s.core.owners[slot.Of([]byte(prefix+"0"))] != 0 {
		prefix += "k"
	}
	s.begin(oneKey(prefix, 20, true))
	s.run()
	for i, r := range s.ended {
		if i == 0 && (r.Moved != 1 || r.Node != 1) || i > 0 && (r.Moved != 0 || r.Node != 4) || r.Status != request.OK {
			t.Errorf("request %d: outcome %+v; want the first redirected to node 1 and the rest served by node 4", i, r.Outcome)
		}
	}
	if len(s.ended) != 20 {
		t.Errorf("%d requests ended, want 20", len(s.ended))
	}
}
