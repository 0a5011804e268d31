package node

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// startReplica starts a node that is a replica of the server at addr. It
// returns the node's address.
func startReplica(t *testing.T, addr string, change func(*server.Config)) (replica string) {
	t.Helper()
	host, port, _ := net.SplitHostPort(addr)
	return startLogged(t, func(c *server.Config) {
		if err := c.SetParameter("replicaof", host+" "+port); err != nil {
			t.Fatal(err)
		}
		c.Loops = 2
		if change != nil {
			change(c)
		}
	}, slog.New(slog.NewTextHandler(t.Output(), nil)))
}

// startReal starts a real server that allows DEBUG, and sends its data to a new
// replica at once. It returns the server's address.
func startReal(t *testing.T, args ...string) (addr string) {
	t.Helper()
	return peer.Redis7.Start(t, append([]string{"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}, args...)...)
}

const linked = "master_link_status:up"

// In TestNodeFollowsRedis, a node becomes a replica of a real server while the
// data change. A second node replicates the first. All three must end up with
// the same data. Broken connections must not cause another full sync.
func TestNodeFollowsRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless "+diskless, func(t *testing.T) {
			addr := startReal(t, "--repl-diskless-sync", diskless)
			theirs := peer.Dial(t, addr)
			change(theirs, peer.NewLoad(1, 50, ""), 2000)
			var working sync.WaitGroup
			for seed := range uint64(2) {
				c := peer.Dial(t, addr)
				working.Go(func() { change(c, peer.NewLoad(2+seed, 50, ""), 3000) })
			}
			first := startReplica(t, addr, nil)
			ours := peer.Dial(t, first)
			ours.Await(linked, "INFO", "replication")
			behind := peer.Dial(t, startReplica(t, first, func(c *server.Config) { c.Replica.DisklessLoad = "on-empty-db" }))
			behind.Await(linked, "INFO", "replication")
			working.Wait()
			untilEqual(t, ours, theirs)
			untilEqual(t, behind, theirs)
			load := peer.NewLoad(9, 50, "")
			for cut := range 3 {
				change(theirs, load, 100)
				theirs.Do("CLIENT", "KILL", "TYPE", "replica")
				change(theirs, load, 100)
				theirs.Await(fmt.Sprintf("sync_partial_ok:%d\r\n", cut+1), "INFO", "stats")
			}
			untilEqual(t, ours, theirs)
			untilEqual(t, behind, theirs)
			theirs.Await("sync_full:1\r\n", "INFO", "stats")
			ours.Await("sync_full:1\r\n", "INFO", "stats")
			theirs.Do("SET", "last", "change")
			if got := string(theirs.Do("WAIT", "1", "0")); got != ":1\r\n" {
				t.Errorf("WAIT on the primary = %q, want 1", got)
			}
		})
	}
}

// TestNodesSwapRoles makes a replica the new primary of its old primary and
// of the other replicas. None of them may need a full sync.
func TestNodesSwapRoles(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	small := func(c *server.Config) {
		c.Primary.PingSeconds, c.Dir = 1000, t.TempDir()
	}
	old := startNode(t, small)
	next := startReplica(t, old, small)
	nodes := []*peer.Conn{peer.Dial(t, old), peer.Dial(t, next), peer.Dial(t, startReplica(t, old, small)), startRealReplica(t, old)}
	for _, c := range nodes[1:] {
		c.Await(linked, "INFO", "replication")
	}
	load := peer.NewLoad(4, 50, "")
	change(nodes[0], load, 500)
	nodes[0].Do("CLIENT", "PAUSE", "100000", "WRITE") // the old primary must have no change that the new one lacks, not even the deletion of an expired key
	for _, c := range nodes[1:] {
		c.Await(fmt.Sprintf("slave_repl_offset:%d\r\n", offsetOf(t, nodes[0])), "INFO", "replication")
	}
	host, port, _ := net.SplitHostPort(next)
	if got := nodes[1].Text("REPLICAOF", "NO", "ONE"); got != "OK" {
		t.Fatal(got)
	}
	change(nodes[1], load, 500)
	for _, c := range []*peer.Conn{nodes[0], nodes[2], nodes[3]} {
		if got := c.Text("REPLICAOF", host, port); got != "OK" {
			t.Fatal(got)
		}
		if c == nodes[0] {
			c.Do("CLIENT", "UNPAUSE") // otherwise the pause would also hold back the new primary's changes
		}
		c.Await(linked, "INFO", "replication")
	}
	change(nodes[1], load, 500)
	for _, c := range []*peer.Conn{nodes[0], nodes[2], nodes[3]} {
		untilEqual(t, nodes[1], c)
	}
	nodes[1].Await("sync_full:0\r\nsync_partial_ok:3\r\n", "INFO", "stats")
	nodes[0].Await("-READONLY", "SET", "k", "v")
	if got := nodes[0].Text("REPLICAOF", host, port); got != "OK Already connected to specified master" {
		t.Error(got)
	}
}

// TestReplicaLeavesExpiryToItsPrimary checks that a replica hides an expired
// key from clients, but keeps it until the primary deletes it.
func TestReplicaLeavesExpiryToItsPrimary(t *testing.T) {
	t.Parallel()
	addr := startReal(t)
	theirs, ours := peer.Dial(t, addr), peer.Dial(t, startReplica(t, addr, nil))
	ours.Await(linked, "INFO", "replication")
	theirs.Do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	theirs.Do("SET", "k", "v", "PX", "100")
	ours.Await(":1\r\n", "DBSIZE")
	ours.Await("$-1\r\n", "GET", "k")
	ours.Await(":1\r\n", "DBSIZE")
	theirs.Await("$-1\r\n", "GET", "k") // reading the key makes the primary delete it
	ours.Await(":0\r\n", "DBSIZE")
}

// In TestReplicaRefusesFunctionLibraries, the primary has a function library,
// which slotbench does not support. The replica must name the library in its
// log, and must keep its old data.
func TestReplicaRefusesFunctionLibraries(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := startReal(t)
	theirs := peer.Dial(t, addr)
	load := func(name string) {
		theirs.Text("FUNCTION", "LOAD", "#!lua name="+name+"\nredis.register_function('f', function() return 1 end)")
	}
	load("events")
	log := new(testLog)
	host, port, _ := net.SplitHostPort(addr)
	ours := peer.Dial(t, startLogged(t, func(c *server.Config) { c.Dir = t.TempDir() }, slog.New(slog.NewTextHandler(log, nil))))
	ours.Do("SET", "k", "old")
	ours.Do("REPLICAOF", host, port)
	log.until(t, "events")
	ours.Await("\r\nold\r\n", "GET", "k")
	theirs.Text("FUNCTION", "DELETE", "events")
	ours.Await(linked, "INFO", "replication")
	ours.Await("$-1\r\n", "GET", "k")
	load("more")
	log.until(t, "FUNCTION")
}

// TestParametersOfReplicas checks the parameters masterauth,
// replica-serve-stale-data and replica-read-only.
func TestParametersOfReplicas(t *testing.T) {
	t.Parallel()
	addr := startReal(t, "--requirepass", "secret")
	theirs := peer.Dial(t, addr)
	theirs.Do("AUTH", "secret")
	theirs.Do("SET", "k", "v")
	ours := peer.Dial(t, startReplica(t, addr, func(c *server.Config) { c.Replica.ServeStale = false }))
	ours.Await("-MASTERDOWN Link with MASTER is down", "GET", "k")
	ours.Do("CONFIG", "SET", "masterauth", "secret")
	ours.Await("\r\nv\r\n", "GET", "k")
	ours.Await("-READONLY You can't write against a read only replica.", "SET", "own", "1")
	ours.Do("CONFIG", "SET", "replica-read-only", "no")
	ours.Await("+OK", "SET", "own", "1")
	theirs.Do("SET", "k", "w")
	ours.Await("\r\nw\r\n", "GET", "k")
	ours.Await(strings.Replace(addr, ":", " ", 1), "CONFIG", "GET", "replicaof")
}

// TestKilledLink checks that CLIENT KILL can close a replica's connection to
// its primary, as in Redis. The replica must then continue without a full sync.
func TestKilledLink(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := startReal(t)
	theirs, ours := peer.Dial(t, addr), peer.Dial(t, startReplica(t, addr, nil))
	ours.Await(linked, "INFO", "replication")
	if got := ours.Text("CLIENT", "KILL", "TYPE", "normal"); got != "0" {
		t.Errorf("CLIENT KILL TYPE normal = %s, want 0", got)
	}
	if got := ours.Text("CLIENT", "KILL", addr); got != "OK" {
		t.Errorf("CLIENT KILL by address = %s, want OK", got)
	}
	theirs.Await("sync_partial_ok:1\r\n", "INFO", "stats")
	ours.Await(linked, "INFO", "replication")
	if got := ours.Text("CLIENT", "KILL", "TYPE", "master"); got != "1" {
		t.Errorf("CLIENT KILL TYPE master = %s, want 1", got)
	}
	theirs.Await("sync_partial_ok:2\r\n", "INFO", "stats")
	theirs.Do("SET", "k", "v")
	ours.Await("\r\nv\r\n", "GET", "k")
}
