package command_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/server/node"
)

// startNodeA starts node a and makes it the owner of slots 0 to 8191. Node b
// owns the other slots, but it does not run.
func startNodeA(t *testing.T) (c *peer.Conn, id string) {
	t.Helper()
	addr := startNode(t, true)
	c = peer.Dial(t, addr)
	id = c.Text("CLUSTER", "MYID")
	_, port, _ := strings.Cut(addr, ":")
	c.Text("DFLYCLUSTER", "CONFIG", fmt.Sprintf(`[
		{"slot_ranges":[{"start":0,"end":8191}],"master":{"id":"%s","ip":"127.0.0.1","port":%s},"replicas":[]},
		{"slot_ranges":[{"start":8192,"end":16383}],"master":{"id":"b","ip":"10.0.0.2","port":2},"replicas":[]}]`, id, port))
	return c, id
}

// expectReply sends a command and checks that the reply, formatted by oneLine,
// equals want.
func expectReply(t *testing.T, c *peer.Conn, line, want string) {
	t.Helper()
	if got := oneLine(c.Value(strings.Fields(line)...)); got != want {
		t.Errorf("%s\n got %s\nwant %s", line, got, want)
	}
}

// TestRedirectsOfOpenSlots checks redirects while slots are migrating or
// importing. The key "foo" (slot 12182) belongs to node b. The key "bar" (slot
// 5061) belongs to node a.
func TestRedirectsOfOpenSlots(t *testing.T) {
	c, id := startNodeA(t)
	expectReply(t, c, "SET foo 1", `-"MOVED 12182 10.0.0.2:2"`)
	expectReply(t, c, "SET bar 1", `+"OK"`)
	expectReply(t, c, "MGET foo bar", `-"CROSSSLOT Keys in request don't hash to the same slot"`)
	expectReply(t, c, "ASKING", `+"OK"`)
	expectReply(t, c, "GET foo", `-"MOVED 12182 10.0.0.2:2"`)
	expectReply(t, c, "CLUSTER SETSLOT 12182 IMPORTING b", `+"OK"`)
	expectReply(t, c, "CLUSTER SETSLOT 5061 MIGRATING b", `+"OK"`)
	if text := c.Text("CLUSTER", "NODES"); !strings.Contains(text, " connected 0-8191 [5061->-b] [12182-<-b]\n") {
		t.Errorf("CLUSTER NODES does not list the migrating and importing slots: %s", text)
	}
	expectReply(t, c, "GET bar", `$"1"`)
	expectReply(t, c, "GET {bar}2", `-"ASK 5061 10.0.0.2:2"`)
	expectReply(t, c, "SET {bar}2 x", `-"ASK 5061 10.0.0.2:2"`)
	expectReply(t, c, "MGET bar {bar}2", `-"TRYAGAIN Multiple keys request during rehashing of slot"`)
	expectReply(t, c, "SET foo 1", `-"MOVED 12182 10.0.0.2:2"`)
	expectReply(t, c, "ASKING", `+"OK"`)
	expectReply(t, c, "SET foo 1", `+"OK"`)
	expectReply(t, c, "GET foo", `-"MOVED 12182 10.0.0.2:2"`)
	expectReply(t, c, "ASKING", `+"OK"`)
	expectReply(t, c, "MGET foo {foo}2", `-"TRYAGAIN Multiple keys request during rehashing of slot"`)
	if got := c.Text("RESTORE-ASKING", "{foo}2", "0", "\x00\xc0\x00\n\x00\x98@\xa7x\xf8P\x03\x08"); got != "OK" {
		t.Errorf("RESTORE-ASKING = %s, want OK", got)
	}
	expectReply(t, c, "ASKING", `+"OK"`)
	expectReply(t, c, "MGET foo {foo}2", `*[$"1" $"0"]`)
	expectReply(t, c, "CLUSTER SETSLOT 5061 NODE b",
		`-"ERR Can't assign hashslot 5061 to a different node while I still hold keys for this hash slot."`)
	expectReply(t, c, "DEL bar", `:"1"`)
	expectReply(t, c, "CLUSTER SETSLOT 5061 NODE b", `+"OK"`)
	expectReply(t, c, "GET bar", `-"MOVED 5061 10.0.0.2:2"`)
	expectReply(t, c, "CLUSTER SETSLOT 12182 NODE "+id, `+"OK"`)
	expectReply(t, c, "GET foo", `$"1"`)
	if info := c.Text("CLUSTER", "INFO"); !strings.Contains(info, "cluster_current_epoch:3\r\ncluster_my_epoch:3\r\n") {
		t.Errorf("CLUSTER INFO = %s, want both epochs raised to 3", info)
	}
}

func TestUnsupportedSubcommandsGiveAReason(t *testing.T) {
	c, _ := startNodeA(t)
	expectReply(t, c, "CLUSTER MEET 10.0.0.3 3", `-"ERR CLUSTER MEET is not supported: nodes learn of each other by DFLYCLUSTER CONFIG"`)
	expectReply(t, c, "cluster failover", `-"ERR CLUSTER FAILOVER is not supported: no node takes over by itself: push a configuration with another primary"`)
	expectReply(t, c, "CLUSTER BUMPEPOCH", `-"ERR CLUSTER BUMPEPOCH is not supported: epochs rise by DFLYCLUSTER CONFIG and CLUSTER SETSLOT"`)
	expectReply(t, c, "DFLYCLUSTER FLUSHSLOTS 0 1",
		`-"ERR DFLYCLUSTER FLUSHSLOTS is not supported: keys are deleted when a pushed configuration takes their slot away"`)
	expectReply(t, c, "CLUSTER NOPE", `-"ERR unknown subcommand 'NOPE'. Try CLUSTER HELP."`)
}

func TestDflycluster(t *testing.T) {
	c, id := startNodeA(t)
	expectReply(t, c, "DFLYCLUSTER MYID", fmt.Sprintf("$%q", id))
	expectReply(t, c, "DFLYCLUSTER CONFIG []", `-"ERR Invalid cluster configuration."`)
	expectReply(t, c, "DFLYCLUSTER CONFIG {bad", `-"ERR Invalid cluster configuration."`)
	expectReply(t, c, "DFLYCLUSTER GETSLOTINFO SLOTS 20000", `-"ERR Invalid slot id"`)
	expectReply(t, c, "DFLYCLUSTER GETSLOTINFO SLOTS 0-20000", `-"ERR Invalid slot id"`)
	expectReply(t, c, "DFLYCLUSTER GETSLOTINFO SLOTS 0-16383 0-9", `-"ERR The ranges hold more slots than exist"`)
	if got := c.Value("DFLYCLUSTER", "GETSLOTINFO", "SLOTS", "7-9", "3").Elems; len(got) != 4 || got[2].Elems[0].Text != "9" {
		t.Errorf("GETSLOTINFO of a range and a slot has %d entries, want slots 7, 8, 9 and 3", len(got))
	}
	expectReply(t, c, "DFLYCLUSTER GETSLOTINFO SLOTS", `-"ERR syntax error"`)
	expectReply(t, c, "DFLYCLUSTER GETSLOTINFO", `-"ERR syntax error"`)
	expectReply(t, c, "DFLYCLUSTER SLOT-MIGRATION-STATUS", `*""`)
	expectReply(t, c, "SET bar 1", `+"OK"`)
	expectReply(t, c, "GET bar", `$"1"`)
	info := c.Value("DFLYCLUSTER", "GETSLOTINFO", "SLOTS", "5061", "0")
	fields := info.Elems[0].Elems
	if len(info.Elems) != 2 || len(fields) != 9 || fields[0].Text != "5061" || fields[2].Text != "1" || fields[4].Text != "1" ||
		fields[6].Text != "1" || fields[8].Text == "0" {
		t.Errorf("GETSLOTINFO = %s, want two slots, the first being 5061 with 1 key, 1 read, 1 write and a nonzero size", oneLine(info))
	}
	expectReply(t, c, "CLUSTER SETSLOT 5061 MIGRATING b", `+"OK"`)
	expectReply(t, c, "CLUSTER SETSLOT 12182 IMPORTING b", `+"OK"`)
	expectReply(t, c, "DFLYCLUSTER SLOT-MIGRATION-STATUS",
		`*[*[$"in" $"b" $"SYNC" :"0" $"0" $"[12182, 12182]"] *[$"out" $"b" $"SYNC" :"1" $"0" $"[5061, 5061]"]]`)
	expectReply(t, c, "DFLYCLUSTER SLOT-MIGRATION-STATUS other", `*""`)
	expectReply(t, peer.Dial(t, startNode(t, false)), "DFLYCLUSTER MYID", `-"ERR This instance has cluster support disabled"`)
}

// TestSlotStats checks that CLUSTER SLOT-STATS uses Valkey 8's format and
// order, and that its numbers match the commands sent.
func TestSlotStats(t *testing.T) {
	c, _ := startNodeA(t)
	for line, want := range map[string]string{
		"SLOTSRANGE 0":                          "ERR unknown subcommand or wrong number of arguments for 'SLOT-STATS'. Try CLUSTER HELP.",
		"SLOTSRANGE 5 1":                        "ERR Start slot number 5 is greater than end slot number 1",
		"SLOTSRANGE 5 x":                        "ERR Invalid or out of range slot",
		"SLOTSRANGE 5 16384":                    "ERR Invalid or out of range slot",
		"FOO 1 2":                               "ERR unknown subcommand or wrong number of arguments for 'SLOT-STATS'. Try CLUSTER HELP.",
		"ORDERBY nope":                          "ERR Unrecognized sort metric for ORDERBY.",
		"ORDERBY key-count LIMIT 0":             "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).",
		"ORDERBY key-count LIMIT x":             "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).",
		"ORDERBY key-count LIMIT 16385":         "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).",
		"ORDERBY key-count ASC DESC":            "ERR Multiple filters of the same type are disallowed.",
		"ORDERBY key-count LIMIT 2 LIMIT 3":     "ERR Multiple filters of the same type are disallowed.",
		"ORDERBY key-count LIMIT":               "ERR syntax error",
		"ORDERBY":                               "ERR wrong number of arguments for 'cluster|slot-stats' command",
		"SLOTSRANGE 8192 16383":                 "",
		"ORDERBY memory-bytes LIMIT 1 ASC":      "",
		"orderby network-bytes-in desc LIMIT 1": "",
	} {
		v := c.Value(append([]string{"CLUSTER", "SLOT-STATS"}, strings.Fields(line)...)...)
		if v.Err() != nil && v.Text != want || v.Err() == nil && want != "" {
			t.Errorf("%s: %s, want %s", line, oneLine(v), want)
		}
	}
	for i := range 3 {
		c.Text("SET", "{bar}"+strconv.Itoa(i), "v")
	}
	c.Text("SET", "b", "v") // the key b is in slot 3300
	top := c.Value(strings.Fields("CLUSTER SLOT-STATS ORDERBY key-count LIMIT 2")...)
	if len(top.Elems) != 2 || top.Elems[0].Elems[0].Text != "5061" || top.Elems[1].Elems[0].Text != "3300" {
		t.Errorf("slots with the most keys = %s, want 5061 and 3300", oneLine(top))
	}
	stats := top.Elems[0].Elems[1]
	in := 3 * len("*3\r\n$3\r\nSET\r\n$6\r\n{bar}0\r\n$1\r\nv\r\n")
	for field, want := range map[string]int{"key-count": 3, "network-bytes-in": in, "network-bytes-out": 3 * len("+OK\r\n")} {
		if got, ok := stats.Field(field); !ok || got.Text != strconv.Itoa(want) {
			t.Errorf("%s is %s, want %d", field, got.Text, want)
		}
	}
	for _, field := range []string{"cpu-usec", "memory-bytes"} {
		if _, ok := stats.Field(field); !ok {
			t.Errorf("no %s in %s", field, oneLine(stats))
		}
	}
	if own := c.Value(strings.Fields("CLUSTER SLOT-STATS SLOTSRANGE 8190 8195")...); len(own.Elems) != 2 {
		t.Errorf("SLOT-STATS shows slots of other nodes: %s", oneLine(own))
	}
}

// TestScanSeesEveryKey runs SCAN while other keys are added and deleted. SCAN
// must return every key that exists the whole time. Each slot has a table of its own, so
// the keys share a tag. Between two calls, their table grows fivefold or shrinks back.
func TestScanSeesEveryKey(t *testing.T) {
	const stay, passing, leastRounds = 500, 2000, 10
	c := peer.Dial(t, startNode(t, false))
	for i := range stay {
		c.Text("SET", "{a}stay:"+strconv.Itoa(i), "v")
	}
	grow, shrink := []string{"MSET"}, []string{"DEL"}
	for i := range passing {
		name := "{a}go:" + strconv.Itoa(i)
		grow, shrink = append(grow, name, "v"), append(shrink, name)
	}
	seen := make(map[string]bool)
	round := 0
	for cursor := "0"; round == 0 || cursor != "0"; round++ {
		v := c.Value("SCAN", cursor, "MATCH", "{a}stay:*", "COUNT", "20")
		cursor = v.Elems[0].Text
		for _, key := range v.Elems[1].Elems {
			seen[key.Text] = true
		}
		change, want := grow, stay+passing
		if round%2 == 1 {
			change, want = shrink, stay
		}
		c.Text(change...)
		if keys := c.Text("DBSIZE"); keys != strconv.Itoa(want) {
			t.Fatalf("round %d: %s keys, want %d", round, keys, want)
		}
	}
	if len(seen) != stay || round < leastRounds {
		t.Errorf("SCAN saw %d of %d keys in %d calls; want all, in at least %d", len(seen), stay, round, leastRounds)
	}
}

// TestKeysOfSlot checks that COUNTKEYSINSLOT, GETKEYSINSLOT and KEYS report the
// keys that were set.
func TestKeysOfSlot(t *testing.T) {
	c, _ := startNodeA(t)
	bySlot := make(map[slot.Slot]int)
	all := 0
	for i := range 3000 {
		key := fmt.Sprintf("{%d}%d", i%7, i)
		if s := slot.Of([]byte(key)); s < 8192 {
			c.Text("SET", key, "v")
			bySlot[s]++
			all++
		}
	}
	if n := len(c.Value("KEYS", "*").Elems); n != all {
		t.Errorf("KEYS returns %d of %d keys", n, all)
	}
	for s, want := range bySlot {
		at := strconv.Itoa(int(s))
		if got := c.Text("CLUSTER", "COUNTKEYSINSLOT", at); got != strconv.Itoa(want) {
			t.Errorf("slot %d has %s keys, want %d", s, got, want)
		}
		for _, count := range []int{1, want - 1, want, want + 100} {
			keys := make(map[string]bool)
			for _, key := range c.Value("CLUSTER", "GETKEYSINSLOT", at, strconv.Itoa(count)).Elems {
				if slot.Of([]byte(key.Text)) != s {
					t.Errorf("%q is not in slot %d", key.Text, s)
				}
				keys[key.Text] = true
			}
			if len(keys) != min(count, want) {
				t.Errorf("GETKEYSINSLOT %d %d returned the wrong number of keys: %d", s, count, len(keys))
			}
		}
	}
}

// TestSlotStatsOfOtherSlotCounts checks CLUSTER SLOT-STATS in a cluster with
// 1024 slots. Each of these slots contains 16 protocol slots. The key "a" is in
// protocol slot 15495, so the reply must name 15488, the first slot in that
// group of 16.
func TestSlotStatsOfOtherSlotCounts(t *testing.T) {
	t.Parallel()
	for count, want := range map[slot.Count]string{1024: "15488", 32768: "15495"} {
		c := peer.Dial(t, startConfigured(t, func(config *node.Config) {
			config.Slots, config.Server.ClusterEnabled = count, true
		}))
		expectReply(t, c, "CLUSTER ADDSLOTSRANGE 0 16383", `+"OK"`)
		expectReply(t, c, "SET a 1", `+"OK"`)
		top := c.Value(strings.Fields("CLUSTER SLOT-STATS ORDERBY key-count LIMIT 1")...)
		if len(top.Elems) != 1 || top.Elems[0].Elems[0].Text != want {
			t.Errorf("%d slots: the slot with the most keys is %s, want %s", count, oneLine(top), want)
		}
	}
}

// TestMovedSlotsReleaseTheirClients moves slots to another node while clients use
// them. One client is blocked, one has subscribed to a channel, and one watches
// a key.
func TestMovedSlotsReleaseTheirClients(t *testing.T) {
	addr := startNode(t, true)
	s := newTestServer(t, addr)
	id := s.stats.Text("CLUSTER", "MYID")
	_, port, _ := strings.Cut(addr, ":")
	push := func(last int) {
		s.stats.Text("DFLYCLUSTER", "CONFIG", fmt.Sprintf(`[
			{"slot_ranges":[{"start":0,"end":%d}],"master":{"id":"%s","ip":"127.0.0.1","port":%s},"replicas":[]},
			{"slot_ranges":[{"start":%d,"end":16383}],"master":{"id":"b","ip":"10.0.0.2","port":2},"replicas":[]}]`, last, id, port, last+1))
	}
	runLine := func(line, want string) {
		t.Helper()
		if got := s.runLine(line); got != want {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}
	push(8191)
	runLine("a! BLPOP bar 0", "")
	runLine("b: SSUBSCRIBE bar", `*[$"ssubscribe" $"bar" :"1"]`)
	runLine("c: WATCH bar", `+"OK"`)
	runLine("c: MULTI", `+"OK"`)
	runLine("c: SET {a}other 1", `-"MOVED 15495 10.0.0.2:2"`)
	runLine("c: DISCARD", `+"OK"`)
	runLine("c: WATCH bar", `+"OK"`)
	runLine("c: MULTI", `+"OK"`)
	runLine("c: PING", `+"QUEUED"`)
	push(5000)
	runLine("a<", `-"MOVED 5061 10.0.0.2:2"`)
	runLine("b<", `*[$"sunsubscribe" $"bar" :"0"]`)
	runLine("b: GET bar", `-"MOVED 5061 10.0.0.2:2"`)
	runLine("c: EXEC", `_""`)
	runLine("a: SPUBLISH bar x", `-"MOVED 5061 10.0.0.2:2"`)
	push(8191)
	runLine("a! BLPOP bar 0", "")
	s.stats.Text("CLUSTER", "SETSLOT", "5061", "NODE", "b")
	runLine("a<", `-"MOVED 5061 10.0.0.2:2"`)
}
