package main

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestRefusedMigrationKeepsLeftovers has leftovers in two of the slots that are to move.
func TestRefusedMigrationKeepsLeftovers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		addr := server.Start(t, "--cluster-enabled", "yes")
		c := peer.DialCluster(t, addr, server.Start(t, "--cluster-enabled", "yes"))
		c.Form("0-8000", "8001-16383")
		for key, s := range map[string]string{"b": "3300", "f": "3168"} {
			c[1].Text("CLUSTER", "SETSLOT", s, "IMPORTING", c[0].Text("CLUSTER", "MYID"))
			c[1].Text("ASKING")
			c[1].Text("SET", key, "leftover")
			c[1].Text("CLUSTER", "SETSLOT", s, "STABLE")
		}
		p := start(t, append(slices.Clone(common), "--target", "redis://"+addr, "--event", "at=100ms migrate slots=3000-3300 to=1")...)
		if code := p.wait(); code == exitOK || !strings.Contains(p.stdout.String(), "leftovers of another migration") {
			t.Errorf("exit %d, want a refusal: %s", code, p.stderr.String())
		}
		if held := c[1].Text("INFO", "keyspace"); !strings.Contains(held, "keys=2,") {
			t.Errorf("the destination holds %q, want its two leftovers", held)
		}
		if owners := c[0].Text("CLUSTER", "NODES"); !strings.Contains(owners, " 0-8000\n") {
			t.Errorf("slots have moved: %s", owners)
		}
	})
}
