package node

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// startGossiping starts nodes that gossip, each alone in its own cluster.
// It returns their addresses. If change is not nil, it is applied to each
// node's configuration.
func startGossiping(t *testing.T, nodes int, change func(*server.Config)) []string {
	t.Helper()
	addrs := make([]string, nodes)
	for i := range addrs {
		addrs[i] = startNode(t, func(c *server.Config) {
			c.ClusterEnabled = true
			if change != nil {
				change(c)
			}
		})
	}
	return addrs
}

// createCluster joins nodes into a cluster of primaries with equal shares.
func createCluster(t *testing.T, addrs []string) {
	t.Helper()
	peer.DialCluster(t, addrs...).Form(peer.EvenSlots(len(addrs))...)
}

// awaitReply repeats a command until the reply contains want.
func awaitReply(t testing.TB, c *client, line, want string) {
	t.Helper()
	testkit.Eventually(t, func() error {
		if got := c.try(line); !strings.Contains(got, want) {
			return fmt.Errorf("%s still answers %q, want %q", line, got, want)
		}
		return nil
	})
}

// promote makes the client's node, a replica, the primary.
func (c *client) promote(t testing.TB) {
	t.Helper()
	peer.Promote(t, func() { c.try("CLUSTER FAILOVER") }, func() bool { return strings.Contains(c.try("ROLE"), "master") })
}

// try is like do, but opens another connection if the node has closed this one.
func (c *client) try(line string) string {
	got := c.do(line)
	if got == "" && c.redial != nil {
		c.redial()
	}
	return got
}

// TestRedisCLICreatesACluster uses redis-cli to create a cluster with replicas.
// The key that it writes must be readable at one replica.
func TestRedisCLICreatesACluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addrs := startGossiping(t, 6, nil)
	cli := peer.Redis7.CLI(t)
	args := append([]string{"--cluster", "create"}, addrs...)
	if out := runTool(t, "", cli, append(args, "--cluster-replicas", "1", "--cluster-yes")...); !strings.Contains(out, "All 16384 slots covered") {
		t.Fatal(out)
	}
	for _, addr := range addrs {
		awaitReply(t, dial(t, addr), "CLUSTER INFO", "cluster_state:ok")
	}
	if got := runTool(t, "", cli, "-c", "-p", portOf(t, addrs[0]), "SET", "key", "value"); !strings.Contains(got, "OK") {
		t.Fatal(got)
	}
	replicas, copies := 0, 0
	for _, addr := range addrs {
		c := dial(t, addr)
		if strings.Contains(c.do("CLUSTER NODES"), "myself,master") {
			continue
		}
		replicas++
		awaitReply(t, c, "INFO replication", "master_link_status:up")
		c.expect("READONLY", "+OK\r\n")
		if !strings.HasPrefix(c.do("GET key"), "-MOVED ") {
			awaitReply(t, c, "GET key", "value")
			copies++
		}
	}
	if replicas != 3 || copies != 1 {
		t.Errorf("%d replicas and %d copies of the key, want 3 and 1", replicas, copies)
	}
}

// files returns the names of the files in a folder.
func files(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// TestDflyClusterConfigEndsGossip sends a topology with DFLYCLUSTER CONFIG. A
// node that is alone in its cluster must accept it, stop gossiping and remove
// its file. A member of a larger cluster must refuse it.
func TestDflyClusterConfigEndsGossip(t *testing.T) {
	dir := t.TempDir()
	addr := startGossiping(t, 1, func(c *server.Config) { c.Dir = dir })[0]
	c := dial(t, addr)
	id := c.do("CLUSTER MYID")[5:45]
	c.expect("CLUSTER ADDSLOTS 1", "+OK\r\n")
	if got := files(t, dir); len(got) != 1 {
		t.Errorf("files %q, want only nodes.conf", got)
	}
	c.expect("CLUSTER REPLICATE "+id, "-ERR Can't replicate myself\r\n")
	config := fmt.Sprintf(`[{"slot_ranges":[{"start":0,"end":16383}],"master":{"id":"%s","ip":"127.0.0.1","port":%s},"replicas":[]}]`, id, portOf(t, addr))
	c.send(raw("DFLYCLUSTER", "CONFIG", config))
	if got := c.reply(); got != "+OK\r\n" {
		t.Fatal(got)
	}
	c.expect("CLUSTER REPLICATE "+id, "-ERR CLUSTER REPLICATE is not supported: nodes learn of each other by DFLYCLUSTER CONFIG\r\n")
	c.expect("CLUSTER NODES", bulk(fmt.Sprintf("%s %s@0 myself,master - 0 0 1 connected 0-16383\n", id, addr)))
	c.expect("SET key value", "+OK\r\n")
	if got := files(t, dir); len(got) > 0 {
		t.Errorf("a node with a pushed configuration left the files %q, want none", got)
	}

	pair := startGossiping(t, 2, nil)
	member := dial(t, pair[0])
	peer.DialCluster(t, pair...).Meet()
	member.send(raw("DFLYCLUSTER", "CONFIG", config))
	if got := member.reply(); !strings.HasPrefix(got, "-ERR This node's topology is not pushed from outside") {
		t.Error(got)
	}
}

// TestGossipingNodeRestarts checks that a node keeps its id, epoch and slots
// across a restart, even on another port. A second node must not be able to use
// the same file.
func TestGossipingNodeRestarts(t *testing.T) {
	t.Parallel()
	config := server.DefaultConfig(1)
	config.Bind, config.Port, config.Dir, config.ClusterEnabled, config.Cluster.File = []string{"127.0.0.1"}, 0, t.TempDir(), true, "nodes.conf"
	var before string
	for range 2 {
		n := newNode(t, Config{Server: config})
		if second, err := New(Config{Server: config}); before != "" && err == nil {
			_ = second.Close()
			t.Error("a second node opened the same nodes.conf; want an error")
		} else if err == nil {
			_ = second.Close()
		}
		end := peer.Run(t, n.Run)
		c := dial(t, n.Addr())
		if before == "" {
			c.expect("CLUSTER SET-CONFIG-EPOCH 7", "+OK\r\n")
			c.expect("CLUSTER ADDSLOTSRANGE 0 16383", "+OK\r\n")
		}
		awaitReply(t, c, "CLUSTER INFO", "cluster_state:ok")
		c.expect("SET key value", "+OK\r\n")
		fields := strings.Fields(c.do("CLUSTER NODES"))
		now := strings.Join(append(fields[1:2], fields[7:]...), " ")
		if !strings.HasSuffix(now, " 7 connected 0-16383") || before != "" && now != before {
			t.Errorf("CLUSTER NODES shows %q (before the restart: %q); want the same id, epoch 7 and all slots", now, before)
		}
		before = now
		end()
	}
}

// TestConfigSetDuringFailovers sends CONFIG SET continuously while a replica
// and its primary swap roles.
func TestConfigSetDuringFailovers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addrs := startGossiping(t, 4, nil)
	cluster := peer.DialCluster(t, addrs...)
	cluster.Form(peer.EvenSlots(3)...)
	cluster.Replicate(3, 0)
	replica, primary := dial(t, addrs[3]), dial(t, addrs[0])
	settings, ended := dial(t, addrs[3]), make(chan struct{})
	stop := make(chan struct{})
	go func() {
		defer close(ended)
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
			}
			settings.send(raw("CONFIG", "SET", "cluster-node-timeout", fmt.Sprint(15000+i%2)))
			if got := settings.reply(); got != "+OK\r\n" {
				t.Errorf("CONFIG SET: %q", got)
				return
			}
		}
	}()
	replica.promote(t)
	awaitReply(t, primary, "ROLE", "slave")
	close(stop)
	<-ended
	awaitReply(t, primary, "CONFIG GET replicaof", portOf(t, addrs[3]))
	awaitReply(t, replica, "CONFIG GET replicaof", "$0\r\n\r\n")
}
