package reference

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/launch"
)

// serverBinary is the path of the server, which is built once for all tests.
var serverBinary string

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.Guard())
	}
	os.Exit(buildAndRun(m))
}

func buildAndRun(m *testing.M) int {
	dir, err := os.MkdirTemp("", "slotbench-test-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	serverBinary = filepath.Join(dir, "server")
	build := exec.Command("go", "build", "-ldflags=-w", "-o", serverBinary, "slotbench/cmd/server")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "build the server:", err)
		return 1
	}
	return m.Run()
}

func start(t testing.TB, o Options) targets.Cluster {
	t.Helper()
	o.Command = []string{serverBinary}
	c, err := Launch(testkit.Context(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(context.Background()); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return c
}

func client(t testing.TB, c targets.Cluster) *goredis.ClusterClient {
	client := goredis.NewClusterClient(&goredis.ClusterOptions{Addrs: c.Access().Addrs, MaxRedirects: 16})
	t.Cleanup(func() { client.Close() })
	return client
}

func TestMigrateUnderWrites(t *testing.T) {
	t.Parallel()
	c := start(t, Options{Nodes: 3})
	ctx := testkit.Context(t)
	d, err := c.Describe(ctx)
	if err != nil || d.Product != "slotbench" || d.Mode != "cluster" || !d.Launched || !d.Can.Migrate || !d.Can.SlotStats {
		t.Fatalf("Describe = %+v, %v; want a launched slotbench cluster with migration and slot statistics", d, err)
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	moves := targets.PlanBetween(topology, []int{0}, []int{len(topology.Nodes) - 1}, 30)
	moving := map[slot.Slot]bool{}
	for _, move := range moves {
		moving[move.Slot] = true
	}
	client := client(t, c)
	var keys []string
	for tag := 0; len(keys) < 2000; tag++ {
		if key := fmt.Sprintf("{%d}", tag); moving[slot.Of([]byte(key))] {
			for i := range 20 {
				keys = append(keys, fmt.Sprintf("%s:%d", key, i))
			}
		}
	}
	written := map[string]int64{}
	write := func() {
		for _, key := range keys {
			if err := client.Incr(ctx, key).Err(); err != nil {
				t.Errorf("INCR %s: %v", key, err)
				return
			}
			written[key]++
		}
	}
	write()
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			default:
				write()
			}
		}
	}()
	moved, err := c.Migrate(ctx, moves, targets.Migration{Batch: 5})
	close(stop)
	<-stopped
	if err != nil || len(moved) != len(moves) {
		t.Fatalf("Migrate moved %d slots, error %v; want all slots moved", len(moved), err)
	}
	movedKeys := int64(0)
	for _, done := range moved {
		movedKeys += done.Keys
		if done.Bytes < 0 || done.Keys > 0 && done.Bytes < done.Keys {
			t.Errorf("implausible byte count in move %+v", done)
		}
	}
	if movedKeys != int64(len(keys)) {
		t.Errorf("%d keys moved, want %d", movedKeys, len(keys))
	}
	for key, want := range written {
		if got, err := client.Get(ctx, key).Int64(); err != nil || got != want {
			t.Errorf("%s is %d after %d increments (%v)", key, got, want, err)
		}
	}
	checkSlotStats(t, c, moves, int64(len(keys)))
}

// checkSlotStats checks that each node's per-slot statistics add up to the
// node's totals.
func checkSlotStats(t testing.TB, c targets.Cluster, moves []targets.Move, keys int64) {
	t.Helper()
	ctx := testkit.Context(t)
	bySlot, err := c.SlotStats(ctx)
	if err != nil {
		t.Fatal(err)
	}
	stats, err := c.Stats(ctx)
	if err != nil {
		t.Fatal(err)
	}
	slots, total := 0, int64(0)
	for node, list := range bySlot {
		held := int64(0)
		for _, s := range list {
			held += s.Keys
			if s.Bytes < 0 || s.Reads < 0 || s.Writes < 0 {
				t.Errorf("negative counter in slot statistics %+v", s)
			}
		}
		slots += len(list)
		total += held
		if s := stats[node]; s.Keys != held || s.PID == 0 || s.RSSBytes <= 0 || s.CPU < 0 {
			t.Errorf("node %d: its slots hold %d keys; node statistics %+v disagree or are incomplete", node, held, s)
		}
	}
	if slots != 16384 || total != keys {
		t.Errorf("%d slots with %d keys, want 16384 with %d", slots, total, keys)
	}
	counts, err := c.CountKeys(ctx, moves[0].From, []slot.Slot{moves[0].Slot})
	if err != nil || counts[0] != 0 {
		t.Errorf("CountKeys = %v, %v; want no keys left on the source", counts, err)
	}
}

func TestKillAndStart(t *testing.T) {
	c := start(t, Options{Nodes: 2})
	ctx := testkit.Context(t)
	before, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	moves := []targets.Move{{Slot: 0, From: 0, To: 1}}
	if _, err := c.Migrate(ctx, moves, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if err := c.Signal(ctx, 0, targets.Kill); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Stats(ctx); err == nil {
		t.Error("Stats succeeded although a node was killed; want an error")
	}
	if err := c.Start(ctx, 0); err != nil {
		t.Fatal(err)
	}
	after, err := c.Topology(ctx)
	if err != nil || after.Owner(0) != 1 || after.Owner(1) != 0 || after.Nodes[0].Addr() != before.Nodes[0].Addr() {
		t.Errorf("after the restart, Topology = %v, %v; want the same owners and address as before the kill", after, err)
	}
	client := client(t, c)
	for i := range 200 {
		if err := client.Set(ctx, fmt.Sprint(i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOneNode(t *testing.T) {
	c := start(t, Options{Nodes: 1})
	ctx := testkit.Context(t)
	if err := c.Signal(ctx, 0, targets.Kill); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(ctx, 0); err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil || topology.Slots(0) != 16384 {
		t.Errorf("Topology = %v, %v; want node 0 to own all slots", topology, err)
	}
	d, err := c.Describe(ctx)
	if err != nil || d.Can.Migrate {
		t.Errorf("Describe = %+v, %v; want a target that cannot migrate", d, err)
	}
}

func TestLaunchRefuses(t *testing.T) {
	for _, o := range []Options{{Nodes: 3}, {Command: []string{serverBinary}}, {Command: []string{serverBinary}, Nodes: 1000}} {
		if _, err := Launch(testkit.Context(t), o); err == nil {
			t.Errorf("Launch(%+v) succeeded, want an error", o)
		}
	}
	_, err := Launch(testkit.Context(t), Options{Command: []string{serverBinary}, Nodes: 1, Args: []string{"--no-such-option", "1"}})
	if err == nil || !strings.Contains(err.Error(), "no-such-option") {
		t.Errorf("Launch with an unknown option: got %v, want an error that names the option", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Launch(ctx, Options{Command: []string{serverBinary}, Nodes: 1}); !errors.Is(err, context.Canceled) {
		t.Errorf("Launch with a canceled context: got %v, want context.Canceled", err)
	}
}

func TestAddAndRemoveNode(t *testing.T) {
	c := start(t, Options{Nodes: 2})
	ctx := testkit.Context(t)
	if d, err := c.Describe(ctx); err != nil || !d.Can.Resize || d.Can.Failover || d.Can.Cannot["failover"] == "" {
		t.Errorf("capabilities = %+v, %v; want resize, and a reason why failover is unsupported", d.Can, err)
	}
	if err := c.Failover(ctx, 0); !errors.Is(err, targets.ErrUnsupported) {
		t.Errorf("Failover = %v, want ErrUnsupported", err)
	}
	node, err := c.AddNode(ctx)
	if err != nil || node != 2 {
		t.Fatalf("AddNode = %d, %v; want node 2", node, err)
	}
	key := "{user}:1"
	s := slot.Of([]byte(key))
	if err := client(t, c).Set(ctx, key, "v", 0).Err(); err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	owner := topology.Owner(s)
	there, back := targets.Move{Slot: s, From: owner, To: node}, targets.Move{Slot: s, From: node, To: owner}
	if _, err := c.Migrate(ctx, []targets.Move{there}, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if err := c.RemoveNode(ctx, node); err == nil || !strings.Contains(err.Error(), "owns 1 slots") {
		t.Errorf("RemoveNode of a node that owns a slot: got %v, want a refusal", err)
	}
	if _, err := c.Migrate(ctx, []targets.Move{back}, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if err := c.RemoveNode(ctx, node); err != nil {
		t.Fatal(err)
	}
	if topology, err = c.Topology(ctx); err != nil || len(topology.Nodes) != 3 || !topology.Nodes[2].Away || topology.Slots(2) != 0 {
		t.Errorf("Topology = %+v, %v; want 3 nodes, with node 2 away and without slots", topology, err)
	}
	if value, err := client(t, c).Get(ctx, key).Result(); err != nil || value != "v" {
		t.Errorf("GET = %q, %v; want v", value, err)
	}
	if err := c.Signal(ctx, 0, targets.Kill); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(ctx, 0); err != nil {
		t.Errorf("start after a removal: %v", err)
	}
}

// TestReplicas checks that replicas have the keys of their primaries, including
// keys in slots that have moved.
func TestReplicas(t *testing.T) {
	t.Parallel()
	c := start(t, Options{Nodes: 2, Replicas: 1, Args: []string{"--repl-diskless-sync-delay", "0"}})
	ctx := testkit.Context(t)
	lister := c.(targets.ReplicasLister)
	replicas, err := lister.Replicas(ctx)
	if err != nil || len(replicas) != 2 || replicas[0].Of == replicas[1].Of {
		t.Fatalf("Replicas = %+v, %v; want one for each of the 2 nodes", replicas, err)
	}
	key := "{user}:1"
	s := slot.Of([]byte(key))
	if err := client(t, c).Set(ctx, key, "v", 0).Err(); err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil || len(topology.Nodes) != 2 {
		t.Fatalf("Topology = %+v, %v; want 2 nodes", topology, err)
	}
	owner := topology.Owner(s)
	reads := func(node int) bool {
		for _, replica := range replicas {
			if replica.Of != node {
				continue
			}
			one := goredis.NewClient(&goredis.Options{Addr: replica.Addr, MaxRetries: -1})
			defer one.Close()
			conn := one.Conn()
			defer conn.Close()
			if err := conn.ReadOnly(ctx).Err(); err != nil {
				t.Fatal(err)
			}
			value, err := conn.Get(ctx, key).Result()
			for errors.Is(err, goredis.Nil) && ctx.Err() == nil { // the key has not been replicated yet
				value, err = conn.Get(ctx, key).Result()
			}
			return err == nil && value == "v"
		}
		return false
	}
	if !reads(owner) {
		t.Error("the owner's replica does not have the key")
	}
	if _, err := c.Migrate(ctx, []targets.Move{{Slot: s, From: owner, To: 1 - owner}}, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if reads(owner) || !reads(1-owner) {
		t.Error("after the migration, want only the new owner's replica to serve the key")
	}
	if again, err := lister.Replicas(ctx); err != nil || !slices.Equal(again, replicas) {
		t.Errorf("after the migration the replicas are %+v, %v; want them unchanged", again, err)
	}
}
