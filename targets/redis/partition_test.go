package redis_test

import (
	"errors"
	"fmt"
	"strconv"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestSplitBrain separates a primary from the others. The isolated primary
// accepts writes until it detects that the others do not answer. Then a replica
// on their side replaces it. The writes are lost when the old primary returns.
func TestSplitBrain(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.LaunchWith(t, redis.LaunchOptions{Nodes: 3, Replicas: 1, Partitions: true, Args: []string{"--cluster-node-timeout", strconv.Itoa(peer.DetectionMillis)}})
	ctx := testkit.Context(t)
	if d, err := c.Describe(ctx); err != nil || !d.Can.Partition || !d.Can.Failover {
		t.Fatalf("Describe = %+v, %v", d.Can, err)
	}
	key, owned := "", slot.Slot(0)
	for i := 0; key == ""; i++ {
		if name := fmt.Sprint("key", i); slot.Of([]byte(name)) < 1000 {
			key, owned = name, slot.Of([]byte(name))
		}
	}
	command := func(node int, args ...string) (string, error) { return c.Command(ctx, node, args...) }
	partitionable := c.(targets.Partitionable)
	heal, err := partitionable.Partition(ctx, []int{0}, false)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := command(0, "SET", key, "taken"); err != nil {
		t.Fatalf("the isolated node refused a write right after the partition: %v", err)
	}
	observer := c.(targets.Observer)
	testkit.Eventually(t, func() error {
		seen, err := observer.Observe(ctx, 0, owned)
		if err == nil && (!seen.Agreed || seen.Successor == "") {
			err = fmt.Errorf("got sighting %+v, want an agreed failure and a successor", seen)
		}
		return err
	})
	testkit.Eventually(t, func() error {
		if _, err := command(0, "SET", key, "refused"); err == nil {
			return errors.New("the side without a majority still takes writes")
		}
		return nil
	})
	heal()
	testkit.Eventually(t, func() error {
		topology, err := c.Topology(ctx)
		if err != nil {
			return err
		}
		owner := topology.Owner(owned)
		if owner == 0 {
			return errors.New("node 0 still owns its slots")
		}
		if value, err := command(owner, "GET", key); err != nil || value != "" {
			return fmt.Errorf("GET on the successor = %q, %v; want no value", value, err)
		}
		stats, err := c.Stats(ctx)
		if err == nil && !stats[0].Replica {
			err = errors.New("node 0 is not a replica yet")
		}
		return err
	})
}

// TestNoPartitionWithoutAProxy checks that Partition returns an error if the
// servers have no proxy.
func TestNoPartitionWithoutAProxy(t *testing.T) {
	t.Parallel()
	c := redistest.Launch(t, 1)
	if _, err := c.(targets.Partitionable).Partition(testkit.Context(t), []int{0}, false); !errors.Is(err, targets.ErrUnsupported) {
		t.Errorf("%v, want ErrUnsupported", err)
	}
}
