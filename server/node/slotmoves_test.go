package node

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// startPair starts a cluster of two nodes, and returns their addresses. The
// first one owns all slots except the last one.
func startPair(t *testing.T, change func(*server.Config)) []string {
	t.Helper()
	addrs := startGossiping(t, 2, change)
	pair(t, addrs)
	return addrs
}

// pair joins two nodes into a cluster, and divides the slots as startPair
// describes.
func pair(t testing.TB, addrs []string) {
	t.Helper()
	peer.DialCluster(t, addrs...).Form("0-16382", "16383-16383")
}

// lastMove returns the fields that describe a node's newest migration.
func lastMove(t testing.TB, c *client) map[string]string {
	t.Helper()
	all, err := resp.Decode([]byte(c.do("CLUSTER GETSLOTMIGRATIONS")))
	if err != nil || len(all.Elems) == 0 {
		t.Fatalf("GETSLOTMIGRATIONS: %v, %v", all, err)
	}
	move := map[string]string{}
	for pair := range slices.Chunk(all.Elems[0].Elems, 2) {
		move[pair[0].Text] = pair[1].Text
	}
	return move
}

// moveSlots moves slots, and waits until the migration has ended at both nodes.
func moveSlots(t testing.TB, from, to *client, ranges string) {
	t.Helper()
	target := to.do("CLUSTER MYID")[len("$40\r\n"):][:40]
	from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE "+ranges+" NODE "+target, "+OK\r\n")
	for _, c := range []*client{from, to} {
		if move := awaitMoveEnd(t, c); move["state"] != "success" {
			t.Fatalf("the migration did not succeed: %v; on the target: %v", move, lastMove(t, to))
		}
	}
}

// TestEndedMovesKeepLittleMemory moves slots one by one. What stays of them would count for
// maxmemory. The test measures the whole process, so it must not run in parallel.
func TestEndedMovesKeepLittleMemory(t *testing.T) {
	testkit.Long(t)
	const moves, mostBytesEach = 40, 16 << 10
	addrs := startPair(t, nil)
	from, to := dial(t, addrs[0]), dial(t, addrs[1])
	move := func(key string) {
		from.expect("SET "+key+" v", "+OK\r\n")
		moveSlots(t, from, to, fmt.Sprintf("%d %[1]d", slot.Of([]byte(key))))
	}
	liveBytes := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	move("first")
	before := liveBytes()
	for i := range moves {
		move(fmt.Sprint("key", i))
	}
	testkit.Eventually(t, func() error {
		if each := (liveBytes() - before) / moves; each > mostBytesEach {
			return fmt.Errorf("each move has left %d bytes", each)
		}
		return nil
	})
}

// unpredictable lists commands and options whose replies may differ between two
// servers. These replies are random, depend on the clock, or contain a score,
// which Valkey formats differently.
var unpredictable = []string{"ZINCRBY", "SPOP", "EVAL", "PEXPIRE", "EXPIRE", "PX", "EX", "BLPOP", "BRPOP", "BZPOPMIN"}

// TestClientsDoNotNoticeThatSlotsMove changes keys of all types while their
// slot moves back and forth. A single server gets the same commands. All
// replies and the final data must be the same.
func TestClientsDoNotNoticeThatSlotsMove(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	changeWhileSlotsMove(t, startPair(t, func(c *server.Config) { c.Loops = 2 }))
}

// TestSlotsMoveToValkeyAndBack does the same as
// TestClientsDoNotNoticeThatSlotsMove, but the second node is a real
// valkey-server. It also compares the errors of the two nodes.
func TestSlotsMoveToValkeyAndBack(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	real := peer.Valkey.Start(t, "--cluster-enabled", "yes", "--enable-debug-command", "yes")
	addrs := append(startGossiping(t, 1, nil), real)
	pair(t, addrs)
	ours, theirs := dial(t, addrs[0]), dial(t, addrs[1])
	unknown := strings.Repeat("a", 40)
	for _, line := range []string{
		"MIGRATESLOTS FROM 0 1 NODE x", "MIGRATESLOTS SLOTSRANGE NODE x", "MIGRATESLOTS SLOTSRANGE 5",
		"MIGRATESLOTS SLOTSRANGE 5 1 NODE x", "MIGRATESLOTS SLOTSRANGE 1 16384 NODE x", "MIGRATESLOTS SLOTSRANGE 1 5 5 6 NODE x",
		"MIGRATESLOTS SLOTSRANGE 1 5 7", "MIGRATESLOTS SLOTSRANGE 16382 16383 NODE x",
		"SYNCSLOTS ACK", "SYNCSLOTS PAUSED", "SYNCSLOTS REQUEST-PAUSE", "SYNCSLOTS SNAPSHOT-EOF", "SYNCSLOTS UNKNOWN", "SYNCSLOTS ESTABLISH",
		"SYNCSLOTS ESTABLISH SOURCE " + unknown + " NAME " + unknown + " SLOTSRANGE 1 1", "SYNCSLOTS ESTABLISH NAME " + unknown + " SLOTSRANGE 1 1",
		"CANCELSLOTMIGRATIONS", "GETSLOTMIGRATIONS",
	} {
		if got, want := ours.do("CLUSTER "+line), theirs.do("CLUSTER "+line); got != want {
			t.Errorf("%s: %q, Valkey answers %q", line, got, want)
		}
	}
	changeWhileSlotsMove(t, addrs)
}

func changeWhileSlotsMove(t *testing.T, addrs []string) {
	alone := peer.Dial(t, startNode(t, nil))
	conns := []*peer.Conn{peer.Dial(t, addrs[0]), peer.Dial(t, addrs[1])}
	const tag = "moving"
	at, moved := 0, 0
	both := func(unit [][]string) {
		for {
			want := make([]string, len(unit))
			conns[at].Send(unit...)
			redirected := false
			for i := range unit {
				want[i] = string(conns[at].Receive())
				redirected = redirected || strings.HasPrefix(want[i], "-MOVED")
			}
			if redirected {
				at, moved = 1-at, moved+1
				continue
			}
			alone.Send(unit...)
			for i := range unit {
				if got := string(alone.Receive()); got != want[i] && (got[0] != '-' || want[i][0] != '-') { // the servers word some errors differently
					t.Fatalf("%v: the cluster answers %q, a standalone server %q", unit[i], want[i], got)
				}
			}
			return
		}
	}
	for i := range 500 { // so many keys that the slot is copied in several parts
		both([][]string{{"SET", fmt.Sprintf("s{%s}more%d", tag, i), strings.Repeat("x", i)}})
	}
	large := "s{" + tag + "}large" // so large that an event loop does not copy it
	both([][]string{{"SET", large, strings.Repeat("x", 1<<20)}})
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		from, to := dial(t, addrs[0]), dial(t, addrs[1])
		s := slot.Of([]byte(tag))
		ranges := fmt.Sprint(s-1, s+1)
		for round := 0; ; round++ {
			select {
			case <-stop:
				return
			default:
			}
			if round%2 == 0 || !cancelledMove(t, from, to, ranges, round) {
				moveSlots(t, from, to, ranges)
			}
			from, to = to, from
		}
	}()
	load := peer.NewLoad(1, 30, tag)
	for steps := 0; (steps < fewer(500) || moved < 4) && !t.Failed(); steps++ {
		if steps%10 == 0 {
			both([][]string{{"APPEND", large, "more"}})
		}
		unit := load.Next()
		if !slices.ContainsFunc(unit, func(words []string) bool {
			return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(unpredictable, word) })
		}) {
			both(unit)
		}
	}
	close(stop)
	<-stopped
	both([][]string{{"PING"}, {"GET", "{" + tag + "}"}}) // finds out which node owns the slot now
	if differences := peer.Differences(conns[at].Value, alone.Value, 10); len(differences) > 0 {
		t.Fatalf("the data differ:\n%s", strings.Join(differences, "\n"))
	}
}

// cancelledMove begins a migration, and cancels it after the given number of
// status polls. moved reports whether the migration succeeded anyway.
func cancelledMove(t *testing.T, from, to *client, ranges string, checks int) (moved bool) {
	t.Helper()
	// Valkey lets a cancellation succeed after it has granted the slots, and then takes
	// writes that are lost. So its migrations are held before that point.
	if strings.Contains(from.do("INFO server"), "valkey_version:") {
		from.expect("DEBUG SLOTMIGRATION PREVENT-PAUSE 1", "+OK\r\n")
		defer from.expect("DEBUG SLOTMIGRATION PREVENT-PAUSE 0", "+OK\r\n")
	}
	target := to.do("CLUSTER MYID")[len("$40\r\n"):][:40]
	from.expect("CLUSTER MIGRATESLOTS SLOTSRANGE "+ranges+" NODE "+target, "+OK\r\n")
	awaitReply(t, to, "CLUSTER GETSLOTMIGRATIONS", lastMove(t, from)["name"])
	for range checks {
		lastMove(t, from)
	}
	from.do("CLUSTER CANCELSLOTMIGRATIONS")
	awaitMoveEnd(t, to)
	return awaitMoveEnd(t, from)["state"] == "success"
}

// TestReplicasFollowSlotsThatMove moves slots between two nodes with replicas,
// while keys of all types change. In the end, the target's replica must have
// the same data as the target.
func TestReplicasFollowSlotsThatMove(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	addrs := startPair(t, func(c *server.Config) { c.Debug = "yes" })
	replicas := startGossiping(t, 2, func(c *server.Config) { c.Debug = "yes" })
	const tag = "moving"
	cluster := peer.DialCluster(t, slices.Concat(addrs, replicas)...)
	cluster.Meet()
	cluster.Replicate(2, 0)
	cluster.Replicate(3, 1)
	from, to, load := peer.Dial(t, addrs[0]), dial(t, addrs[1]), peer.NewLoad(2, 20, tag)
	change(from, load, fewer(2000))
	moving := dial(t, addrs[0])
	moving.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 0 16382 NODE "+idOf(t, addrs[1]), "+OK\r\n")
	change(from, load, fewer(2000))
	if move := awaitMoveEnd(t, moving); move["state"] != "success" {
		t.Fatal(move)
	}
	change(peer.Dial(t, addrs[1]), load, 500)
	awaitReply(t, to, "CLUSTER NODES", "0-16383")
	untilEqual(t, peer.Dial(t, addrs[1]), peer.Dial(t, replicas[1]))
}

// BenchmarkSlotsMove moves 64 MiB of values back and forth between two nodes.
// Each value is 1 KiB.
func BenchmarkSlotsMove(b *testing.B) {
	const keys, valueBytes = 64 << 10, 1 << 10
	addrs := make([]string, 2)
	for i := range addrs {
		addrs[i] = startNode(b, func(c *server.Config) { c.ClusterEnabled, c.Debug = true, "yes" })
	}
	pair(b, addrs)
	from, to := dial(b, addrs[0]), dial(b, addrs[1])
	from.expect(fmt.Sprintf("DEBUG POPULATE %d key %d", keys*2, valueBytes), "+OK\r\n")
	b.SetBytes(keys * valueBytes)
	for b.Loop() {
		moveSlots(b, from, to, "0 8191")
		from, to = to, from
	}
}
