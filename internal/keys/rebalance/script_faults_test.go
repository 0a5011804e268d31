package rebalance

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// keysScriptFor returns the script that moves slot 3300, that of the tag {b}, from
// node 0 to node 1, and the owners afterwards.
func keysScriptFor(t *testing.T, before *slot.Topology) (string, *slot.Topology) {
	t.Helper()
	after := before.Clone()
	after.SetOwner(3300, 1)
	var script strings.Builder
	if err := Emitters["redis-cli"](&script, NewPlan(before, after), before); err != nil {
		t.Fatal(err)
	}
	return script.String(), after
}

// TestScriptMovesEveryDatabase moves a slot of Valkey that has keys in two
// databases.
func TestScriptMovesEveryDatabase(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 2))
	valkey := func(t testing.TB, args ...string) string {
		return peer.Valkey.Start(t, args...) // Valkey 9
	}
	c := startLiveWith(t, valkey, before, "--cluster-databases", "4")
	before.Nodes = c.nodes
	for _, db := range []string{"0", "3"} {
		c.conns[0].Text("SELECT", db)
		c.conns[0].Text("SET", "{b}", db)
	}
	script, after := keysScriptFor(t, before)
	if output, err := sh(t, script, "CLI="+cli).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	c.await(after)
	for _, db := range []string{"0", "3"} {
		c.conns[1].Text("SELECT", db)
		if got := c.conns[1].Text("GET", "{b}"); got != db {
			t.Errorf("database %s has %q", db, got)
		}
	}
}

// TestScriptFollowsAFailover replaces a node by its replica after a killed script
// has left a slot half moved. The same script must finish the move.
func TestScriptFollowsAFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	const keys = 20
	for node, name := range []string{"source", "destination"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			owners := slot.NewTopology(slot.DefaultCount, make([]slot.Node, 3))
			owners.SetRange(slot.Range{First: 0, Last: 8191}, 0)
			owners.SetRange(slot.Range{First: 8192, Last: 16383}, 1)
			c := startLive(t, owners, "--repl-diskless-sync-delay", "0")
			for i := range keys {
				c.conns[0].Text("SET", fmt.Sprintf("{b}%d", i), "1")
			}
			script, _ := keysScriptFor(t, slot.Even(slot.DefaultCount, c.nodes[:2]))
			replica := c.conns[2]
			replica.Text("CLUSTER", "REPLICATE", c.nodes[node].ID)
			replica.Await("master_link_status:up", "INFO", "replication")
			for _, conn := range c.conns[:2] {
				conn.Await("slave "+c.nodes[node].ID, "CLUSTER", "NODES")
			}
			c.conns[1].Text("CLUSTER", "SETSLOT", "3300", "IMPORTING", c.nodes[0].ID)
			c.conns[0].Text("CLUSTER", "SETSLOT", "3300", "MIGRATING", c.nodes[1].ID)
			c.conns[0].Text("MIGRATE", c.nodes[1].Host, strconv.Itoa(c.nodes[1].Port), "{b}1", "0", "60000")
			replica.Promote()
			for _, conn := range c.conns {
				conn.Await("slave "+c.nodes[2].ID, "CLUSTER", "NODES")
			}
			if output, err := sh(t, script, "CLI="+cli).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			owner := c.conns[1+node]
			for i := range keys {
				if got := owner.Text("GET", fmt.Sprintf("{b}%d", i)); got != "1" {
					t.Errorf("key %d has %q", i, got)
				}
			}
		})
	}
}
