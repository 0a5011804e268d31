package command_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/server/node"
)

func TestDebugAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		FLUSHALL
		DEBUG DIGEST
		SET s hello
		SET n 12345
		SET x 1.5 EX 1000
		RPUSH l a b c 1 2 3
		RPUSH {l}2 "a long text that is no integer at all, and more than a listpack likes to have in one of its elements" a a
		DEBUG DIGEST-VALUE s n x l {l}2 nope
		DEBUG DIGEST-VALUE
		DEBUG DIGEST
		DEL l
		DEBUG DIGEST
		DEBUG SLEEP 0
		DEBUG SLEEP x
		DEBUG SLEEP
		DEBUG SLEEP 0 0
		DEBUG SET-ACTIVE-EXPIRE 0
		DEBUG SET-ACTIVE-EXPIRE 1
		DEBUG SET-ACTIVE-EXPIRE
		DEBUG QUICKLIST-PACKED-THRESHOLD 4292870144
		DEBUG QUICKLIST-PACKED-THRESHOLD 4292870145
		DEBUG QUICKLIST-PACKED-THRESHOLD -1
		DEBUG QUICKLIST-PACKED-THRESHOLD x
		DEBUG QUICKLIST-PACKED-THRESHOLD 0
		DEBUG RELOAD
		DEBUG DIGEST
		TTL x
		DEBUG ERROR "FOO bar"
		DEBUG HTSTATS-KEY nope
		DEBUG HTSTATS-KEY s
		DEBUG HTSTATS-KEY
		DEBUG REPLYBUFFER RESIZING 0
		DEBUG REPLYBUFFER resizing x
		DEBUG REPLYBUFFER PEAK-RESET-TIME never
		DEBUG REPLYBUFFER PEAK-RESET-TIME 100
		DEBUG REPLYBUFFER PEAK-RESET-TIME x
		DEBUG REPLYBUFFER FOO 1
		DEBUG REPLYBUFFER RESIZING
		DEBUG OBJECT nope
		DEBUG OBJECT
		DEBUG FOO
		DEBUG
		# other server commands
		MEMORY USAGE nope
		MEMORY USAGE s SAMPLES
		MEMORY USAGE s SAMPLES -1
		MEMORY USAGE s SAMPLES x
		MEMORY USAGE s FOO 1
		MEMORY USAGE
		MEMORY PURGE
		MEMORY PURGE x
		MEMORY FOO
		MEMORY
		LATENCY LATEST
		LATENCY HISTORY command
		LATENCY HISTORY
		LATENCY RESET
		LATENCY RESET a b
		LATENCY FOO
		LATENCY
		LATENCY HISTOGRAM nope
		CONFIG GET latency-monitor-threshold
		CONFIG SET latency-monitor-threshold -1
		CONFIG SET latency-monitor-threshold 0
		INFO foo
	`)
}

// TestDebugReloadAsRedis creates keys and changes the size limits of the
// compact encodings. Then it runs DEBUG RELOAD, and compares the values and
// encodings with Redis's.
func TestDebugReloadAsRedis(t *testing.T) {
	t.Parallel()
	var conversation strings.Builder
	keys := map[string]string{
		"ints": "SADD ints 1 2 3 4 5", "words": "SADD words a b c d e", "few": "SADD few 1 2",
		"hash": "HSET hash a 1 b 2 c 3 d 4 e 5", "brief": "HSET brief a 1", "long": "HSET long a 0123456789",
		"ranks": "ZADD ranks 1 a 2 b 3 c 4 d 5.5 e", "rank": "ZADD rank 1 a", "wide": "ZADD wide 1 0123456789", "list": "RPUSH list a 1 2 3 4 5",
		"text": "SET text hello EX 1000", "number": "SET number 12345", "appended": "APPEND appended 12345",
	}
	limits := "CONFIG SET hash-max-listpack-entries %[1]d zset-max-listpack-entries %[1]d set-max-intset-entries %[1]d hash-max-listpack-value %[1]d zset-max-listpack-value %[1]d\n"
	for _, limit := range []int{4, 100} {
		fmt.Fprintf(&conversation, "FLUSHALL\n"+limits, limit)
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			fmt.Fprintln(&conversation, keys[key])
		}
		for _, then := range []int{limit, 104 - limit} {
			fmt.Fprintf(&conversation, limits+"DEBUG RELOAD\nDEBUG DIGEST\nTTL text\n", then)
			for _, key := range slices.Sorted(maps.Keys(keys)) {
				fmt.Fprintln(&conversation, "OBJECT ENCODING", key)
			}
		}
	}
	oracle(t, false, conversation.String())
}

// TestDebugObject compares the replies to DEBUG OBJECT, except for the address
// and the clock, which always differ.
func TestDebugObject(t *testing.T) {
	t.Parallel()
	theirs, ours := peer.Dial(t, peer.Redis7.Start(t, "--enable-debug-command", "yes")), peer.Dial(t, startNode(t, false))
	for _, c := range []*peer.Conn{theirs, ours} {
		c.Text("SET", "n", "100000")
		c.Text("SET", "s", "hello")
		c.Text("APPEND", "s", " world")
		c.Text("RPUSH", "l", "a", "b", "1000")
	}
	for _, key := range []string{"n", "s", "l"} {
		a, b := strings.Fields(theirs.Text("DEBUG", "OBJECT", key)), strings.Fields(ours.Text("DEBUG", "OBJECT", key))
		for i := range b {
			name, _, _ := strings.Cut(a[i], ":")
			switch {
			case b[i] != name && !strings.HasPrefix(b[i], name+":"):
				t.Errorf("%s: field %d is %s, want %s", key, i, b[i], a[i])
			case name == "at", name == "refcount", name == "lru", name == "lru_seconds_idle", name == "serializedlength" && key == "l":
			case a[i] != b[i]:
				t.Errorf("%s: %s, want %s", key, b[i], a[i])
			}
		}
	}
}

// TestDebugTable compares the statistics of hash tables, except for the numbers
// that depend on how keys are hashed.
func TestDebugTable(t *testing.T) {
	t.Parallel()
	theirs, ours := peer.Dial(t, peer.Redis7.Start(t, "--enable-debug-command", "yes")), peer.Dial(t, startNode(t, false))
	values := regexp.MustCompile(` [\d.]+%?`)
	for _, command := range []string{"SADD", "HSET", "ZADD"} {
		var lines [2][]string
		for i, c := range []*peer.Conn{theirs, ours} {
			args := []string{command, command}
			for n := range 1000 { // at 1,000 elements, Redis is not in the middle of rehashing
				args = append(args, strconv.Itoa(n), "m"+strconv.Itoa(n))
			}
			c.Do(args...)
			text := c.Text("DEBUG", "HTSTATS-KEY", command)
			for line := range strings.Lines(text[:strings.Index(text, "distribution")]) {
				if !strings.Contains(line, "elements") {
					line = values.ReplaceAllString(line, " N")
				}
				lines[i] = append(lines[i], line)
			}
		}
		if !slices.Equal(lines[0], lines[1]) {
			t.Errorf("%s\n     Redis: %q\n slotbench: %q", command, lines[0], lines[1])
		}
	}
}

func TestDebugTableOfPackedHashtable(t *testing.T) {
	t.Parallel()
	c := peer.Dial(t, startNode(t, false))
	c.Do("HSET", "h", "short", "1", "long", strings.Repeat("x", 100))
	if text := c.Text("DEBUG", "HTSTATS-KEY", "h"); !strings.Contains(text, "number of elements: 2\n") {
		t.Errorf("got %q, want the statistics of 2 elements", text)
	}
}

func TestDebugCanBeForbidden(t *testing.T) {
	addr := startConfigured(t, func(config *node.Config) { config.Server.Debug = "no" })
	reply := peer.Dial(t, addr).Value("DEBUG", "SLEEP", "0")
	if !strings.HasPrefix(reply.Text, "ERR DEBUG command not allowed.") {
		t.Errorf("DEBUG replied %q, want a \"not allowed\" error", reply.Text)
	}
}

func TestLatencyMonitor(t *testing.T) {
	t.Parallel()
	c := peer.Dial(t, startNode(t, false))
	c.Text("DEBUG", "SLEEP", "0.002")
	if got := c.Value("LATENCY", "LATEST"); len(got.Elems) != 0 {
		t.Errorf("a spike was recorded although no threshold is set: %v", got)
	}
	c.Text("CONFIG", "SET", "latency-monitor-threshold", "1")
	c.Text("DEBUG", "SLEEP", "0.002")
	latest := c.Value("LATENCY", "LATEST")
	var event []string
	for _, e := range latest.Elems {
		if e.Elems[0].Text == "command" {
			event = []string{e.Elems[2].Text, e.Elems[3].Text}
		}
	}
	if event == nil || event[0] == "0" || event[1] == "0" {
		t.Errorf("LATENCY LATEST after a spike = %v, want a \"command\" event with nonzero latencies", latest)
	}
	if got := c.Value("LATENCY", "HISTORY", "command"); len(got.Elems) == 0 {
		t.Error("LATENCY HISTORY is empty after a spike")
	}
	if text := c.Text("LATENCY", "DOCTOR"); !strings.HasPrefix(text, "command: ") {
		t.Errorf("LATENCY DOCTOR = %q, want a report of the \"command\" event", text)
	}
	if got := c.Text("LATENCY", "RESET", "command", "nope"); got != "1" {
		t.Errorf("LATENCY RESET removed %s events, want 1", got)
	}
}

func TestLatencyHistogram(t *testing.T) {
	t.Parallel()
	c := peer.Dial(t, startNode(t, false))
	c.Value("HELLO", "3")
	for range 5 {
		c.Text("DEBUG", "SLEEP", "0")
	}
	v := c.Value("LATENCY", "HISTOGRAM", "debug", "nope", "client")
	if v.Kind != '%' || len(v.Elems) != 2 || v.Elems[0].Text != "debug" {
		t.Fatalf("LATENCY HISTOGRAM = %v, want a map whose only key is \"debug\"", v)
	}
	figures := v.Elems[1].Elems
	steps := figures[3].Elems
	if figures[1].Text != "5" || len(steps) == 0 || steps[len(steps)-1].Text != "5" {
		t.Errorf("LATENCY HISTOGRAM: %v, want a cumulative count of 5 calls in the last bucket", v)
	}
}

// monitored holds the fields of INFO that monitoring programs read, by section.
var monitored = map[string][]string{
	"server":      {"redis_version", "redis_mode", "process_id", "uptime_in_seconds", "hz", "tcp_port", "run_id"},
	"clients":     {"connected_clients", "maxclients", "blocked_clients"},
	"memory":      {"used_memory", "used_memory_human", "used_memory_rss", "used_memory_peak", "used_memory_peak_perc", "used_memory_dataset", "used_memory_overhead", "used_memory_startup", "allocator_allocated", "allocator_active", "allocator_resident", "used_memory_scripts_eval", "number_of_cached_scripts", "total_system_memory", "maxmemory", "maxmemory_policy", "mem_fragmentation_ratio", "mem_allocator"},
	"persistence": {"loading", "rdb_bgsave_in_progress", "aof_enabled"},
	"stats":       {"total_connections_received", "total_commands_processed", "instantaneous_ops_per_sec", "instantaneous_input_kbps", "expired_keys", "evicted_keys", "keyspace_hits", "keyspace_misses", "total_error_replies"},
	"replication": {"role", "connected_slaves", "master_repl_offset"},
	"cpu":         {"used_cpu_sys", "used_cpu_user"},
	"errorstats":  {"errorstat_ERR"},
	"keyspace":    {"db0"},
	"cluster":     {"cluster_enabled"},
}

func TestInfoForMonitors(t *testing.T) {
	t.Parallel()
	theirs, ours := peer.Dial(t, peer.Redis7.Start(t)), peer.Dial(t, startNode(t, false))
	for section, fields := range monitored {
		for name, c := range map[string]*peer.Conn{"Redis": theirs, "slotbench": ours} {
			c.Value("NOSUCH")
			c.Text("SET", "k", "v", "EX", "995")
			text := c.Text("INFO", section)
			for _, field := range fields {
				if !strings.Contains(text, "\r\n"+field+":") {
					t.Errorf("INFO %s from %s lacks the field %s:\n%s", section, name, field, text)
				}
			}
		}
	}
	if text := ours.Text("INFO", "keyspace"); !strings.Contains(text, "db0:keys=1,expires=1,avg_ttl=99") {
		t.Errorf("INFO keyspace: %q, want a time to live of about 995 s", text)
	}
	if text := ours.Text("INFO", "everything"); !strings.Contains(text, "# Latencystats\r\n") || !strings.Contains(text, "latency_percentiles_usec_info:p50=") {
		t.Errorf("INFO everything has no latencystats:\n%s", text)
	}
	if text := ours.Text("INFO"); strings.Contains(text, "# Commandstats") || !strings.Contains(text, "# Errorstats") {
		t.Errorf("plain INFO must include Errorstats and omit Commandstats, as in Redis; got:\n%s", text)
	}
}

func TestMemoryStats(t *testing.T) {
	t.Parallel()
	c := peer.Dial(t, startNode(t, false))
	c.Text("SET", "k", "v")
	c.Text("EVAL", "return 1", "0")
	stats := make(map[string]string)
	v := c.Value("MEMORY", "STATS")
	for i := 0; i+1 < len(v.Elems); i += 2 {
		stats[v.Elems[i].Text] = v.Elems[i+1].Text
	}
	dataset, _ := strconv.Atoi(stats["dataset.bytes"])
	usage, _ := strconv.Atoi(c.Text("MEMORY", "USAGE", "k"))
	const bucketBytes = 64
	if stats["keys.count"] != "1" || dataset < usage || dataset > usage+bucketBytes || stats["keys.bytes-per-key"] != stats["dataset.bytes"] {
		t.Errorf("MEMORY STATS = %v, want one key with the size that MEMORY USAGE reports, and its table", stats)
	}
	if stats["lua.caches"] != "8" {
		t.Errorf("MEMORY STATS = %v, want lua.caches to be 8, the size of the script", stats)
	}
	if c.Text("MEMORY", "DOCTOR") == "" {
		t.Error("MEMORY DOCTOR returned an empty reply")
	}
}

// TestDebugPopulate checks that DEBUG POPULATE creates the same keys as in
// Redis, and does not change existing keys.
func TestDebugPopulate(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		SET key:1 mine
		DEBUG POPULATE 20
		GET key:1
		GET key:19
		DEBUG POPULATE 3 large 100
		STRLEN large:2
		DEBUG POPULATE 3 small 4
		GET small:2
		DEBUG POPULATE -1
		DEBUG POPULATE 1 a b
		DEBUG POPULATE 1 a 1 1
		DBSIZE
		DEBUG DIGEST
	`)
}
