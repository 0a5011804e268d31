package node

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

// These tests play the source of a migration on a connection of their own. So they
// decide how far the import has come when something happens to the target.

// startSourceAndTarget starts two nodes that gossip. The target owns slot 16383.
func startSourceAndTarget(t *testing.T) (source, target string) {
	t.Helper()
	addrs := startPair(t, nil)
	return addrs[0], addrs[1]
}

// establishLine returns the command that offers slot 3300, which has the tag {b}.
func establishLine(t *testing.T, source string) string {
	t.Helper()
	return fmt.Sprintf("CLUSTER SYNCSLOTS ESTABLISH SOURCE %s NAME %s SLOTSRANGE 3300 3300", idOf(t, source), slot.NewID())
}

// beginImport begins an import, and returns the source's connection.
func beginImport(t *testing.T, source, target string) (stream *client) {
	t.Helper()
	stream = dial(t, target)
	stream.expect(establishLine(t, source), "+OK"+command.BulkSlots+"\r\n")
	stream.send(raw("CLUSTER", "SYNCSLOTS", "ACK"))
	return stream
}

// expectImportFailure waits until a node's import has failed for the given reason.
func expectImportFailure(t *testing.T, c *client, why string) {
	t.Helper()
	if move := awaitMoveEnd(t, c); move["state"] != "failed" || !strings.Contains(move["message"], why) {
		t.Fatalf("import = %v, want state failed with %q", move, why)
	}
}

func TestPausedTargetTakesNoSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startSourceAndTarget(t)
	to, stream := dial(t, target), beginImport(t, source, target)
	stream.send(raw("SET", "{b}1", "v"))
	stream.send(raw("CLUSTER", "SYNCSLOTS", "SNAPSHOT-EOF"))
	stream.send(raw("CLUSTER", "SYNCSLOTS", "PAUSED"))
	for message := stream.reply(); !strings.Contains(message, "REQUEST-FAILOVER"); message = stream.reply() {
		if message == "" {
			t.Fatal("the target has closed the connection")
		}
	}
	to.expect("CLIENT PAUSE 3600000 WRITE", "+OK\r\n")
	_, _ = stream.conn.Write(raw("CLUSTER", "SYNCSLOTS", "FAILOVER-GRANTED")) // on a busy machine, the request may have expired
	testkit.Until(t, "the grant is used or expires", func() bool { return !strings.HasPrefix(lastMove(t, to)["state"], "failover-") })
	if move := lastMove(t, to); move["state"] == "success" {
		t.Fatalf("import during the pause = %v, want no takeover", move)
	}
	to.expect("CLIENT UNPAUSE", "+OK\r\n")
	expectImportFailure(t, to, "Timed out")
	to.expect("DBSIZE", ":0\r\n")
}

func TestShutdownEndsImports(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startSourceAndTarget(t)
	to := dial(t, target)
	dial(t, target).send(raw("PSYNC", "?", "-1")) // a replica that confirms nothing
	awaitReply(t, to, "INFO replication", "state=online")
	beginImport(t, source, target).send(raw("SET", "{b}1", "v"))
	awaitKeys(t, to, 1)

	to.expect("CONFIG SET shutdown-timeout 3600", "+OK\r\n")
	dial(t, target).send(raw("SHUTDOWN", "NOSAVE"))
	expectImportFailure(t, to, "shutting down")
	to.expect("DBSIZE", ":0\r\n")
	to.expect("CLIENT UNPAUSE", "+OK\r\n") // ends only CLIENT PAUSE
	to.expect(establishLine(t, source), "-ERR The target node is shutting down\r\n")

	awaitReply(t, to, "SHUTDOWN ABORT", "+OK")
	awaitReply(t, to, "SET 6ZJ v", "+OK") // waits until the shutdown has ended its pause
	beginImport(t, source, target)
}

func TestTargetWithoutReplicasTakesNoSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startSourceAndTarget(t)
	to := dial(t, target)
	beginImport(t, source, target).send(raw("SET", "{b}1", "v"))
	awaitKeys(t, to, 1)
	to.expect("CONFIG SET min-replicas-to-write 1", "+OK\r\n")
	expectImportFailure(t, to, "min-replicas-to-write")
	to.expect("DBSIZE", ":0\r\n")
	to.expect(establishLine(t, source), "-ERR "+command.ErrImportReplicas.Error()+"\r\n")
}

func TestReplicateEndsImports(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startSourceAndTarget(t)
	to := dial(t, target)
	beginImport(t, source, target)
	to.expect("CLUSTER DELSLOTS 16383", "+OK\r\n")
	to.expect("CLUSTER REPLICATE "+idOf(t, source), "+OK\r\n")
	expectImportFailure(t, to, "become a replica")
}

// TestFailoverDropsOnlyAbandonedKeys replaces a target that has received keys of two
// slots: one in an atomic migration, the other as from MIGRATE. Both nodes must
// delete the first key, which the source still has, and keep the second.
func TestFailoverDropsOnlyAbandonedKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	source, target := startSourceAndTarget(t)
	third := startGossiping(t, 1, nil)[0]
	to, replica := dial(t, target), dial(t, third)
	cluster := peer.DialCluster(t, source, target, third)
	cluster.Meet()
	cluster.Replicate(2, 1)

	// The slot of the second key had a failed atomic migration before.
	failed := dial(t, target)
	failed.do(strings.ReplaceAll(establishLine(t, source), " 3300", " 15495"))
	failed.send(raw("SET", "{a}old", "v"))
	awaitKeys(t, replica, 1)
	failed.closeWrite()
	expectImportFailure(t, to, "Connection lost")

	beginImport(t, source, target).send(raw("SET", "{b}1", "v"))
	awaitKeys(t, to, 1)
	to.expect("CLUSTER SETSLOT 15495 IMPORTING "+idOf(t, source), "+OK\r\n")
	to.do("ASKING")
	to.expect("SET {a}1 v", "+OK\r\n")
	awaitKeys(t, replica, 2)

	replica.expect("CLUSTER FAILOVER TAKEOVER", "+OK\r\n")
	expectImportFailure(t, to, "become a replica")
	for _, c := range []*client{replica, to} {
		awaitReply(t, c, "KEYS *", "*1\r\n"+bulk("{a}1"))
	}
}
