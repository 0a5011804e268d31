package admin

import (
	"testing"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

func TestShareKeys(t *testing.T) {
	at := func(addr string) targets.Access { return targets.Access{Addrs: []string{addr}} }
	server := peer.Start(t)
	for name, c := range map[string]struct {
		other         string
		same, unknown bool
	}{
		"a proxy":             {other: testkit.Proxy(t, server, tcpproxy.Options{}).Addr(), same: true},
		"another server":      {other: peer.Start(t)},
		"nil for everything":  {other: answersNil(t, nil), unknown: true},
		"a server that hides": {other: peer.Start(t, "--rename-command", "GET", ""), unknown: true},
	} {
		same, err := ShareKeys(t.Context(), at(server), at(c.other), RunsPrefix).Get()
		if (err != nil) != c.unknown || (err == nil && same != c.same) {
			t.Errorf("%s: got %v and %v", name, same, err)
		}
	}
	if left := peer.Dial(t, server).Value("DBSIZE").Text; left != "0" {
		t.Errorf("%s markers are left", left)
	}
}
