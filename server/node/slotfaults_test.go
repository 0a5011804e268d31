package node

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server"
	"slotbench/server/internal/command"
)

// startFilledPair starts a cluster of two nodes, and adds keys to the first
// one. About half of the keys are in the slots 0 to 8191. target is the second
// node's id.
func startFilledPair(t *testing.T, keys int) (from, to *client, target string) {
	t.Helper()
	addrs := startPair(t, func(c *server.Config) { c.Debug = "yes" })
	from, to = dial(t, addrs[0]), dial(t, addrs[1])
	from.expect(fmt.Sprintf("DEBUG POPULATE %d key 5000", keys), "+OK\r\n")
	return from, to, to.do("CLUSTER MYID")[len("$40\r\n"):][:40]
}

// awaitMoveEnd waits until a node's newest migration has ended, and returns the
// fields that describe it.
func awaitMoveEnd(t testing.TB, c *client) (move map[string]string) {
	t.Helper()
	testkit.Eventually(t, func() error {
		move = lastMove(t, c)
		switch move["state"] {
		case "success", "failed", "cancelled":
			return nil
		}
		return fmt.Errorf("the migration has not ended: %v", move)
	})
	return move
}

// awaitKeys waits until a node has the given number of keys.
func awaitKeys(t *testing.T, c *client, keys int) {
	t.Helper()
	awaitReply(t, c, "DBSIZE", fmt.Sprintf(":%d\r\n", keys))
}

// TestCancelledMovesLeaveAllKeys cancels migrations after varying delays.
// Afterwards, each key must be on the node that owns its slot, and only there.
func TestCancelledMovesLeaveAllKeys(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	const keys = 2000
	from, to, target := startFilledPair(t, keys)
	cancelled := 0
	for round := 0; round < 6 || cancelled == 0; round++ {
		from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 0 8191 NODE "+target, "+OK\r\n")
		for range round { // wait a little longer in each round
			lastMove(t, from)
		}
		from.do("CLUSTER CANCELSLOTMIGRATIONS")
		if awaitMoveEnd(t, from)["state"] == "success" {
			awaitMoveEnd(t, to)
			moveSlots(t, to, from, "0 8191")
		} else {
			cancelled++
		}
		awaitKeys(t, to, 0)
		awaitKeys(t, from, keys)
	}
	from.expect("SET key:1 anew", "+OK\r\n")
}

// TestTargetsAskForSlots moves slots with CLUSTER MIGRATION IMPORT, the command
// of Redis 8.4, which is sent to the target.
func TestTargetsAskForSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const keys = 200
	from, to, _ := startFilledPair(t, keys)
	for args, answer := range map[string]string{ // the error that Redis 8.8 returns for each command
		"IMPORT 0 10":         "this node is already the owner of the slot range",
		"IMPORT 5":            "wrong number of arguments for 'cluster|migration' command",
		"IMPORT 5 6 7":        "wrong number of arguments for 'cluster|migration' command",
		"IMPORT 5 x":          "Invalid or out of range slot",
		"IMPORT 5 4":          "start slot number 5 is greater than end slot number 4",
		"IMPORT 0 10 20000 1": "Invalid or out of range slot",
		"IMPORT 7 7 8 9 9 9":  "Slot 9 specified multiple times",
		"IMPORT 10 16383":     "slots belong to different source nodes",
		"STATUS ID":           "wrong number of arguments for 'cluster|migration' command",
		"STATUS ALL x":        "wrong number of arguments for 'cluster|migration' command",
		"STATUS none":         "unknown argument",
		"CANCEL none":         "unknown argument",
		"CANCEL ID x y":       "wrong number of arguments for 'cluster|migration' command",
		"LIST ALL":            "unknown argument",
	} {
		from.expect("CLUSTER MIGRATION "+args, "-ERR "+answer+"\r\n")
	}
	task := to.do("CLUSTER MIGRATION IMPORT 0 8191 9000 16382")[len("$40\r\n"):][:40]
	awaitReply(t, to, "CLUSTER MIGRATION STATUS ID "+task, "completed")
	here, _ := strconv.Atoi(strings.Trim(to.do("DBSIZE"), ":\r\n"))
	if here == 0 || here == keys {
		t.Errorf("%d of %d keys moved, want some but not all", here, keys)
	}
	awaitKeys(t, from, keys-here)
	awaitReply(t, from, "CLUSTER MIGRATION STATUS ALL", "completed")
	awaitReply(t, to, "CLUSTER MIGRATION STATUS ALL", "$7\r\nretries\r\n:0\r\n$11\r\ncreate_time\r\n:1")
	awaitReply(t, from, "CLUSTER NODES", "0-8191 9000-16383")
	to.expect("CLUSTER MIGRATION CANCEL ALL", ":0\r\n")
}

// TestMovesEndWithTheirNodes interrupts migrations: the target or the source
// shuts down, the target runs out of memory, or FLUSHALL deletes the keys.
func TestMovesEndWithTheirNodes(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const keys = 2000
	begin := func(t *testing.T) (from, to *client) {
		from, to, target := startFilledPair(t, keys)
		from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 0 8191 NODE "+target, "+OK\r\n")
		return from, to
	}
	t.Run("target", func(t *testing.T) {
		t.Parallel()
		from, to := begin(t)
		to.send(raw("SHUTDOWN", "NOSAVE"))
		if move := awaitMoveEnd(t, from); move["state"] != "failed" {
			t.Errorf("migration = %v, want state failed", move)
		}
		awaitKeys(t, from, keys)
		from.expect("SET key:1 anew", "+OK\r\n")
	})
	t.Run("source", func(t *testing.T) {
		t.Parallel()
		from, to := begin(t)
		testkit.Until(t, "the target has begun the import", func() bool { return strings.Contains(to.do("CLUSTER GETSLOTMIGRATIONS"), "IMPORT") })
		from.send(raw("SHUTDOWN", "NOSAVE"))
		if move := awaitMoveEnd(t, to); move["state"] == "failed" {
			awaitKeys(t, to, 0)
		}
	})
	t.Run("full", func(t *testing.T) {
		t.Parallel()
		from, to, target := startFilledPair(t, keys)
		to.expect("CONFIG SET maxmemory 1", "+OK\r\n")
		from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 0 8191 NODE "+target, "+OK\r\n")
		awaitMoveEnd(t, from)
		if move := awaitMoveEnd(t, to); !strings.Contains(move["message"], "OOM") {
			t.Errorf("migration = %v, want an OOM message", move)
		}
		awaitKeys(t, to, 0)
		awaitKeys(t, from, keys)
	})
	t.Run("emptied", func(t *testing.T) {
		t.Parallel()
		from, to := begin(t)
		from.expect("FLUSHALL", "+OK\r\n")
		move := awaitMoveEnd(t, from)
		if sent, _ := strconv.Atoi(move["keys"]); move["state"] == "failed" && !strings.Contains(move["message"], "flushed") {
			t.Errorf("migration = %v (%d keys sent), want a message that mentions the flush", move, sent)
		}
		if move["state"] == "failed" {
			awaitKeys(t, to, 0)
		}
	})
}

// TestKilledTargetDeletesReceivedKeys kills a node that has received keys, but
// does not own their slots yet. After a restart, the node must have neither the
// keys nor the slots.
func TestKilledTargetDeletesReceivedKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	start := func(port string) (*exec.Cmd, string) {
		cmd, addr, _ := startChild(t, "--port", port, "--dir", dir, "--bind", "127.0.0.1", "--appendonly", "yes",
			"--cluster-enabled", "yes")
		return cmd, addr
	}
	addrs := startPair(t, nil)
	owner := addrs[0]
	cmd, addr := start("0")
	to := dial(t, addr)
	peer.DialCluster(t, append(addrs, addr)...).Meet()
	source := dial(t, addr) // on this connection, the test plays the part of the source
	source.expect(fmt.Sprintf("CLUSTER SYNCSLOTS ESTABLISH SOURCE %s NAME %040d SLOTSRANGE 0 16382", idOf(t, owner), 1), "+OK"+command.BulkSlots+"\r\n")
	source.send(append(raw("CLUSTER", "SYNCSLOTS", "ACK"), raw("SET", "key", "value")...))
	awaitKeys(t, to, 1)
	kill(cmd)

	_, again := start(portOf(t, addr))
	to = dial(t, again)
	awaitReply(t, to, "INFO persistence", "loading:0")
	awaitReply(t, to, "CLUSTER INFO", "cluster_state:ok")
	awaitKeys(t, to, 0)
	if nodes := to.do("CLUSTER NODES"); strings.Contains(nodes, "-<-") {
		t.Errorf("the restarted node still imports slots:\n%s", nodes)
	}
}

// TestTargetKeepsExpiredKeys plays a source whose clock is behind: it sends keys
// that have expired by the target's clock. The target must keep them, whatever
// its clients and its own sweep do, since the source may still extend their life.
func TestTargetKeepsExpiredKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addrs := startPair(t, func(c *server.Config) { c.Debug = "yes" })
	stream, to := dial(t, addrs[1]), dial(t, addrs[1])
	send := func(line string) { stream.send(resp.AppendCommand(nil, strings.Fields(line)...)) }
	stream.do(fmt.Sprintf("CLUSTER SYNCSLOTS ESTABLISH SOURCE %s NAME %s SLOTSRANGE 0 8191", idOf(t, addrs[0]), slot.NewID()))
	send("CLUSTER SYNCSLOTS ACK")
	send("SET {b}whole cart PXAT 1")
	awaitKeys(t, to, 1)

	to.expect(fmt.Sprintf("CLUSTER SETSLOT %d IMPORTING %s", slot.Of([]byte("a")), idOf(t, addrs[0])), "+OK\r\n")
	to.do("ASKING")
	to.expect("SET {a}single cart PX 1", "+OK\r\n")

	const own = "6ZJ" // in the target's only slot
	for sweeps := 1; sweeps <= 2; sweeps++ {
		to.expect("SET "+own+" v PX 1", "+OK\r\n")
		awaitReply(t, to, "INFO stats", fmt.Sprintf("expired_keys:%d\r\n", sweeps))
	}
	to.expect("RANDOMKEY", "$-1\r\n")
	to.do("SCAN 0")
	to.do("DEBUG OBJECT {b}whole")
	to.expect("DBSIZE", ":2\r\n")

	to.do("ASKING")
	to.expect("GET {a}single", "$-1\r\n")
	to.expect("DBSIZE", ":1\r\n") // a client has seen that the key is gone, so replicas must learn that too
	send("PERSIST {b}whole")
	awaitReply(t, to, "RANDOMKEY", "{b}whole")
}
