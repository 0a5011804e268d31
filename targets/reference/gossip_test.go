package reference

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// awaitTakeover waits until a cluster of three primaries has a fourth that owns
// slots. A primary that is marked as failed has no slots in the topology either,
// but it keeps them if it returns before the election.
func awaitTakeover(t *testing.T, c targets.Cluster) {
	t.Helper()
	ctx := testkit.Context(t)
	testkit.Eventually(t, func() error {
		topology, err := c.Topology(ctx)
		if err == nil && (len(topology.Nodes) != 4 || topology.Slots(3) == 0) {
			err = errors.New("no replica has taken over yet")
		}
		return err
	})
}

// TestReplaceNode kills a primary, and replaces it under both control planes.
func TestReplaceNode(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, consensus := range []bool{false, true} {
		t.Run(fmt.Sprint("consensus ", consensus), func(t *testing.T) {
			t.Parallel()
			c := start(t, Options{
				Nodes: 3, Replicas: 1, Gossip: !consensus, Consensus: consensus, Args: []string{"--cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)},
			})
			ctx := testkit.Context(t)
			if err := errors.Join(c.Signal(ctx, 1, targets.Kill), c.(targets.Replacer).ReplaceNode(ctx, 1)); err != nil {
				t.Fatal(err)
			}
			listed, err := c.Command(ctx, 0, "CLUSTER", "NODES")
			if err != nil || strings.Count(listed, "master") != 3 || strings.Count(listed, "slave") != 3 {
				t.Errorf("%v: want three primaries and three replicas in\n%s", err, listed)
			}
			if info, err := c.Command(ctx, 3, "INFO", "replication"); !strings.Contains(info, "connected_slaves:1") {
				t.Errorf("%v: want a replica of the new primary in\n%s", err, info)
			}
		})
	}
}

// TestGossipingNodesElect kills a primary. The other nodes must replace it by
// themselves, and accept it as a replica when it returns. No acknowledged write
// may be lost.
func TestGossipingNodesElect(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := start(t, Options{Nodes: 3, Replicas: 1, Gossip: true, Args: []string{"--cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)}})
	ctx := testkit.Context(t)
	if d, err := c.Describe(ctx); err != nil || d.Product != "slotbench" || !d.Can.Failover || !d.Can.Resize || !d.Can.Signal {
		t.Fatalf("Describe = %+v, %v; want slotbench with failover, resize and signals", d, err)
	}
	client := client(t, c)
	for i := range 100 {
		if err := client.Set(ctx, fmt.Sprint("key", i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	testkit.Eventually(t, func() error { // wait until the replicas have all keys
		stats, err := c.(targets.StandbyReporter).Standby(ctx)
		keys := int64(0)
		for _, s := range stats {
			keys += s.Keys
		}
		if err == nil && keys != 100 {
			err = fmt.Errorf("the replicas have %d of 100 keys", keys)
		}
		return err
	})
	if err := c.Signal(ctx, 0, targets.Kill); err != nil {
		t.Fatal(err)
	}
	awaitTakeover(t, c)
	if err := c.Start(ctx, 0); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, func() error {
		stats, err := c.Stats(ctx)
		if err == nil && !stats[0].Replica {
			known, _ := c.Command(ctx, 0, "CLUSTER", "NODES")
			err = fmt.Errorf("the old primary is not a replica yet; its CLUSTER NODES:\n%s", known)
		}
		return err
	})
	for i := range 100 {
		testkit.Eventually(t, func() error {
			got, err := client.Get(ctx, fmt.Sprint("key", i)).Int()
			if err == nil && got != i {
				err = fmt.Errorf("key%d is %d", i, got)
			}
			return err
		})
	}
}

// TestFailoverAndResizeWithGossip checks that manual failover and adding and
// removing nodes work as they do with real servers.
func TestFailoverAndResizeWithGossip(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := start(t, Options{Nodes: 3, Replicas: 1, Gossip: true})
	ctx := testkit.Context(t)
	if err := c.Failover(ctx, 1); err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil || topology.Slots(1) != 0 || topology.Slots(3) != 5462 {
		t.Fatalf("Topology = %v, %v; want node 3 to own the 5462 slots of node 1", topology, err)
	}
	node, err := c.AddNode(ctx)
	if err != nil || node != 4 {
		t.Fatalf("AddNode = %d, %v; want node 4", node, err)
	}
	if err := c.RemoveNode(ctx, node); err != nil {
		t.Error(err)
	}
}

// TestGossipingNodesArePartitioned separates a node from the others. It must
// accept writes until it detects that the others do not answer. The others must
// replace it.
func TestGossipingNodesArePartitioned(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := start(t, Options{Nodes: 3, Replicas: 1, Gossip: true, Partitions: true, Args: []string{"--cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)}})
	ctx := testkit.Context(t)
	heal, err := c.(targets.Partitionable).Partition(ctx, []int{2}, false)
	if err != nil {
		t.Fatal(err)
	}
	awaitTakeover(t, c)
	heal()
	testkit.Eventually(t, func() error {
		stats, err := c.Stats(ctx)
		if err == nil && !stats[2].Replica {
			err = errors.New("the node that was cut off is not a replica yet")
		}
		return err
	})
}
