package node

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestFailoverAmongRealServers runs a cluster of two real servers and one
// slotbench node. A slotbench replica replaces a real primary, and then a real
// replica replaces the slotbench primary. Each election needs votes from both
// kinds of server. No key may be lost.
func TestFailoverAmongRealServers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	real := func() string {
		return startReal(t, "--cluster-enabled", "yes", "--cluster-node-timeout", fmt.Sprint(peer.DetectionMillis))
	}
	ours := startGossiping(t, 2, func(c *server.Config) { c.Cluster.TimeoutMillis = peer.DetectionMillis })
	witness := real()
	primaries := []string{real(), ours[0], witness}
	createCluster(t, primaries)
	m := clusterCLI{t, peer.Redis7.CLI(t), witness}

	for i, replica := range []string{ours[1], real()} {
		primary := dial(t, primaries[i])
		id := idOf(t, primaries[i])
		m.run(fmt.Sprintf("add-node %s %s --cluster-slave --cluster-master-id %s", replica, witness, id), "New node added correctly")
		c := dial(t, replica)
		awaitReply(t, c, "INFO replication", "master_link_status:up")
		name := ""
		for n := 0; name == ""; n++ {
			if primary.do(fmt.Sprintf("SET key%d value", n)) == "+OK\r\n" {
				name = fmt.Sprintf("key%d", n)
			}
		}
		if got := primary.do("WAIT 1 30000"); got != ":1\r\n" {
			t.Fatalf("WAIT = %q, want 1", got)
		}
		primary.send(raw("SHUTDOWN", "NOSAVE"))
		awaitReply(t, c, "ROLE", "master")
		awaitReply(t, c, "CLUSTER INFO", "cluster_state:ok")
		c.expect("GET "+name, bulk("value"))
		awaitReply(t, dial(t, witness), "CLUSTER INFO", "cluster_state:ok")
	}
}
