package node

import (
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// sameAnswers sends the commands in lines to a real server and to a node. The
// replies must be the same.
func sameAnswers(t *testing.T, theirs, ours *peer.Conn, lines ...string) {
	t.Helper()
	for _, line := range lines {
		words, _ := resp.SplitWords([]byte(line), nil)
		args := make([]string, len(words))
		for i, word := range words {
			args[i] = string(word)
		}
		if want, got := theirs.Do(args...), ours.Do(args...); string(want) != string(got) {
			t.Errorf("%s\n     Redis: %q\n slotbench: %q", line, want, got)
		}
	}
}

// TestScriptsOnClusterReplicasAsRedis attaches a real replica and a slotbench
// replica to the same primary in a cluster. Both must give the same replies to
// scripts and transactions.
func TestScriptsOnClusterReplicasAsRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cluster := peer.DialCluster(t, startReal(t, "--cluster-enabled", "yes"), startReal(t, "--cluster-enabled", "yes"), startGossiping(t, 1, nil)[0])
	cluster.Form("0-16383")
	cluster[0].Text("SET", "k", "v")
	cluster.Replicate(1, 0)
	cluster.Replicate(2, 0)
	for _, mode := range []string{"READWRITE", "READONLY"} {
		sameAnswers(t, cluster[1], cluster[2], mode,
			`EVAL "return redis.call('get', KEYS[1])" 1 k`,
			`EVAL "return redis.call('set', KEYS[1], 1)" 1 k`,
			`EVAL "#!lua\nreturn redis.call('get', KEYS[1])" 1 k`,
			`EVAL "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])" 1 k`,
			`EVAL_RO "return redis.call('get', KEYS[1])" 1 k`,
			"SET k 1", "MULTI", "SET k 1", "GET k", "EXEC", "MULTI", "GET k", "EXEC")
	}
}

// TestScriptsOnAStaleReplicaAsRedis checks that a real replica and a slotbench
// replica refuse the same commands and scripts when they have lost their
// primary and may not serve stale data.
func TestScriptsOnAStaleReplicaAsRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := startReal(t)
	theirs, ours := startRealReplica(t, addr), peer.Dial(t, startReplica(t, addr, nil))
	first := peer.Dial(t, addr)
	first.Text("SET", "k", "v")
	for _, c := range []*peer.Conn{theirs, ours} {
		c.Await(linked, "INFO", "replication")
		c.Await("\r\nv\r\n", "GET", "k")
		c.Text("CONFIG", "SET", "replica-serve-stale-data", "no")
	}
	first.Send([]string{"SHUTDOWN", "NOSAVE"})
	for _, c := range []*peer.Conn{theirs, ours} {
		c.Await("master_link_status:down", "INFO", "replication")
	}
	sameAnswers(t, theirs, ours, "GET k",
		`EVAL "return redis.call('get', 'k')" 0`,
		`EVAL "#!lua flags=allow-stale,no-writes\nreturn redis.call('get', 'k')" 0`,
		`EVAL "#!lua flags=allow-stale,no-writes\nreturn redis.pcall('get', 'k')" 0`,
		`EVAL "#!lua flags=allow-stale,no-writes\nreturn redis.call('echo', 'k')" 0`,
		`EVAL "#!lua flags=allow-stale,no-writes\nreturn 1" 0`,
		`EVAL "#!lua flags=allow-stale\nreturn redis.call('set', 'k', 1)" 0`,
		`EVAL "#!lua flags=no-writes\nreturn 1" 0`)
}

// TestClusterReplicaContinuesAfterRestart checks that a replica in a cluster
// requests only the missed changes after a restart, and not all data.
func TestClusterReplicaContinuesAfterRestart(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr, dir, at := startReal(t, "--cluster-enabled", "yes"), t.TempDir(), 0
	theirs := peer.Dial(t, addr)
	theirs.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	theirs.Await("cluster_state:ok", "CLUSTER", "INFO")
	theirs.Text("SET", "a", "1")
	configure := func(c *server.Config) {
		saveAtEnd(dir, c)
		c.ClusterEnabled, c.Port = true, at
		c.Cluster.File = "nodes.conf"
	}
	t.Run("run", func(t *testing.T) {
		replica := startNode(t, configure)
		at, _ = strconv.Atoi(portOf(t, replica))
		ours := peer.Dial(t, replica)
		cluster := peer.Cluster{peer.Dial(t, addr), ours}
		cluster.Meet()
		cluster.Replicate(1, 0)
		ours.Text("READONLY")
		ours.Await("\r\n1\r\n", "GET", "a")
	})
	theirs.Text("SET", "b", "2")
	ours := peer.Dial(t, startNode(t, configure))
	ours.Text("READONLY")
	ours.Await(linked, "INFO", "replication")
	ours.Await("$1\r\n2", "GET", "b")
	if got := theirs.Text("INFO", "stats"); !strings.Contains(got, "sync_full:1\r\n") || !strings.Contains(got, "sync_partial_ok:1\r\n") {
		t.Errorf("after the replica's restart, want one full and one partial sync; the primary reports\n%s", got)
	}
}

// TestSmallSyncsGoUnnoticed runs full syncs of a small data set. Meanwhile, a
// client of the replica must get no error, and must find all keys.
func TestSmallSyncsGoUnnoticed(t *testing.T) {
	testkit.Long(t)
	before := loadPatience
	t.Cleanup(func() { loadPatience = before })
	loadPatience = time.Hour // this machine may be busy
	addr := startReal(t)
	theirs, replica := peer.Dial(t, addr), startReplica(t, addr, nil)
	ours, reader := peer.Dial(t, replica), peer.Dial(t, replica)
	theirs.Text("SET", "k", "v")
	ours.Await("\r\nv\r\n", "GET", "k")
	over, read := make(chan struct{}), make(chan string, 1)
	go func() {
		for {
			select {
			case <-over:
				read <- "v"
				return
			default:
			}
			if got := string(reader.Do("GET", "k")); got != bulk("v") {
				read <- got
				return
			}
		}
	}()
	host, port, _ := net.SplitHostPort(addr)
	for range 10 {
		ours.Text("REPLICAOF", "NO", "ONE")
		ours.Text("SET", "own", "change") // this change makes a full sync necessary
		ours.Text("REPLICAOF", host, port)
		ours.Await(linked, "INFO", "replication")
		ours.Await("$-1", "GET", "own")
	}
	close(over)
	if got := <-read; got != "v" {
		t.Errorf("GET during a sync = %q, want the value v", got)
	}
}
