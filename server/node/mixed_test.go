package node

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestMixedCluster creates a cluster of slotbench nodes and real servers. A
// real replica replaces a slotbench primary, and a slotbench replica replaces a
// real primary. Each election needs votes from both kinds of server. No key may
// be lost.
func TestMixedCluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	ours := startGossiping(t, 3, nil)
	var real []string
	for range 2 {
		real = append(real, startReal(t, "--cluster-enabled", "yes"))
	}
	// The first three are primaries. An election needs the votes of two of
	// them.
	addrs := []string{ours[0], real[0], ours[1], real[1], ours[2]}
	nodes := peer.DialCluster(t, addrs...)
	nodes.Form(peer.EvenSlots(3)...)
	nodes.Replicate(3, 0)
	nodes.Replicate(4, 1)

	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, MaxRedirects: 20})
	t.Cleanup(func() { _ = client.Close() })
	const keys = 300
	for i := range keys {
		if err := client.Set(t.Context(), fmt.Sprint("key", i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	for _, pair := range [][2]*peer.Conn{{nodes[3], nodes[0]}, {nodes[4], nodes[1]}} {
		promoted, old := pair[0], pair[1]
		promoted.Promote()
		old.Await("master_link_status:up", "INFO", "replication")
		untilEqual(t, promoted, old)
	}
	for _, n := range nodes {
		n.Await("cluster_size:3\r\n", "CLUSTER", "INFO")
		n.Await("cluster_state:ok", "CLUSTER", "INFO")
	}
	for i := range keys {
		if got, err := client.Get(t.Context(), fmt.Sprint("key", i)).Int(); err != nil || got != i {
			t.Errorf("GET key%d = %d, %v; want %d", i, got, err, i)
		}
	}
}
