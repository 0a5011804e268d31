package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

// dumpedAt is the time of the files from rdbOf, in Unix seconds.
const dumpedAt = 1_700_000_000

// rdbOf returns an RDB file of Redis 7.0 with string keys. aux holds names and values.
func rdbOf(keys []stored, aux ...string) string {
	text := func(file []byte, s string) []byte {
		return append(binary.BigEndian.AppendUint32(append(file, 0x80), uint32(len(s))), s...)
	}
	file := []byte("REDIS0010")
	for field := range slices.Chunk(append([]string{"redis-ver", "7.0.15", "ctime", fmt.Sprint(dumpedAt)}, aux...), 2) {
		file = text(text(append(file, 0xFA), field[0]), field[1])
	}
	for _, k := range keys {
		if k.ttl > 0 {
			file = binary.LittleEndian.AppendUint64(append(file, 0xFC), uint64(dumpedAt+k.ttl)*1000)
		}
		file = text(text(append(file, 0), k.name), strings.Repeat("x", k.bytes))
	}
	return string(file) + "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
}

// shard returns the keys of one of n nodes.
func shard(keys []stored, node, n int) []stored {
	return slices.DeleteFunc(slices.Clone(keys), func(k stored) bool { return int(slot.Of([]byte(k.name)))*n/int(slot.DefaultCount) != node })
}

func TestCopiesCountOnce(t *testing.T) {
	keys := numbered("user:%d", 900, 10)
	folder := t.TempDir()
	write := func(name string, keys []stored, id, offset string) string {
		path := filepath.Join(folder, name, "dump.rdb")
		if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(rdbOf(keys, "repl-id", id, "repl-offset", offset)), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	stale := write("a", shard(keys, 0, 2)[:100], "aa", "5")
	first := write("b", shard(keys, 0, 2), "aa", "9")
	second := write("c", shard(keys, 1, 2), "cc", "9")
	part := func(name string, inputs ...string) string {
		return writeFile(t, name, expect(t, append([]string{"keys", "--partial"}, inputs...)))
	}
	for _, inputs := range [][]string{
		{folder}, {first, second, first}, {part("all", folder)}, {part("1", first), part("2", stale), part("3", second)},
	} {
		text := expect(t, append([]string{"keys", "--format", "json"}, inputs...), `"keys":900,`, `"code":"duplicate"`)
		if strings.Contains(text, `"code":"overlap"`) || strings.Contains(text, "missing_keys") {
			t.Errorf("%s: a needless doubt: %s", inputs, noticesOf(t, text).Codes())
		}
	}
	expect(t, []string{"keys", "--format", "json", stale, part("both", first, second)}, `"code":"overlap"`)
}

func TestTheSameLogUnderAnotherNameCountsOnce(t *testing.T) {
	log := evenReads(t, 100, 3000)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(text), "\n")
	flags := []string{"--value-size", "1kb", "--policy", "allkeys-lru"}
	for other, want := range map[string][]string{
		string(text):                   {"3,000 reads", "#duplicate"},
		strings.Join(lines[1500:], ""): {"3,000 reads", "#duplicate"},
		strings.ReplaceAll(string(text), "user:", "cart:"): {"6,000 reads", "!#duplicate"},
	} {
		expect(t, append([]string{"cache", log, writeFile(t, "other.log", other)}, flags...), want...)
	}
	code, _, stderr := analyze(t, string(text), append([]string{"cache", log, "-"}, flags...)...)
	if code != exitUsage || !strings.Contains(stderr, "is a copy") {
		t.Errorf("a copy in a pipe: exit %d: %s", code, stderr)
	}
}

// TestLogsOfDifferentLengthsShowAnEvenCluster has 900 requests a second.
func TestLogsOfDifferentLengthsShowAnEvenCluster(t *testing.T) {
	keys := numbered("user:%d", 900, 10)
	var logs []string
	for node, seconds := range []int{9, 6, 6} {
		var log strings.Builder
		own := shard(keys, node, 3)
		for i := range 300 * seconds {
			fmt.Fprintf(&log, "%d.%06d [0 127.0.0.1:1] \"GET\" %q\n", dumpedAt+i/300, i%300*10_000/3, own[i%len(own)].name)
		}
		logs = append(logs, writeFile(t, "monitor.log", log.String()))
	}
	const note = `"code":"common_time"`
	expect(t, append([]string{"plan", "--nodes", "3", "--by", "ops", "--format", "json"}, logs...), `"slots_moved":0,`, note)
	expect(t, append([]string{"size", writeKeys(t, keys), "--node-memory", "1gb", "--node-rate", "500"}, logs...), "897.5 ops/s")
	parts := lists.Map(logs, func(log string) string { return writeFile(t, "part", expect(t, []string{"keys", "--partial", log})) })
	expect(t, append([]string{"keys", "--format", "json"}, parts...), `"code":"different_times"`)
}

func TestAReplicaBesideItsPrimaryCountsOnce(t *testing.T) {
	primary := peer.Start(t, "--repl-diskless-sync-delay", "0")
	host, port, _ := strings.Cut(primary, ":")
	other := peer.Start(t)
	for _, addr := range []string{primary, other} {
		peer.Dial(t, addr).Do("MSET", "a", "1", "b", "2", "c", "3")
	}
	replica := peer.Start(t, "--replicaof", host, port)
	peer.Dial(t, replica).Await("master_link_status:up", "INFO", "replication")
	keys := []string{"keys", "--format", "json", "redis://" + replica, "redis://" + primary}
	expect(t, keys, `"keys":3,`, "#duplicate")
	expect(t, append(keys, "redis://"+other), `"keys":6,`)
}

func TestOverlapIsSeenInTheKeys(t *testing.T) {
	keys := numbered("user:%d", 3000, 10)
	all := writeKeys(t, keys)
	for name, c := range map[string]struct {
		other   []stored
		overlap bool
	}{
		"later":      {append(numbered("new:%d", 100, 10), keys[100:]...), true},
		"one node":   {shard(keys, 1, 3), true},
		"other keys": {numbered("cart:%d", 3000, 10), false},
	} {
		text := expect(t, []string{"top", "--format", "json", all, writeFile(t, "dump.rdb", rdbOf(c.other))})
		if strings.Contains(text, `"code":"overlap"`) != c.overlap {
			t.Errorf("%s: want an overlap: %t", name, c.overlap)
		}
	}
}

func TestAMissingNodeIsInEveryOutput(t *testing.T) {
	keys := numbered("user:%d", 1500, 10)
	most := writeKeys(t, append(shard(keys, 0, 3), shard(keys, 1, 3)...))
	part := writeFile(t, "most.part", expect(t, []string{"keys", "--partial", most}))
	doubt := noticesOf(t, expect(t, []string{"top", most, "--format", "json"})).Of(keyset.MissingKeys)[0].Text
	for _, args := range [][]string{
		{"keys", part}, {"top", most, "--format", "markdown"}, {"templates", most, "--format", "html"}, {"fit", part},
		{"plan", most, "--nodes", "3", "--by", "count", "--emit", "plan"},
		{"plan", most, "--nodes", "2", "--by", "count", "--emit", "redis-cli", "--addrs", "127.0.0.1:1,127.0.0.1:2"},
	} {
		expect(t, args, doubt)
	}
	expect(t, []string{"size", part, "--node-memory", "1Gi", "--format", "csv"}, ",notices,", ",missing_keys")
	all := writeKeys(t, keys)
	week := writeFile(t, "week.json", expect(t, []string{"diff", most, all, "--interval", "1 week", "--format", "json"}))
	expect(t, []string{"size", all, "--node-memory", "8g", "--growth", week}, "#growth_in_doubt", "OLD: "+doubt)
	rest := writeKeys(t, shard(keys, 2, 3))
	if text := expect(t, []string{"keys", part, rest, "--format", "json"}); strings.Contains(text, "missing_keys") {
		t.Error("the doubt stays although the node was added")
	}
}

func TestAnEmptyFileIsAnError(t *testing.T) {
	keys, empty := writeKeys(t, numbered("user:%d", 10, 10)), writeFile(t, "dump.rdb", "")
	for _, args := range [][]string{{"diff", keys, empty}, {"diff", keys, "-"}, {"keys", keys, empty}} {
		if code, _, stderr := analyze(t, "", args...); code != exitFailed || !strings.Contains(stderr, "is empty") {
			t.Errorf("%s: exit %d: %s", args, code, stderr)
		}
	}
	expect(t, []string{"keys", writeFile(t, "dump.rdb", rdbOf(nil))}, "no keys")
}
