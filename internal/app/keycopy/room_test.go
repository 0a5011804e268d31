package keycopy

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestRoom copies to a server that is short of memory: first while it holds an
// unrelated key, and again when it already has all the copied keys.
func TestRoom(t *testing.T) {
	source := start(t)
	source.setKeys("key:", 1000, strings.Repeat("x", 10_000))
	target := start(t, "--maxmemory", "8mb")
	target.Text("SET", "theirs", "v")
	o := Options{Log: filepath.Join(t.TempDir(), "log")}
	from, to := Running(source.nodes()), target.nodes()
	refused(t, from, to, o, "has room for")
	if s := mustCopy(t, from, to, Options{DryRun: true}); len(s.Warnings) != 1 || !s.Notices.Has(wouldFail) {
		t.Errorf("dry run = %+v, want one warning about memory", s)
	}
	if has := target.Text("DBSIZE"); has != "1" {
		t.Errorf("the target has %s keys, want only its original one", has)
	}
	mustCopy(t, from, to, Options{Names: glob.Selection{Match: []string{"key:1*"}}}) // copies 111 keys
	target.Text("CONFIG", "SET", "maxmemory", "20mb")
	mustCopy(t, from, to, o)
	target.Text("CONFIG", "SET", "maxmemory", strconv.Itoa(usedBytes(t, target)+2<<20))
	if s := mustCopy(t, from, to, o); s.Unchanged != 1000 {
		t.Errorf("repeated copy = %+v, want 1000 unchanged keys, which need no memory", s)
	}
}

// TestFileRoom copies a file that is larger than the memory of the target.
func TestFileRoom(t *testing.T) {
	dir := t.TempDir()
	source, target := start(t, "--dir", dir, "--rdbcompression", "no"), start(t, "--maxmemory", "3mb")
	source.Text("SET", "a", strings.Repeat("x", 4<<20))
	source.Text("SAVE")
	refused(t, Files(filepath.Join(dir, "dump.rdb")), target.nodes(), Options{}, "has room for")
}

func TestUnknownRoom(t *testing.T) {
	one := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	silent := serverinfo.Stats{Addr: "silent", LimitBytes: -1, UsedBytes: -1}
	if err := unknownRoom(one, []serverinfo.Stats{silent}); err == nil || !strings.Contains(err.Error(), "silent") {
		t.Errorf("a node without figures gives %v, want an error that names it", err)
	}
	for name, stats := range map[string][]serverinfo.Stats{
		"without a limit":  {{UsedBytes: 5}},
		"without eviction": {{LimitBytes: -1, UsedBytes: -1, Policy: "noeviction"}},
		"without slots":    {{UsedBytes: 5}, silent},
	} {
		if err := unknownRoom(one, stats); err != nil {
			t.Errorf("a node %s gives %v", name, err)
		}
	}
}

func usedBytes(t *testing.T, s *server) int {
	t.Helper()
	bytes, err := strconv.Atoi(s.infoField("used_memory"))
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// TestEvictionEndsCopy fills the target's memory from another client while a
// copy follows its source. The copy must end.
func TestEvictionEndsCopy(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t, "--maxmemory", "20mb", "--maxmemory-policy", "allkeys-lru")
	source.Text("SET", "a", "1")
	target.Text("SET", "theirs", "v")
	_, end := startFollowing(t, Running(source.nodes()), target, Options{})
	value := strings.Repeat("x", 100_000)
	for i := range 300 {
		target.Text("SET", "fills:"+strconv.Itoa(i), value)
	}
	testkit.Until(t, "the copy ends by itself", func() bool { return source.infoField("connected_slaves") == "0" })
	s, err := end()
	var full errFull
	if !errors.As(err, &full) {
		t.Errorf("copy returned %+v, %v; want errFull", s, err)
	}
}

// TestValuesGrow copies sets that take twenty times as much memory on the target.
func TestValuesGrow(t *testing.T) {
	t.Parallel()
	source := start(t, "--set-max-intset-entries", "10000")
	target := start(t, "--maxmemory", "5mb", "--maxmemory-policy", "allkeys-lru")
	target.setKeys("theirs:", 500, strings.Repeat("x", 1000))
	words := []string{"SADD", "set:0"}
	for i := range 3000 {
		words = append(words, strconv.Itoa(i))
	}
	source.Value(words...)
	for i := 1; i < 50; i++ {
		source.Value("COPY", "set:0", "set:"+strconv.Itoa(i))
	}
	o := logged(t)
	refused(t, Running(source.nodes()), target.nodes(), o, "the writing stopped")
	if evicted := target.infoField("evicted_keys"); evicted != "0" {
		t.Errorf("the target has evicted %s keys", evicted)
	}
	target.Text("CONFIG", "SET", "maxmemory", "16mb")
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	target.wantKeys(550)
}

func TestFinalEvictions(t *testing.T) {
	t.Parallel()
	target := start(t, "--maxmemory-policy", "allkeys-lru")
	c := &copying{to: &route{all: target.nodes()}, before: make([]serverinfo.Stats, 1), shared: true}
	target.setKeys("theirs:", 3, "v")
	target.Text("CONFIG", "SET", "maxmemory", "1")
	testkit.Until(t, "all keys are evicted", func() bool { return target.Text("DBSIZE") == "0" })
	const want = "evicted 3 keys during the copy, which may have been the target's own"
	if err := c.withEvictions(t.Context(), errors.New("evicted 1 key")); !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestFollowSparesAFullSource(t *testing.T) {
	source := start(t, "--maxmemory", "8mb", "--repl-backlog-size", "10mb")
	source.Text("SET", "a", "1")
	from, to := Running(source.nodes()), start(t).nodes()
	refused(t, from, to, Options{Follow: true, Log: filepath.Join(t.TempDir(), "log")}, "--allow-eviction")
	mustCopy(t, from, to, Options{DryRun: true})
	if source.infoField("repl_backlog_active") != "0" {
		t.Error("a backlog is left")
	}
}

func TestRepliesFitIntoTheSource(t *testing.T) {
	testkit.Long(t)
	source := start(t, "--maxmemory-policy", "allkeys-lru", "--rdbcompression", "no")
	page := strings.Repeat("x", 200_000)
	source.setKeys("page", 40, page)
	source.Text(append([]string{"RPUSH", "list"}, slices.Repeat([]string{"small"}, 500)...)...)
	for range 40 {
		source.Text("RPUSH", "list", page)
	}
	used, _ := strconv.Atoi(source.infoField("used_memory"))
	source.Text("CONFIG", "SET", "maxmemory", strconv.Itoa(used+2e6))
	if s := mustCopy(t, Running(source.nodes()), start(t).nodes(), Options{Verify: true}); s.Keys != 41 || source.infoField("evicted_keys") != "0" {
		t.Errorf("%d keys are copied, and %s evicted", s.Keys, source.infoField("evicted_keys"))
	}
	source.Text("DEL", "list")
	for range 35 {
		source.Text("XADD", "stream", "*", "page", page)
	}
	refused(t, Running(source.nodes()), start(t).nodes(), Options{}, "--allow-eviction")
}
