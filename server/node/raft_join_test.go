package node

import (
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestRaftJoinEndsWithoutAdmission asks a lone node to join the last node of a cluster,
// which can decide nothing.
func TestRaftJoinEndsWithoutAdmission(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, last := startThree(t, nil)
	for _, m := range []*member{last, a, b} {
		m.stop()
	}
	last.start(t)
	awaitReply(t, last.client, "CLUSTER INFO", "cluster_known_nodes:3\r\n")
	lone := startMember(t, nil, nil)
	awaitReply(t, lone.client, "CLUSTER INFO", "cluster_state:ok")

	if got := lone.meet(last); !strings.Contains(got, "has not admitted this node") {
		t.Errorf("CLUSTER MEET = %q, want a refusal", got)
	}
	awaitReply(t, lone.client, "SET key value", "+OK")
}

// TestRaftLateAdmission lets a cluster regain its quorum after a node has given up joining.
func TestRaftLateAdmission(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, withKeptPorts(t, func(c *server.Config) { c.Cluster.TimeoutMillis = 10_000 })) // a keeps the request for four times as long
	lone := startMember(t, nil, nil)
	awaitReply(t, lone.client, "CLUSTER INFO", "cluster_state:ok")
	b.stop()
	c.stop()
	if got := lone.meet(a); !strings.Contains(got, "has not admitted this node") {
		t.Fatalf("CLUSTER MEET = %q, want a refusal", got)
	}
	b.start(t)
	awaitReply(t, lone.client, "CLUSTER INFO", "cluster_known_nodes:4\r\n")
}
