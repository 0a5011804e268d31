package node

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestEvictionsReachReplicasAndFiles writes far more data to a node than
// maxmemory allows. The node's replica has a much lower limit, but must not
// evict keys by itself. In the end, the node, its replica and its append-only
// file must have the same keys.
func TestEvictionsReachReplicasAndFiles(t *testing.T) {
	dir := t.TempDir()
	// The primary runs in its own process. Otherwise the memory of the replica
	// and of the test would count as the primary's.
	cmd, addr, _ := startChild(t, "--dir", dir, "--appendonly", "yes", "--maxmemory-policy", "allkeys-lru", "--io-threads", "2",
		"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0")
	primary := dialLoaded(t, addr)
	replica := peer.Dial(t, startReplica(t, addr, func(c *server.Config) { c.Eviction.Policy, c.MaxMemoryBytes = "allkeys-lru", 1 }))
	replica.Await(linked, "INFO", "replication")

	const keys, valueBytes, room = 10_000, 1000, 3 << 20
	figures := dial(t, addr)
	primary.Do("CONFIG", "SET", "maxmemory", strconv.Itoa(infoField(t, figures, "used_memory")+room))
	value := strings.Repeat("v", valueBytes)
	const together = 20
	for first := 0; first < keys; first += together {
		var commands [][]string
		for i := range together {
			commands = append(commands, []string{"SET", fmt.Sprint("key", first+i), value})
		}
		primary.Send(commands...)
		for range commands {
			primary.Receive()
		}
	}
	primary.Do("CONFIG", "SET", "maxmemory", "0")
	have := func(c *peer.Conn) string { return c.Text("DBSIZE") + " keys, digest " + c.Text("DEBUG", "DIGEST") }
	want := have(primary)
	evicted := infoField(t, figures, "evicted_keys")
	if left, _ := strconv.Atoi(primary.Text("DBSIZE")); left+evicted != keys || left < 100 || evicted < 100 {
		t.Errorf("%d keys were evicted and %d remain; want at least 100 each and a total of %d", evicted, left, keys)
	}
	untilEqual(t, primary, replica)
	if got := have(replica); got != want || !strings.Contains(replica.Text("INFO", "stats"), "evicted_keys:0\r\n") {
		t.Errorf("the replica has %s and its primary has %s; want the same data and no evictions on the replica", got, want)
	}
	primary.Send([]string{"SHUTDOWN"})
	awaitExit(t, cmd)
	stored := startNode(t, func(c *server.Config) { c.AppendOnly.On, c.Dir = true, dir })
	if got := have(dialLoaded(t, stored)); got != want {
		t.Errorf("the append-only file has %s, want %s", got, want)
	}
}

// TestSavedIdleTimesAndCountersAsRedis checks that snapshot files contain the
// idle times of keys or, with an LFU policy, their access counters. A node and
// a real server must be able to load each other's files.
func TestSavedIdleTimesAndCountersAsRedis(t *testing.T) {
	for _, test := range []struct {
		policy, restore, ask string
		least, most          int
	}{
		{"allkeys-lru", "IDLETIME", "IDLETIME", 1000, 1000 + int(testkit.Timeout.Seconds())},
		{"volatile-lfu", "FREQ", "FREQ", 77, 77},
	} {
		dir := t.TempDir()
		ours := func() *peer.Conn {
			return dialLoaded(t, startNode(t, func(c *server.Config) {
				c.Dir, c.Eviction.Policy, c.Eviction.Frequency.DecayMinutes = dir, test.policy, 0
			}))
		}
		theirs := func() *peer.Conn {
			return dialLoaded(t, peer.Redis7.Start(t, "--dir", dir, "--maxmemory-policy", test.policy, "--lfu-decay-time", "0"))
		}
		fill := func(c *peer.Conn) {
			c.Do("SET", "text", "v")
			c.Do("RPUSH", "list", "a", "b")
			for _, key := range []string{"text", "list"} {
				c.Do("RESTORE", key, "0", c.Text("DUMP", key), "REPLACE", test.restore, strconv.Itoa(test.least))
			}
			if got := c.Text("SAVE"); got != "OK" {
				t.Fatalf("SAVE: %s", got)
			}
		}
		check := func(who string, c *peer.Conn) {
			for _, key := range []string{"text", "list"} {
				if n, err := strconv.Atoi(c.Text("OBJECT", test.ask, key)); err != nil || n < test.least || n > test.most {
					t.Errorf("%s, %s: OBJECT %s %s is %d, want %d", who, test.policy, test.ask, key, n, test.least)
				}
			}
		}
		fill(ours())
		check("redis-server with a node's file", theirs())
		fill(theirs())
		check("a node with redis-server's file", ours())
	}
}

// TestLoadedKeysHaveNewCounters loads a file that has no access counters into a
// node with an LFU policy. The keys must then have the counter of a new key.
func TestLoadedKeysHaveNewCounters(t *testing.T) {
	dir := t.TempDir()
	before := dialLoaded(t, startNode(t, func(c *server.Config) { c.Dir = dir }))
	before.Do("SET", "k", "v")
	before.Do("SAVE")
	after := dialLoaded(t, startNode(t, func(c *server.Config) { c.Dir, c.Eviction.Policy = dir, "allkeys-lfu" }))
	if got := after.Text("OBJECT", "FREQ", "k"); got != "6" { // 5 for a new key, and 1 for the GET in dialLoaded
		t.Errorf("the counter is %s, want 6", got)
	}
}
