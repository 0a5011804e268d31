package node

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// startRaft starts a cluster with Raft as its control plane, and returns the
// nodes' addresses. The first node owns all slots. change edits the nodes'
// configurations.
func startRaft(t *testing.T, nodes int, change func(*server.Config)) []string {
	t.Helper()
	var addrs []string
	for i := range nodes {
		addrs = append(addrs, startNode(t, func(c *server.Config) {
			c.ClusterEnabled = true
			c.Cluster.Control = server.ControlRaft
			if i > 0 {
				c.Cluster.Join = addrs[0]
			}
			if change != nil {
				change(c)
			}
		}))
	}
	for _, addr := range addrs {
		c := dial(t, addr)
		awaitReply(t, c, "CLUSTER INFO", fmt.Sprintf("cluster_known_nodes:%d\r\n", nodes))
		awaitReply(t, c, "CLUSTER INFO", "cluster_state:ok")
	}
	return addrs
}

// TestRaftCluster moves slots in a cluster with Raft: whole slots with CLUSTER
// MIGRATESLOTS, and then key by key with redis-cli. redis-cli must find no
// error in the cluster.
func TestRaftCluster(t *testing.T) {
	t.Parallel()
	addrs := startRaft(t, 3, nil)
	a, b := dial(t, addrs[0]), dial(t, addrs[1])
	a.expect("SET foo 1", "+OK\r\n") // slot 12182
	a.expect("SET bar 2", "+OK\r\n") // slot 5061
	b.expect("GET foo", "-MOVED 12182 "+addrs[0]+"\r\n")
	moveSlots(t, a, b, "10000 13000")
	awaitReply(t, b, "GET foo", "1")
	awaitReply(t, a, "GET foo", "-MOVED 12182 "+addrs[1])
	if t.Run("redis-cli", func(t *testing.T) {
		cli := peer.Redis7.CLI(t)
		from, to := a.do("CLUSTER MYID")[5:45], dial(t, addrs[2]).do("CLUSTER MYID")[5:45]
		runTool(t, "", cli, "--cluster", "reshard", addrs[1], "--cluster-from", from, "--cluster-to", to, "--cluster-slots", "10", "--cluster-yes")
		if out := runTool(t, "", cli, "--cluster", "check", addrs[2]); !strings.Contains(out, "All 16384 slots covered") || !strings.Contains(out, "10 slots") {
			t.Error(out)
		}
	}) {
		dial(t, addrs[2]).expect("CLUSTER COUNTKEYSINSLOT 0", ":0\r\n")
	}
	if got := dial(t, addrs[2]).do("CLUSTER SETSLOT 5061 NODE " + b.do("CLUSTER MYID")[5:45]); !strings.HasPrefix(got, "-ERR slot 5061 is served by node") {
		t.Errorf("SETSLOT NODE on a node that is neither owner nor target = %q, want an error", got)
	}
}

// TestRaftNodeRestarts checks that a node keeps its id, keys and slots across a
// restart, even if --join then names a wrong address.
func TestRaftNodeRestarts(t *testing.T) {
	t.Parallel()
	config := server.DefaultConfig(1)
	config.Bind, config.Port, config.Dir, config.AppendOnly.On = []string{"127.0.0.1"}, 0, t.TempDir(), true
	config.ClusterEnabled, config.Cluster.Control, config.Cluster.File = true, server.ControlRaft, "raft.db"
	id := ""
	for range 3 {
		n := newNode(t, Config{Server: config, Slots: 1024})
		end := peer.Run(t, n.Run)
		c := dial(t, n.Addr())
		awaitReply(t, c, "CLUSTER INFO", "cluster_state:ok")
		if id == "" {
			id = c.do("CLUSTER MYID")
			c.expect("SET key value", "+OK\r\n")
		}
		c.expect("CLUSTER MYID", id)
		c.expect("GET key", bulk("value"))
		end()
		config.Cluster.Join = "127.0.0.1:1"
	}
}

// TestRaftKeepsReplicatedKeys restarts a primary that has stored no data. Its
// replica still has the keys, and must become the primary.
func TestRaftKeepsReplicatedKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	config := testConfig(t)
	config.ClusterEnabled, config.Cluster.Control, config.Cluster.File, config.Cluster.TimeoutMillis = true, server.ControlRaft, "raft.db", peer.DetectionMillis
	run := func() (addr string, end func()) {
		n := newNode(t, Config{Server: config})
		return n.Addr(), peer.Run(t, n.Run)
	}
	first, end := run()
	var others []*client
	for range 2 {
		addr := startNode(t, func(c *server.Config) {
			c.ClusterEnabled, c.Cluster.Control, c.Cluster.TimeoutMillis, c.Cluster.Join = true, server.ControlRaft, peer.DetectionMillis, first
		})
		c := dialMember(t, addr, "")
		awaitReply(t, c, "CLUSTER INFO", "cluster_state:ok")
		others = append(others, c)
	}
	a := dial(t, first)
	awaitReply(t, a, "CLUSTER INFO", "cluster_known_nodes:3")
	replica := others[0]
	replica.expect("CLUSTER REPLICATE "+a.do("CLUSTER MYID")[5:45], "+OK\r\n")
	awaitReply(t, replica, "INFO replication", "master_link_status:up")
	a.expect("SET key value", "+OK\r\n")
	a.expect("WAIT 1 0", ":1\r\n")
	awaitReply(t, others[1], "CLUSTER SHARDS", "replication-offset") // the third node is in the cluster, too

	end()
	again, end := run()
	defer func() { end() }()
	awaitReply(t, replica, "ROLE", "master")
	awaitReply(t, replica, "GET key", "value")
	b := dialMember(t, again, "")
	awaitReply(t, b, "ROLE", "slave")
	awaitReply(t, b, "INFO replication", "master_link_status:up")
	b.expect("READONLY", "+OK\r\n")
	awaitReply(t, b, "GET key", "value")
	replica.expect("SET key other", "+OK\r\n")
}

// TestRaftOverHTTP forms a cluster of two nodes through the HTTP interface,
// and gives some slots to the second node.
func TestRaftOverHTTP(t *testing.T) {
	t.Parallel()
	var addrs []string
	for range 2 {
		addrs = append(addrs, startNode(t, func(c *server.Config) { c.ClusterEnabled, c.Cluster.Control = true, server.ControlRaft }))
	}
	ask := func(method, path, body string) string {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), method, "http://"+addrs[0]+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/json")
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode >= http.StatusBadRequest {
			t.Fatalf("%s %s: %s %s, %v", method, path, answer.Status, text, err)
		}
		return string(text)
	}
	ask("POST", "/v1/cluster/create", fmt.Sprintf(`{"cluster_id": "two", "nodes": [%q, %q]}`, addrs[0], addrs[1]))
	ask("POST", "/v1/cluster/slots/allocate", fmt.Sprintf(`{"allocations": [{"node": %q, "slot_start": 5000, "slot_end": 6000}]}`, addrs[1]))
	b := dial(t, addrs[1])
	awaitReply(t, b, "SET bar 2", "+OK") // slot 5061
	if slot := ask("GET", "/v1/cluster/slots/5061", ""); !strings.Contains(slot, addrs[1]) {
		t.Error(slot)
	}
}

// TestOtherSlotCounts checks clusters with fewer or more than 16384 slots.
// Clients always compute a key's slot modulo 16384. They must find all keys,
// even after slots have moved.
func TestOtherSlotCounts(t *testing.T) {
	t.Parallel()
	for _, count := range []slot.Count{1024, 32768} {
		var addrs []string
		for range 2 {
			config := testConfig(t)
			config.ClusterEnabled, config.Cluster.Control, config.Cluster.File = true, server.ControlRaft, "raft.db"
			if len(addrs) > 0 {
				config.Cluster.Join = addrs[0]
			}
			addrs = append(addrs, startConfigured(t, Config{Server: config, Slots: count}))
		}
		a, b := dial(t, addrs[0]), dial(t, addrs[1])
		awaitReply(t, a, "CLUSTER INFO", "cluster_known_nodes:2\r\n")
		awaitReply(t, b, "CLUSTER INFO", "cluster_state:ok")
		a.expect("SET foo 1", "+OK\r\n") // slot 12182
		a.expect("SET bar 2", "+OK\r\n") // slot 5061
		a.expect("CLUSTER KEYSLOT foo", ":12182\r\n")
		a.expect("CLUSTER COUNTKEYSINSLOT 12182", ":1\r\n")
		a.expect("CLUSTER COUNTKEYSINSLOT 12181", ":0\r\n")
		moveSlots(t, a, b, "12176 12191")
		awaitReply(t, a, "GET foo", "-MOVED 12182 "+addrs[1])
		awaitReply(t, b, "GET foo", "1")
		awaitReply(t, a, "CLUSTER NODES", "connected 12176-12191\n")
		awaitReply(t, a, "CLUSTER NODES", "connected 0-12175 12192-16383\n")
		if got := a.do("CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE " + b.do("CLUSTER MYID")[5:45]); strings.HasPrefix(got, "-ERR slots 5061 cannot move alone") != (count < slot.DefaultCount) {
			t.Errorf("%d slots: %s", count, got)
		}
	}
}
