package node

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/server"
)

// saveAtEnd configures a node that saves its data in dir when it ends. The node
// sends no pings to its replicas, so that only changes advance the replication
// offset.
func saveAtEnd(dir string, c *server.Config) {
	c.Dir, c.Saving.Points, c.Debug = dir, []server.SavePoint{{Seconds: 3600, Changes: 1}}, "yes"
	c.Primary.PingSeconds = 3600
}

// TestReplicaContinuesAfterRestart checks that a replica requests only the
// missed changes after a restart, and not all data.
func TestReplicaContinuesAfterRestart(t *testing.T) {
	t.Parallel()
	addr, dir := startReal(t), t.TempDir()
	theirs := peer.Dial(t, addr)
	configure := func(c *server.Config) { saveAtEnd(dir, c) }
	theirs.Do("SET", "a", "1")
	t.Run("run", func(t *testing.T) {
		ours := peer.Dial(t, startReplica(t, addr, configure))
		ours.Await(linked, "INFO", "replication")
		theirs.Do("SET", "b", "2")
		ours.Await("\r\n2\r\n", "GET", "b")
	})
	theirs.Do("SET", "c", "3")
	ours := peer.Dial(t, startReplica(t, addr, configure))
	ours.Await("\r\n3\r\n", "GET", "c")
	untilEqual(t, theirs, ours)
	if got := theirs.Text("INFO", "stats"); !strings.Contains(got, "sync_full:1\r\n") || !strings.Contains(got, "sync_partial_ok:1\r\n") {
		t.Errorf("after the replica's restart, want one full and one partial sync; the primary reports\n%s", got)
	}
}

// TestReplicasContinueAfterPrimaryRestart restarts a primary. Its replicas
// must continue without a full sync, and must delete the keys that have expired
// meanwhile.
func TestReplicasContinueAfterPrimaryRestart(t *testing.T) {
	peer.Redis7.Binary(t) // skips here, since the subtest cannot skip its parent
	dir, addr := t.TempDir(), ""
	configure := func(c *server.Config) {
		saveAtEnd(dir, c)
		if _, port, err := net.SplitHostPort(addr); err == nil {
			c.Port, _ = strconv.Atoi(port)
		}
	}
	var theirs *peer.Conn
	outer := t
	t.Run("run", func(t *testing.T) {
		addr = startNode(t, configure)
		ours := peer.Dial(t, addr)
		theirs = startRealReplica(outer, addr)
		ours.Do("SET", "a", "1")
		theirs.Await("\r\n1\r\n", "GET", "a")
		ours.Text("DEBUG", "SET-ACTIVE-EXPIRE", "0")
		ours.Do("SET", "due", "v", "PX", "20")
		theirs.Await(":2\r\n", "DBSIZE")
		theirs.Await("$-1\r\n", "GET", "due")
		theirs.Await(":2\r\n", "DBSIZE")
	})
	ours := peer.Dial(t, startNode(t, configure))
	theirs.Await("master_link_status:up", "INFO", "replication")
	ours.Do("SET", "b", "2")
	theirs.Await("\r\n2\r\n", "GET", "b")
	theirs.Await(":2\r\n", "DBSIZE")
	untilEqual(t, ours, theirs)
	if got := ours.Text("INFO", "stats"); !strings.Contains(got, "sync_full:0\r\n") || !strings.Contains(got, "sync_partial_ok:1\r\n") {
		t.Errorf("after the primary's restart, want one partial sync and no full sync; it reports\n%s", got)
	}
}

// TestShutdownWaitsForReplicas checks that SHUTDOWN waits for a replica that
// has not acknowledged all changes. After SHUTDOWN ABORT, the node must
// continue.
func TestShutdownWaitsForReplicas(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir) // Main changes the working directory; this restores it after the test
	addr, code := runMain(t, t.Context(), "--dir", dir, "--shutdown-timeout", "1000000", "--repl-diskless-sync-delay", "0")
	ours := peer.Dial(t, addr)
	ours.Text("SET", "k", "v")
	replica := syncFakeReplica(t, addr)
	ours.Text("SET", "k", "w")
	leaving := peer.Dial(t, addr)
	leaving.Send([]string{"SHUTDOWN"})
	for string(ours.Do("SHUTDOWN", "ABORT")) != "+OK\r\n" { // repeat until SHUTDOWN is waiting
	}
	if got := string(leaving.Receive()); !strings.HasPrefix(got, "-ERR Errors trying to SHUTDOWN") {
		t.Errorf("reply to the aborted SHUTDOWN = %q, want an error", got)
	}
	if got := ours.Text("SET", "k", "x"); got != "OK" {
		t.Errorf("SET after SHUTDOWN ABORT = %q, want OK", got)
	}
	leaving.Send([]string{"SHUTDOWN"})
	replica.acknowledge(offsetOf(t, ours) + 1000) // a high offset, which also covers the requests for acknowledgements that will follow
	if got := <-code; got != exitOK {
		t.Errorf("exit code = %d, want %d", got, exitOK)
	}
}
