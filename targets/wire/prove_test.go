package wire

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestConnectionProvesItsNode sends five requests, each on a connection of its own.
func TestConnectionProvesItsNode(t *testing.T) {
	for answer, right := range map[string]bool{
		string(resp.AppendBulk(nil, "meant")): true,
		"-NOPERM\r\n":                         true,
		string(resp.AppendBulk(nil, "other")): false,
	} {
		tgt := simTarget(1, true)
		tgt.topology.Nodes[0].ID = "meant"
		tgt.roster = nodeidentity.Of(tgt.topology)
		s := newSimOf(t, tgt, Options{})
		got := map[string]int{}
		s.takes = func(_ *conn, n int) int { return min(n, 10) }
		s.serve = func(_ *conn, command []string) (string, int64) {
			got[command[0]]++
			if command[0] == "CLUSTER" {
				return answer, s.now + milli
			}
			return "+OK\r\n", s.now + milli
		}
		load := closedLoad(1, 1, 5)
		load.Churn.Every = 1
		s.begin(load)
		s.run()
		switch {
		case right && (got["CLUSTER"] != 1 || len(s.dialed) < 5 || s.statuses()[request.OK] != 5):
			t.Errorf("%q: the node got %v on %d connections, want one CLUSTER MYID and five requests", answer, got, len(s.dialed))
		case !right && (got["GET"] > 0 || s.ended[0].Err != targets.ClassWrongNode):
			t.Errorf("the wrong node got %v, and a request ended with %q", got, s.ended[0].Err)
		}
	}
}

// TestNodeAtANewAddress lets the host name of a cluster's node get another address.
func TestNodeAtANewAddress(t *testing.T) {
	const addr = "node.test:7000"
	members := nodeidentity.New([]nodeidentity.Member{{Node: slot.Node{Host: "node.test", Port: 7000, ID: "meant"}}})
	for name, c := range map[string]struct {
		roster *nodeidentity.Roster
		want   string
	}{
		"with an id":  {members, "127.0.0.3:7000"},
		"without one": {nil, "127.0.0.2:7000"},
	} {
		var queries atomic.Int32
		b := newAddressBook(target{roster: c.roster})
		b.lookup = func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, byte(1 + queries.Add(1))})}, nil
		}
		e := b.get(b.index(addr))
		b.wait.Wait()
		if c.roster != nil && e.checkID(&resp.Reply{Text: []byte("meant")}) != nil {
			t.Fatal("the node is refused at its first address")
		}
		b.resolveAgain(0)
		b.close()
		if got, _ := e.pick(0); got.String() != c.want {
			t.Errorf("%s: the node is at %s, want %s", name, got, c.want)
		}
		if c.roster != nil && (e.checkID(&resp.Reply{Text: []byte("meant")}) != nil || e.checkID(&resp.Reply{Text: []byte("other")}) == nil) {
			t.Errorf("%s: want only the node's own id to be accepted at the new address", name)
		}
	}
}
