package peer

import (
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// TestClusterAgreesOnReturn reads every view once, without waiting.
func TestClusterAgreesOnReturn(t *testing.T) {
	testkit.Long(t)
	start := func() string {
		return Start(t, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")
	}
	c := DialCluster(t, start(), start(), start())
	c.Form(EvenSlots(2)...)
	c.Replicate(2, 1)
	for i, node := range c {
		nodes := node.Text("CLUSTER", "NODES")
		for _, want := range []string{" 1 connected 0-8191\n", " 2 connected 8192-16383\n", "slave " + c[1].Text("CLUSTER", "MYID")} {
			if !strings.Contains(nodes, want) || strings.Count(nodes, "\n") != 3 {
				t.Errorf("node %d lacks %q, or does not list 3 nodes:\n%s", i, want, nodes)
			}
		}
	}
}
