package wire

import (
	"context"
	"errors"
	"net/netip"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestNodesHaveOneNumberUnderAllNames uses a cluster that lists a node by IP
// address, but redirects to it by host name. Both names must yield the same
// index. If Reach maps an address to another, the mapped address is used only
// for connecting.
func TestNodesHaveOneNumberUnderAllNames(t *testing.T) {
	topology := slot.Even(slot.DefaultCount, []slot.Node{
		{Host: "10.0.0.1", Port: 7000, Hostname: "redis-0.example"},
		{Host: "10.0.0.2", Port: 7000, Hostname: "redis-1.example"},
	})
	reach := func(addr string) string {
		if addr == "10.0.0.2:7000" {
			return "127.0.0.1:17001"
		}
		return addr
	}
	tgt, err := checkTarget(targets.Access{Cluster: true, Reach: reach}, topology, Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := newAddressBook(tgt)
	defer b.close()
	b.lookup = func(context.Context, string, string) ([]netip.Addr, error) { return nil, errors.New("no such host") }
	c := newCore(0, tgt, Options{}.withDefaults(), b)
	for addr, want := range map[string]int32{
		"redis-1.example:7000": 1, "10.0.0.2:7000": 1, "redis-0.example:7000": 0, ":7000": 0, "redis-1.example:7001": 2,
	} {
		if got := c.nodeIndex([]byte(addr), 0); got != want {
			t.Errorf("%s is node %d, want %d", addr, got, want)
		}
	}
	if at, ok := b.get(1).pick(0); !ok || at.String() != "127.0.0.1:17001" {
		t.Errorf("node 1 is reached at %s, want 127.0.0.1:17001", at)
	}
	if got := b.addrs()[1]; got != "10.0.0.2:7000" {
		t.Errorf("node 1 has the address %s, want 10.0.0.2:7000", got)
	}
}
