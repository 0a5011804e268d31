package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// liveServer is a real server with a connection for setting it up.
type liveServer struct {
	*peer.Conn
	url string
}

func dialServer(t *testing.T, addr string) liveServer {
	return liveServer{peer.Dial(t, addr), "redis://" + addr}
}

// lua runs a script in which r is redis.call.
func (s liveServer) lua(script string) { s.Text("EVAL", "local r = redis.call "+script, "0") }

// save writes a dump, and returns its path.
func (s liveServer) save() string {
	s.Text("SAVE")
	return filepath.Join(s.Value("CONFIG", "GET", "dir").Elems[1].Text, "dump.rdb")
}

// expect runs analyze, and checks that its output and messages have every text, or lack
// it if it begins with "!". "#code" stands for a notice of the report. It returns the output.
func expect(t *testing.T, args []string, texts ...string) string {
	t.Helper()
	folder := ""
	if slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(strings.TrimPrefix(text, "!"), "#") }) {
		folder = t.TempDir()
		args = append(slices.Clip(args), "--out", folder)
	}
	code, stdout, stderr := analyze(t, "", args...)
	if code != exitOK {
		t.Fatalf("%v: exit %d: %s", args, code, stderr)
	}
	all := stderr + stdout
	if folder != "" {
		all += "#" + strings.Join(noticesOf(t, readFile(t, filepath.Join(folder, "analyze-"+args[0]+".json"))).Codes(), " #")
	}
	for _, text := range texts {
		if plain, absent := strings.CutPrefix(text, "!"); strings.Contains(all, plain) == absent {
			t.Errorf("%v: want %q in:\n%s", args, text, all)
		}
	}
	return stdout
}

// noticesOf returns the notices of a report in JSON.
func noticesOf(t *testing.T, text string) notice.List {
	t.Helper()
	var h report.Header
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		t.Fatal(err)
	}
	return h.Notices
}

func overviewOf(t *testing.T, inputs ...string) (r keys.Report) {
	t.Helper()
	if err := json.Unmarshal([]byte(expect(t, append([]string{"keys", "--format", "json"}, inputs...))), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestLargeKeysThatNoLengthBetrays(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	s.lua(`for i = 1, 3000 do r('HSET', 'job:'..i, 'a', 1, 'data', string.rep('x', i % 1000 == 234 and 2e6 or 100)) end`)
	truth, _ := s.Value("EVAL", `local n = 0 for i = 1, 3000 do n = n + redis.call('MEMORY', 'USAGE', 'job:'..i) end return n`, "0").Int()
	if r := overviewOf(t, s.url); r.Bytes-r.TableBytes != uint64(truth) || r.Sampled || r.Servers[0].Disagrees() {
		t.Errorf("%d bytes on %+v, want exactly %d", r.Bytes, r.Servers, truth)
	}
	expect(t, []string{"top", s.url, "--top", "3"}, "job:234\n", "job:1234\n", "job:2234\n", "The ranking is exact")
}

func TestSuggestedCommandsKeepTheUser(t *testing.T) {
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	s.Text("SET", "a", "b")
	s.Text("ACL", "SETUSER", "reader", "on", ">word", "~*", "+@read", "+info")
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("word"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, []string{"keys", s.url, "--user", "reader", "--password-file", file}, s.url+" --user reader", "--password-file", "!REDISCLI_AUTH")
	url := strings.Replace(s.url, "://", "://reader:word@", 1)
	expect(t, []string{"keys", url}, "export REDISCLI_AUTH, and add --user", "!word@")
	expect(t, []string{"dump", url}, "!REDISCLI_AUTH")
}

func TestMemoryThatIsNotKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	for i := range 50 {
		s.Text("SCRIPT", "LOAD", fmt.Sprintf("return '%d%s'", i, strings.Repeat("y", 100_000)))
	}
	expect(t, []string{"keys", s.url}, "There are no keys", "SCRIPT FLUSH")
	s.Text("SET", "a", "b")
	s.Text("SELECT", "2")
	s.Text("SET", "c", strings.Repeat("d", 5000))
	expect(t, []string{"keys", s.url}, "(used_memory)", "SCRIPT FLUSH", "2 (1 key, 5.", "!unexplained:")
	expect(t, []string{"keys", s.url, "--format", "html"}, "scripts and functions")
	expect(t, []string{"keys", s.url, "--format", "csv-memory"}, "\nscripts,")
	expect(t, []string{"keys", s.url, "--format", "csv-databases"}, "\n2,")
	expect(t, []string{"keys", s.url, "--db", "2"}, "(used_memory).", "!unexplained")
}

func TestAFullServerIsNamedFirst(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru"))
	for i := range 500 {
		s.Text("SET", strconv.Itoa(i), strings.Repeat("x", 20_000))
	}
	for _, command := range []string{"keys", "top", "templates", "plan"} {
		expect(t, []string{command, s.url}, "#server_full", "8.39 MB", "allkeys-lru")
	}
}

func TestAFullServerWithNothingToEvict(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t, "--maxmemory-policy", "volatile-lru"))
	s.Text("SET", "page", strings.Repeat("x", 4<<20))
	s.Text("CONFIG", "SET", "maxmemory", "4mb")
	if s.Value("SET", "a", "b").Err() == nil {
		t.Fatal("the server takes writes")
	}
	expect(t, []string{"keys", s.url}, "#server_full")
	if server := overviewOf(t, s.url).Servers[0]; !server.NothingToEvict {
		t.Errorf("%+v", server)
	}
}

func TestMemoryThatINFOOnlyCounts(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	names := make([]string, 40_000)
	for i := range names {
		names[i] = fmt.Sprintf("%08x-name-of-some-length", uint32(i)*2654435761)
	}
	s := dialServer(t, peer.Start(t))
	s.Text("CLIENT", "TRACKING", "ON")
	s.Do(append([]string{"MGET"}, names...)...)
	expect(t, []string{"keys", s.url}, "40,000 keys that the server remembers for CLIENT TRACKING")

	s = dialServer(t, peer.Start(t))
	s.Send(append([]string{"SUBSCRIBE"}, names...))
	for range names {
		s.Receive()
	}
	expect(t, []string{"keys", s.url}, "the subscriptions to 40,000 channels")
}

// TestCommandsWithoutKeys sends a known number of commands while analyze watches.
// The server ends the watch once it has sent them all, so no time window matters.
func TestCommandsWithoutKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, testCommandsWithoutKeys)
}

func testCommandsWithoutKeys(t *testing.T, server *peer.Server) {
	addr := server.Start(t)
	s, watcher := dialServer(t, addr), peer.Dial(t, addr)
	s.Text("SET", "a", "b")
	s.Text("PUBLISH", "before", "x")
	printed := make(chan string, 1)
	go func() {
		stdout, stderr := analyzeOK(t, "", "keys", s.url, "--monitor", "5m")
		printed <- stdout + stderr
	}()
	monitor := regexp.MustCompile(`(?m)^id=(\d+) .* flags=O .* obl=0 oll=0 `) // with nothing left to send
	awaitMonitor := func() (id string) {
		testkit.Until(t, "analyze watches, and has been sent all commands", func() bool {
			if len(printed) > 0 {
				t.Fatalf("analyze has ended early:\n%s", <-printed)
			}
			match := monitor.FindStringSubmatch(watcher.Text("CLIENT", "LIST"))
			if match != nil {
				id = match[1]
			}
			return match != nil
		})
		return id
	}
	awaitMonitor()
	s.lua(`for i = 1, 20000 do r('PUBLISH', 'news', i) end`)
	watcher.Text("CLIENT", "KILL", "ID", awaitMonitor())
	text := <-printed
	if !strings.Contains(text, "ended early") || strings.Contains(text, "requested in 5m") {
		t.Errorf("the report hides that the log has ended early in:\n%s", text)
	}
	if !regexp.MustCompile(`PUBLISH +20,000 `).MatchString(text) || !strings.Contains(text, "No key was requested in ") {
		t.Errorf("want 20,000 PUBLISH and no requested key in:\n%s", text)
	}
}

func TestPlansFromLogs(t *testing.T) {
	t.Parallel()
	planOf := func(hot int, texts ...string) {
		lines := strings.Repeat(`1.0 [0 a:1] "GET" "undefined"`+"\n", hot)
		for i := range 50 {
			lines += fmt.Sprintf(`1.0 [0 a:1] "GET" "user:%d"`+"\n", i*i)
		}
		log := filepath.Join(t.TempDir(), "monitor.log")
		if err := os.WriteFile(log, []byte(lines), 0o600); err != nil {
			t.Fatal(err)
		}
		expect(t, []string{"plan", log, "--by", "ops"}, texts...)
	}
	planOf(2000, "most of that is the key undefined", "!large key", "!#too_few_requests_to_plan")
	planOf(0, "No slot moves: among 50 requests", "#too_few_requests_to_plan")
}

func TestReadingLeavesIdleTimes(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t, "--maxmemory-policy", "allkeys-lru"))
	s.lua(`r('HSET', 'h', 'f', 'v') r('SET', 's', 'v') local h, s = r('DUMP', 'h'), r('DUMP', 's') r('DEL', 'h', 's')
		for i = 1, 500 do
			r('RESTORE', 'old:'..i, 0, h, 'IDLETIME', 7776000 + 1000 * i)
			r('RESTORE', 'stale:'..i, 0, s, 'IDLETIME', 86400)
			r('SET', 'new:'..i, 'v')
		end`)
	for _, input := range []string{s.url, s.save()} {
		expect(t, []string{"keys", input}, "500 keys were not used for 30 days", " idle\n", "!NO-TOUCH")
		expect(t, []string{"top", input}, "!NO-TOUCH")
		expect(t, []string{"templates", input}, "!NO-TOUCH")
		expect(t, []string{"top", input, "--by", "idle", "--top", "1"}, "old:500\n")
		expect(t, []string{"keys", input, "--idle", "<1h"}, "500 keys read", "!old:")
	}
	if rows := expect(t, []string{"dump", s.url, "--idle", ">1h", "--type", "string"}, ",idle,table_bytes,room_bytes,room_left_out_bytes,cluster\n", ",864"); strings.Count(rows, "\n") != 501 {
		t.Errorf("dump --idle has %d lines, want 501", strings.Count(rows, "\n"))
	}
	least, _ := s.Value("EVAL", `local n = 1e9 for i = 1, 500 do
		n = math.min(n, redis.call('OBJECT', 'IDLETIME', 'old:'..i), redis.call('OBJECT', 'IDLETIME', 'stale:'..i)) end return n`, "0").Int()
	if least < 86400 {
		t.Errorf("a key is now idle for only %d s", least)
	}
	if refusal := s.Value("CLIENT", "NO-TOUCH", "OFF"); refusal.Err() != nil {
		expect(t, []string{"top", s.url, "--by", "elements"}, "resets their idle times")
	}
}

func TestDumpKeepsTheIdleTimesThatItAsksAbout(t *testing.T) {
	t.Parallel()
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(`r('HSET', 'h', 'f', 'v')
		for i = 1, 100 do r('XADD', 'x', '*', 'f', string.rep('v', 1000)) end
		r('RESTORE', 'cart', 0, r('DUMP', 'h'), 'IDLETIME', 86400)
		r('RESTORE', 'jobs', 0, r('DUMP', 'x'), 'IDLETIME', 1800)`)
	for range 2 {
		expect(t, []string{"dump", s.url, "--idle", ">20m"}, ",cart,", ",jobs,", "num_elements is empty", "!resets")
	}
	expect(t, []string{"dump", s.url}, ",100,,", "resets their idle times")
}

func TestHotKeysByLFUCounters(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t, "--maxmemory-policy", "allkeys-lfu", "--lfu-decay-time", "0"))
	s.lua(`for i = 1, 3000 do r('SET', 'user:'..i, 'v') end for i = 1, 2000 do r('GET', 'user:777') r('GET', 'user:2345') end`)
	for range 2 { // the first reading must leave the counters as they are
		if r := rankedBy(t, "", s.url, "--by", "ops", "--top", "3"); *r.Top[1].Ops < 100 || *r.Top[2].Ops != 0 || r.Top[0].Type != "string" {
			t.Errorf("want two hot keys and no uses of the third; got %+v", r.Top)
		}
	}
}

func TestWhyAStreamIsLarge(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	s.lua(`for i = 1, 5000 do r('XADD', 'jobs', '*', 'a', i) end r('XGROUP', 'CREATE', 'jobs', 'g', 0)`)
	s.Text("XREADGROUP", "GROUP", "g", "c", "STREAMS", "jobs", ">")
	s.Text("XTRIM", "jobs", "MAXLEN", "10")
	for _, input := range []string{s.url, s.save()} {
		for _, command := range []string{"keys", "top"} {
			expect(t, []string{command, input}, "10 entries, 5,000 pending, and 1 consumer in 1 group", "XACK")
		}
	}
}

func TestHashesEndWithTheirFields(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Valkey.Start(t))
	s.lua(`for i = 1, 300 do
		r('HSET', 'session:'..i, 'a', 1, 'b', 2) r('HEXPIRE', 'session:'..i, 3000, 'FIELDS', 2, 'a', 'b')
		r('HSET', 'user:'..i, 'a', 1, 'b', 2) r('HEXPIRE', 'user:'..i, 3000, 'FIELDS', 1, 'a') end`)
	for _, input := range []string{s.url, s.save()} {
		expect(t, []string{"keys", input}, "\n300 keys never expire", "!session:* never expire")
	}
}

func TestSmallKeysInADumpOfValkey(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Valkey.Start(t))
	s.lua(`for i = 1, 200 do
		local name, v = string.rep('k', i), string.rep('v', 1 + i % 40)
		r('SET', 's:'..name, v) r('HSET', 'h:'..name, 'f', v) r('RPUSH', 'l:'..name, v) r('SADD', 'm:'..name, v) end`)
	truth, got := overviewOf(t, s.url).Bytes, overviewOf(t, s.save()).Bytes
	if max(got, truth)-min(got, truth) > truth/200 {
		t.Errorf("the dump has %d bytes, and MEMORY USAGE says %d", got, truth)
	}
}

func TestUsersWithFewRights(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Redis7.Start(t) // later versions can read a key without touching it
	s := dialServer(t, addr)
	s.lua(`for i = 1, 300 do r('SET', 'user:'..i, string.rep('x', 1000)) r('HSET', 'cart:'..i, 'a', 1) end`)
	for denied, texts := range map[string][]string{
		"-config -debug -object -client": {"600 keys take", "(used_memory)", "!estimate:"},
		"-memory":                        {"600 keys take", "#sizes_from_values", "!--replication", "an estimate: ±", "resets their idle times"},
	} {
		s.Text(append([]string{"ACL", "SETUSER", "u", "reset", "on", ">p", "~*", "+@all"}, strings.Fields(denied)...)...)
		expect(t, []string{"keys", "redis://u:p@" + addr}, texts...)
	}
	s.Text("ACL", "SETUSER", "u", "-monitor")
	if code, _, stderr := analyze(t, "", "top", "redis://u:p@"+addr, "--monitor", "1s"); code != exitFailed || !strings.Contains(stderr, "NOPERM") {
		t.Errorf("--monitor without the right to it: exit %d: %s", code, stderr)
	}
}

func TestADumpAndALogOfTheSameServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	s.lua(`for i = 1, 200 do r('SET', 'session:'..i, 'v', 'EX', 9000) r('SET', 'product:'..i, 'v') end`)
	dump, log := s.save(), filepath.Join(t.TempDir(), "monitor.log")
	lines := `1.0 [0 a:1] "GET" "product:1"` + "\n" + `1.1 [0 a:1] "SET" "product:2" "v"` + "\n"
	if err := os.WriteFile(log, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, []string{"keys", dump}, " in 1 file.", "!on 3 nodes", "3 assumed nodes")
	for _, inputs := range [][]string{{dump, log}, {log, dump}} {
		if r := overviewOf(t, inputs...); r.Keys != 400 || r.Ops != 2 {
			t.Errorf("%v: %d keys and %d operations, want 400 and 2", inputs, r.Keys, r.Ops)
		}
		expect(t, append([]string{"fit"}, inputs...), "\nkeys: 400\n")
	}
}

// monitored returns a simulated node's reply to MONITOR: a command on each key,
// as many times as its size says.
func monitored(held []*liveKey) []byte {
	reply := resp.AppendSimple(nil, "OK")
	for _, k := range held {
		for range k.bytes / 100 {
			reply = resp.AppendSimple(reply, `1.0 [0 a:1] "GET" "`+k.text+`"`)
		}
	}
	return resp.AppendBulk(reply, "") // the reply to ECHO completes the log
}

// TestAHotNodeLeadsToAPlan follows the manual from the hot node to its balance.
// One tag has the operations, and another on another node has more keys.
func TestAHotNodeLeadsToAPlan(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	keys := someKeys(300)
	for i := range 200 {
		keys = append(keys, liveKey{fmt.Sprintf("q:{hooks}:%d", i), "string", 100, 1, -1, 0})
	}
	for i := range 10 {
		keys = append(keys, liveKey{fmt.Sprintf("q:{mail}:%d", i), "string", 20_000, 1, -1, 0})
	}
	url := startCluster(t, 3, keys)
	with := func(command string, more ...string) []string {
		return append([]string{command, url, "--monitor", "1m"}, more...)
	}
	for _, test := range []struct{ args, texts []string }{
		{with("keys"), []string{"- {mail} has 80.0 % of the ops", "!- {hooks}", "!- The hot key", "analyze balance"}},
		{with("keys", "--format", "html"), []string{"Operations by slot", "the hash tag {mail}", ">Nodes</h2>"}},
		{with("top"), []string{"Keys by ops", "q:{mail}:0"}},
		{with("plan", "--format", "json"), []string{`"keys":510,`, `"ops":2500,`, `"balanced_by":["ops"]`}},
		{with("balance", "--by", "ops"), []string{"hash tag {mail}"}},
		{with("fit"), []string{"\nkeys: 510\n", "!has no operations"}},
	} {
		t.Run(test.args[0], func(t *testing.T) {
			t.Parallel()
			expect(t, test.args, test.texts...)
		})
	}
}

// TestGuessesAboutALargeDatabase has enough keys for a sample, and rare
// exceptions that it mostly passes.
func TestGuessesAboutALargeDatabase(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := dialServer(t, peer.Start(t))
	s.lua(`for i = 1, 25000 do r('SET', 'cart:'..i, 'v', 'EX', 9000) if i % 25 == 0 then r('PERSIST', 'cart:'..i) end end`)
	r := overviewOf(t, s.url)
	got, doubt := r.Values.TTLs[0].Keys, r.Values.ForeverError.Keys
	if r.Guessed == 0 || got < 900 || got > 1100 || (got != 1000 && doubt == 0) {
		t.Errorf("%d ± %d keys never expire, with %d guesses; want about 1000, and a doubt if not exactly", got, doubt, r.Guessed)
	}
}

func TestAFullCacheGetsNoBacklog(t *testing.T) {
	t.Parallel()
	s := dialServer(t, peer.Start(t, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru", "--repl-backlog-size", "10mb", "--repl-diskless-sync-delay", "0"))
	s.Text("SET", "a", "b")
	replicate := []string{"keys", s.url, "--replication"}
	for _, args := range [][]string{replicate, {"record", s.url, "--keys", "all", "--duration", "1ms", "--out", t.TempDir()}} {
		if code, _, said := analyze(t, "", args...); code != exitFailed || !strings.Contains(said, "--allow-eviction") {
			t.Errorf("%v: exit %d: %s", args, code, said)
		}
	}
	if _, said, r := recordDuring(t, s, func() { closeMonitor(s) }); !r.Nodes[0].Touched || !strings.Contains(said, "no snapshot") {
		t.Error(said)
	}
	if info := s.Text("INFO", "replication"); !strings.Contains(info, "repl_backlog_active:0") {
		t.Errorf("a backlog is left: %s", info)
	}
	expect(t, append(replicate, "--allow-eviction"), "may evict keys")
}
