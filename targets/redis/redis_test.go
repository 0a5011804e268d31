//go:build unix

package redis_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "be-a-launcher" {
		beLauncher(os.Args[2])
	}
	redistest.Main(m)
}

func TestAttachToSingleServerWithPassword(t *testing.T) {
	t.Parallel()
	access := nodes.Options{Password: "s3cret:@/"}
	node := redistest.Start(t, access, "--port", "--requirepass", "s3cret:@/")
	ctx := testkit.Context(t)
	if _, err := redis.Attach(ctx, "redis://"+node.Addr(), redis.AttachOptions{}); err == nil || !strings.Contains(err.Error(), "REDISCLI_AUTH") {
		t.Errorf("Attach without the password: got %v, want an error that says how to give one", err)
	}
	c, err := redis.Attach(ctx, "redis://:s3cret%3A%40%2F@"+node.Addr(), redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	d, err := c.Describe(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if d.Product != "redis" && d.Product != "valkey" || d.Version == "" || d.Mode != "standalone" || d.Launched ||
		d.Can.Migrate || d.Can.SlotStats || d.Can.Signal || len(d.Can.Strategies) > 0 {
		t.Errorf("unexpected description: %+v", d)
	}
	if d.Settings["appendonly"] != "no" || d.Settings["maxmemory-policy"] == "" {
		t.Errorf("unexpected settings: %v", d.Settings)
	}
	topology, err := c.Topology(ctx)
	if err != nil || len(topology.Nodes) != 1 || topology.Slots(0) != 16384 {
		t.Errorf("topology %v, %v", topology, err)
	}
	stats, err := c.Stats(ctx)
	if err != nil || len(stats) != 1 {
		t.Fatal(stats, err)
	}
	if s := stats[0]; s.Addr != node.Addr() || s.PID == 0 || s.CPU < 0 || s.RSSBytes <= 0 || s.Keys != 0 || s.Commands <= 0 {
		t.Errorf("unexpected statistics: %+v", s)
	}
	for what, err := range map[string]error{
		"signal":     c.Signal(ctx, 0, targets.Kill),
		"start":      c.Start(ctx, 0),
		"migrate":    errorOf(c.Migrate(ctx, nil, targets.Migration{})),
		"count keys": errorOf(c.CountKeys(ctx, 0, []slot.Slot{1})),
		"slot stats": errorOf(c.SlotStats(ctx)),
	} {
		if !errors.Is(err, targets.ErrUnsupported) {
			t.Errorf("%s: %v, want ErrUnsupported", what, err)
		}
	}
	if a := c.Access(); a.Cluster || a.Password != access.Password || a.Addrs[0] != node.Addr() {
		t.Errorf("unexpected access: %+v", a)
	}
}

// TestAttachWithAnEmptyPassword attaches as a user without a password. On this
// server, the default user has no permissions.
func TestAttachWithAnEmptyPassword(t *testing.T) {
	t.Parallel()
	node := redistest.Start(t, nodes.Options{Username: "worker"}, "--port", "--user", "worker", "on", "nopass", "~*", "&*", "+@all", "--user", "default", "off")
	ctx := testkit.Context(t)
	c, err := redis.Attach(ctx, "redis://worker:@"+node.Addr(), redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	if _, err := redis.Attach(ctx, "redis://"+node.Addr(), redis.AttachOptions{}); err == nil || !strings.Contains(err.Error(), "wants a password") {
		t.Errorf("Attach without a user: got %v, want an error that asks for a password", err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// TestAttachSaysThatThereIsNoTLS uses TLS with a server that does not support
// it, with and without a password. Such a server sends nothing.
func TestAttachSaysThatThereIsNoTLS(t *testing.T) {
	t.Parallel()
	for password, args := range map[string][]string{"": nil, "s3cret": {"--requirepass", "s3cret"}} {
		node := redistest.Start(t, nodes.Options{Password: password}, "--port", args...)
		for _, url := range []string{"rediss://:s3cret@" + node.Addr(), "rediss+sentinel://" + node.Addr() + "/main"} {
			t.Run(url[:10]+password, func(t *testing.T) {
				t.Parallel()
				_, err := redis.Attach(testkit.Context(t), url, redis.AttachOptions{})
				if err == nil || !strings.Contains(err.Error(), node.Addr()+" speaks no TLS") {
					t.Errorf("%s: got %v, want an error that says the server has no TLS", url, err)
				}
			})
		}
	}
}

func TestAttachRefuses(t *testing.T) {
	ctx := testkit.Context(t)
	for url, want := range map[string]string{
		"http://x":                   "scheme",
		"redis://":                   "no host",
		"redis://h:70000":            "port",
		"redis://h:0":                "port",
		"redis://h/x":                "database",
		"redis://h?x=1":              "parameters",
		"redis://u:se%zzcret@h":      "want redis://",
		"redis://127.0.0.1:1/":       "refused",
		"redis://secret@127.0.0.1:1": "refused",
	} {
		_, err := redis.Attach(ctx, url, redis.AttachOptions{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "cret") {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}

func TestLaunchRefuses(t *testing.T) {
	if err := (redis.LaunchOptions{Product: "keydb", Nodes: 1}).Validate(); err != nil {
		t.Errorf("a clone of Redis is refused: %v", err)
	}
	for _, o := range []redis.LaunchOptions{{Product: "no-such", Nodes: 1}, {Product: "redis"}, {Product: "valkey", Nodes: 1000}} {
		if _, err := redis.Launch(testkit.Context(t), o); err == nil {
			t.Errorf("Launch(%+v) succeeded; want an error", o)
		}
	}
	o := redis.LaunchOptions{Product: "redis", Nodes: 1, Binary: peer.Binary(t), Args: []string{"--no-such-option", "1"}}
	if _, err := redis.Launch(testkit.Context(t), o); err == nil || !strings.Contains(err.Error(), "no-such-option") {
		t.Errorf("got %v, want an error that names the unknown option", err)
	}
}

// clusterClient returns a go-redis client that is connected to the target.
func clusterClient(t testing.TB, c targets.Cluster) *goredis.ClusterClient {
	client := goredis.NewClusterClient(&goredis.ClusterOptions{Addrs: c.Access().Addrs, MaxRedirects: 16})
	t.Cleanup(func() { client.Close() })
	return client
}

// fill writes n keys to each of the slots, and returns them by slot.
func fill(t testing.TB, client *goredis.ClusterClient, slots []slot.Slot, n int) map[slot.Slot][]string {
	t.Helper()
	wanted := map[slot.Slot]bool{}
	for _, s := range slots {
		wanted[s] = true
	}
	keys := map[slot.Slot][]string{}
	for tag := 0; len(keys) < len(slots); tag++ {
		s := slot.Of(fmt.Appendf(nil, "{%d}", tag))
		if !wanted[s] || keys[s] != nil {
			continue
		}
		pipe := client.Pipeline()
		for i := range n {
			key := fmt.Sprintf("{%d}:%d", tag, i)
			keys[s] = append(keys[s], key)
			pipe.Set(testkit.Context(t), key, "0", 0)
		}
		if _, err := pipe.Exec(testkit.Context(t)); err != nil {
			t.Fatal(err)
		}
	}
	return keys
}

// incrementKeys increments all keys until stop is closed. It returns the number
// of acknowledged increments of each key.
func incrementKeys(t testing.TB, client *goredis.ClusterClient, keys []string, stop <-chan struct{}) <-chan map[string]int64 {
	result := make(chan map[string]int64, 1)
	go func() {
		counts := map[string]int64{}
		defer func() { result <- counts }()
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
			}
			key := keys[i%len(keys)]
			if err := client.Incr(context.Background(), key).Err(); err != nil {
				t.Errorf("INCR %s: %v", key, err)
				return
			}
			counts[key]++
		}
	}()
	return result
}

func plan(t testing.TB, c targets.Cluster, n int) ([]targets.Move, []slot.Slot) {
	t.Helper()
	topology, err := c.Topology(testkit.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	moves := targets.PlanBetween(topology, []int{0}, []int{len(topology.Nodes) - 1}, n)
	slots := make([]slot.Slot, len(moves))
	for i, move := range moves {
		slots[i] = move.Slot
	}
	return moves, slots
}

// TestMigrateUnderWrites moves slots in each way that each server has.
func TestMigrateUnderWrites(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for strategy, servers := range map[targets.Strategy][]*peer.Server{targets.KeyByKey: peer.Servers, targets.Atomic: peer.Newer} {
		t.Run(string(strategy), func(t *testing.T) {
			t.Parallel()
			peer.Each(t, servers, func(t *testing.T, s *peer.Server) {
				migrateUnderWrites(t, redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 3}), strategy)
			})
		})
	}
}

func migrateUnderWrites(t *testing.T, c targets.Cluster, strategy targets.Strategy) {
	ctx := testkit.Context(t)
	d, err := c.Describe(ctx)
	if err != nil || d.Mode != "cluster" || !d.Launched || !d.Can.Migrate || !d.Can.Signal {
		t.Fatalf("Describe = %+v, %v", d, err)
	}
	const slotCount, keysEach = 50, 30
	moves, slots := plan(t, c, slotCount)
	client := clusterClient(t, c)
	keys := fill(t, client, slots, keysEach)
	var all []string
	for _, s := range slots {
		all = append(all, keys[s]...)
	}
	stop := make(chan struct{})
	counts := incrementKeys(t, client, all, stop)
	var mu sync.Mutex
	begun, ended := 0, 0
	moved, err := c.Migrate(ctx, moves, targets.Migration{
		Strategy: strategy,
		Batch:    7,
		Begin:    func(targets.Move) { mu.Lock(); begun++; mu.Unlock() },
		End:      func(targets.Moved) { mu.Lock(); ended++; mu.Unlock() },
	})
	close(stop)
	written := <-counts
	if err != nil {
		t.Fatal(err)
	}
	if len(moved) != slotCount || begun != slotCount || ended != slotCount {
		t.Errorf("%d moved, %d begun, %d ended, want %d", len(moved), begun, ended, slotCount)
	}
	for _, done := range moved {
		if done.Keys != keysEach || done.Bytes < keysEach*5 || done.Took <= 0 || done.Started.IsZero() {
			t.Errorf("unexpected record of a moved slot: %+v", done)
		}
		// The phases of an atomic migration come from the servers' clocks, in milliseconds.
		if p := done.Phases; strategy == targets.KeyByKey && (p.Snapshot.Took <= 0 || done.Took < p.Takeover.Began.Add(p.Takeover.Took).Sub(done.Started)) {
			t.Errorf("the time of a slot does not cover its keys and its handover: %+v", done)
		}
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, move := range moves {
		if owner := topology.Owner(move.Slot); owner != move.To {
			t.Errorf("slot %d belongs to node %d, want %d", move.Slot, owner, move.To)
		}
	}
	checkCounts(t, c, moves[0].From, slots, 0)
	checkCounts(t, c, moves[0].To, slots, keysEach)
	for key, want := range written {
		if got, err := client.Get(ctx, key).Int64(); err != nil || got != want {
			t.Errorf("%s is %d after %d increments (%v)", key, got, want, err)
		}
	}
}

func checkCounts(t testing.TB, c targets.Cluster, node int, slots []slot.Slot, want int64) {
	t.Helper()
	counts, err := c.CountKeys(testkit.Context(t), node, slots)
	if err != nil {
		t.Fatal(err)
	}
	for i, count := range counts {
		if count != want {
			t.Errorf("node %d holds %d keys of slot %d, want %d", node, count, slots[i], want)
		}
	}
}

// TestMigrateInterrupted interrupts a migration. No slot may stay marked as
// moving, and no key may be lost.
func TestMigrateInterrupted(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	moves, slots := plan(t, c, 3)
	client := clusterClient(t, c)
	const keysEach = 40
	keys := fill(t, client, slots, keysEach)
	ctx, cancel := context.WithCancel(testkit.Context(t))
	defer cancel()
	begun := 0
	moved, err := c.Migrate(ctx, moves, targets.Migration{Batch: 1, Pace: func(context.Context, int64) error {
		begun++
		if begun == keysEach+1 { // the first key of the second slot
			cancel()
		}
		return nil
	}})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got error %v, want context.Canceled", err)
	}
	t.Log(len(moved), err)
	checkNothingOpen(t, c)
	for s, list := range keys {
		for _, key := range list {
			if n, err := client.Exists(testkit.Context(t), key).Result(); err != nil || n != 1 {
				t.Errorf("slot %d: EXISTS %s = %d, %v; want 1", s, key, n, err)
			}
		}
	}
	checkCounts(t, c, moves[0].To, slots[:1], keysEach)
	checkCounts(t, c, moves[0].From, slots[2:], keysEach)
}

// TestMigrateInterruptedWithinASlot interrupts a migration after some keys have
// arrived. The migration must be completed, because the destination may already
// have changed these keys.
func TestMigrateInterruptedWithinASlot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	moves, slots := plan(t, c, 2)
	client := clusterClient(t, c)
	const keysEach = 3000
	fill(t, client, slots, keysEach)
	ctx, cancel := context.WithCancel(testkit.Context(t))
	defer cancel()
	arrived := make(chan error, 1)
	moved, err := c.Migrate(ctx, moves, targets.Migration{Batch: 1, Begin: func(move targets.Move) {
		go func() {
			for {
				counts, err := c.CountKeys(ctx, move.To, slots[:1])
				if err != nil || counts[0] > 0 {
					cancel()
					arrived <- err
					return
				}
			}
		}()
	}})
	if err := <-arrived; err != nil {
		t.Fatal(err)
	}
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "was completed") || len(moved) != 1 {
		t.Errorf("got %d moved slots and error %v; want 1 slot, completed despite the cancellation", len(moved), err)
	}
	checkNothingOpen(t, c)
	checkCounts(t, c, moves[0].To, slots[:1], keysEach)
	checkCounts(t, c, moves[0].From, slots[:1], 0)
	checkCounts(t, c, moves[0].From, slots[1:], keysEach)
}

// TestMigrateRefusesLeftovers uses a destination that still has keys of another
// migration. These keys must not change.
func TestMigrateRefusesLeftovers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, refusesLeftovers)
}

func refusesLeftovers(t *testing.T, server *peer.Server) {
	c := redistest.LaunchOn(t, server, redis.LaunchOptions{Nodes: 3})
	moves, slots := plan(t, c, 1)
	key := fill(t, clusterClient(t, c), slots, 1)[slots[0]][0]
	ctx := testkit.Context(t)
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	to := goredis.NewClient(&goredis.Options{Addr: c.Access().Addrs[moves[0].To]})
	defer to.Close()
	if err := to.Do(ctx, "CLUSTER", "SETSLOT", int(slots[0]), "IMPORTING", topology.Nodes[moves[0].From].ID).Err(); err != nil {
		t.Fatal(err)
	}
	if _, err := to.Pipelined(ctx, func(pipe goredis.Pipeliner) error {
		pipe.Do(ctx, "ASKING")
		pipe.Set(ctx, key, "leftover", 0)
		pipe.Do(ctx, "CLUSTER", "SETSLOT", int(slots[0]), "STABLE")
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	about, err := c.Describe(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, strategy := range about.Can.Strategies {
		begun := false
		_, err = c.Migrate(ctx, moves, targets.Migration{Strategy: strategy, Begin: func(targets.Move) { begun = true }})
		if err == nil || !strings.Contains(err.Error(), "already holds 1 keys") || begun {
			t.Errorf("%s: got error %v, begun %v; want a refusal before any move begins", strategy, err, begun)
		}
		checkNothingOpen(t, c)
	}
	if keyspace := to.Info(ctx, "keyspace").Val(); !strings.Contains(keyspace, "keys=1,") { // Redis 8 counts 0 in the slot
		t.Errorf("the destination holds %q, want its one key", keyspace)
	}
	checkCounts(t, c, moves[0].From, slots, 1)
}

// TestMigrateKeepsAKeyOfTheDestination creates a key at the destination after
// the migration has counted the keys there. The migration must not overwrite
// the key, not even while it ends the move after the failure.
func TestMigrateKeepsAKeyOfTheDestination(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	redis.WithRemedies(c)
	moves, slots := plan(t, c, 1)
	key := fill(t, clusterClient(t, c), slots, 3)[slots[0]][1]
	ctx := testkit.Context(t)
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	to := goredis.NewClient(&goredis.Options{Addr: c.Access().Addrs[moves[0].To]})
	defer to.Close()
	_, err = c.Migrate(ctx, moves, targets.Migration{Begin: func(targets.Move) {
		if _, err := to.Pipelined(ctx, func(pipe goredis.Pipeliner) error {
			pipe.Do(ctx, "CLUSTER", "SETSLOT", int(slots[0]), "IMPORTING", topology.Nodes[moves[0].From].ID)
			pipe.Do(ctx, "ASKING")
			pipe.Set(ctx, key, "somebody's", 0)
			return nil
		}); err != nil {
			t.Error(err)
		}
	}})
	for _, want := range []string{"a key of the same name", "could not be closed", "commands to close the slot"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want it to contain %q", err, want)
		}
	}
	var found *goredis.StringCmd
	if _, err := to.Pipelined(ctx, func(pipe goredis.Pipeliner) error {
		pipe.Do(ctx, "ASKING")
		found = pipe.Get(ctx, key)
		return nil
	}); err != nil || found.Val() != "somebody's" {
		t.Errorf("the key at the destination is %q, %v", found.Val(), err)
	}
}

func checkNothingOpen(t testing.TB, c targets.Cluster) {
	t.Helper()
	for _, addr := range c.Access().Addrs {
		client := goredis.NewClient(&goredis.Options{Addr: addr})
		defer client.Close()
		text, err := client.ClusterNodes(testkit.Context(t)).Result()
		if err != nil {
			t.Fatal(err)
		}
		view, err := clusternodes.ParseView(text, "127.0.0.1")
		if err != nil || len(view.Open) != 0 {
			t.Errorf("%s has open slots %v, %v", addr, view.Open, err)
		}
	}
}

// TestMigrateToAKilledNode uses a destination that does not answer. The slot
// stays marked as moving, and the error must contain the commands that end the
// move.
func TestMigrateToAKilledNode(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	redis.WithRemedies(c)
	moves, slots := plan(t, c, 1)
	client := clusterClient(t, c)
	fill(t, client, slots, 20)
	ctx := testkit.Context(t)
	killed := make(chan error, 1)
	_, err := c.Migrate(ctx, moves, targets.Migration{Batch: 1, Timeout: 100 * time.Millisecond, Begin: func(m targets.Move) {
		killed <- c.Signal(ctx, m.To, targets.Kill)
	}})
	if err := <-killed; err != nil {
		t.Fatal(err)
	}
	if err == nil || !strings.Contains(err.Error(), "REPLACE KEYS || break") ||
		!strings.Contains(err.Error(), fmt.Sprintf("CLUSTER SETSLOT %d NODE", slots[0])) {
		t.Errorf("the error lacks the commands that close the slot: %v", err)
	}
	if err := c.Start(ctx, moves[0].To); err != nil {
		t.Fatal(err)
	}
	stats, err := c.Stats(ctx)
	if err != nil || stats[moves[0].To].PID == 0 {
		t.Errorf("after the restart: %+v, %v", stats, err)
	}
	checkCounts(t, c, moves[0].From, slots, 20)
	d, err := c.Describe(ctx)
	if err != nil || d.Settings["cluster-node-timeout"] != "15000" {
		t.Errorf("settings after the restart: %v, %v", d.Settings, err)
	}
}

func TestMigrateRefuses(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	moves, slots := plan(t, c, 2)
	ctx := testkit.Context(t)
	from := goredis.NewClient(&goredis.Options{Addr: c.Access().Addrs[moves[0].From]})
	defer from.Close()
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	toID := topology.Nodes[moves[0].To].ID
	if err := from.Do(ctx, "CLUSTER", "SETSLOT", int(slots[1]), "MIGRATING", toID).Err(); err != nil {
		t.Fatal(err)
	}
	back := targets.Move{Slot: slots[0], From: moves[0].To, To: moves[0].From}
	for want, wrong := range map[string][]targets.Move{
		"is open already": moves,
		"not node":        {back},
		"no such move":    {{Slot: 1, From: 0, To: 7}},
	} {
		moved, err := c.Migrate(ctx, wrong, targets.Migration{})
		if err == nil || !strings.Contains(err.Error(), want) || len(moved) != 0 {
			t.Errorf("want %q: %v, %v", want, moved, err)
		}
	}
	text, err := from.ClusterNodes(ctx).Result()
	if err != nil || !strings.Contains(text, fmt.Sprintf("[%d->-%s]", slots[1], toID)) {
		t.Errorf("Migrate changed a slot that another client had opened: %v\n%s", err, text)
	}
}

func TestAttachToCluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	launched := redistest.Launch(t, 3)
	ctx := testkit.Context(t)
	addrs := launched.Access().Addrs
	c, err := redis.Attach(ctx, "redis://"+addrs[2], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	d, err := c.Describe(ctx)
	if err != nil || d.Mode != "cluster" || d.Launched || d.Can.Signal || !d.Can.Migrate {
		t.Errorf("Describe = %+v, %v", d, err)
	}
	if got := c.Access(); !got.Cluster || strings.Join(got.Addrs, " ") != strings.Join(addrs, " ") {
		t.Errorf("attached to %v, want %v", got.Addrs, addrs)
	}
	moves, slots := plan(t, c, 2)
	fill(t, clusterClient(t, c), slots, 3)
	if moved, err := c.Migrate(ctx, moves, targets.Migration{}); err != nil || len(moved) != 2 {
		t.Errorf("Migrate = %v, %v; want 2 moved slots", moved, err)
	}
	keys, err := c.KeysInSlot(ctx, moves[0].To, slots[0], 2)
	if err != nil || len(keys) != 2 || slot.Of([]byte(keys[0])) != slots[0] {
		t.Errorf("keys %q, %v", keys, err)
	}
	if err := c.Close(ctx); err != nil {
		t.Error(err)
	}
	if _, err := launched.Stats(ctx); err != nil {
		t.Errorf("Stats failed after the attached target was closed: %v", err)
	}
}

func TestStopAndContinue(t *testing.T) {
	t.Parallel()
	c := redistest.Launch(t, 1)
	ctx := testkit.Context(t)
	if err := c.Signal(ctx, 0, targets.Pause); err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	if _, err := c.Stats(short); err == nil {
		t.Error("a stopped server answered")
	}
	if err := c.Signal(ctx, 0, targets.Resume); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Stats(ctx); err != nil {
		t.Errorf("the server does not answer after Resume: %v", err)
	}
}

// beLauncher launches servers, prints their process ids, and then waits
// forever.
func beLauncher(binary string) {
	c, err := redis.Launch(context.Background(), redis.LaunchOptions{Product: "redis", Nodes: 2, Binary: binary})
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	stats, err := c.Stats(context.Background())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(stats[0].PID, stats[1].PID)
	select {}
}

func TestServersEndWithAKilledLauncher(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	binary := peer.Binary(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	launcher := exec.Command(self, "be-a-launcher", binary)
	out, err := launcher.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := launcher.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(out).ReadString('\n')
	killErr := launcher.Process.Kill()
	_ = launcher.Wait()
	var pids [2]int
	if _, err := fmt.Sscan(line, &pids[0], &pids[1]); err != nil || killErr != nil {
		t.Fatal(line, err, killErr)
	}
	for _, pid := range pids {
		testkit.Until(t, fmt.Sprintf("redis-server %d has ended with its launcher", pid), func() bool { return hosttest.Ended(pid) })
	}
}
