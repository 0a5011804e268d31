package profile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/load/request"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/tuning"
	"slotbench/workloads"
)

// fitTo fits a log of ten seconds. A line holds the commands of a pipeline, with ";" between
// them. The keyspace has 2,000 strings item:N, of which item:7 is large, 2,000 strings
// of 20 tenants, 2,000 strings page:N, of which every tenth is large,
// one lock, and one collection of each type.
func fitTo(t *testing.T, lines ...string) (*Fitted, *workloads.Workload) {
	t.Helper()
	log, miner := NewLog(), template.New()
	miner.Spread = true
	for i, line := range lines {
		for text := range strings.SplitSeq(line, ";") {
			if args := bytes.Fields([]byte(text)); len(args) > 0 {
				log.Add(&traffic.Command{Args: args}, 1000*int64(i+1))
			}
		}
	}
	add := func(name string, kind rdb.Kind, bytes, elements uint64) {
		k := &keyset.Key{Text: []byte(name), Count: 1, Kind: kind, HasKind: true, Bytes: bytes, HasBytes: true, Elements: elements}
		miner.Add(k)
		log.Visit(k)
	}
	for i := range 2000 {
		add(fmt.Sprintf("item:%d", i), rdb.String, max(200, map[int]uint64{7: 20_000}[i]), 1)
		add(fmt.Sprintf("tenant:{%d}:%d", i%20, i), rdb.String, 200, 1)
		add(fmt.Sprintf("page:%d", i), rdb.String, max(200, map[int]uint64{0: 1000}[i%10]), 1)
	}
	add("lock:5000", rdb.String, 200, 1)
	for name, kind := range map[string]rdb.Kind{"h": rdb.Hash, "l": rdb.List, "s": rdb.Set, "z": rdb.SortedSet, "x": rdb.Stream} {
		add(name, kind, 50_000, 300)
	}
	f := Fit(Shape{
		Name: "fit", Templates: log.Mark(miner), BySlot: true, MemoryBytes: true, Model: rdb.NewEstimator(rdb.Info{}, false),
		Log: log, LoggedSeconds: 10,
	})
	w, err := f.Spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	return f, w
}

// sent returns the commands of the first requests of a source.
func sent(source request.Source, requests int) (all [][]string) {
	for r := (request.Request{}); requests > 0 && source.Next(&r); requests-- {
		for _, words := range resp.SplitCommands(r.Frame) {
			all = append(all, lists.Map(words, func(word []byte) string { return string(word) }))
		}
	}
	return all
}

// everyGrammar has the user's values "secret" and 7654321.
var everyGrammar = []string{
	"GET item:1; SET item:1 secret NX EX 60; SETEX item:1 60 secret; PSETEX item:1 900 secret; GETEX item:1 PXAT 7654321; DEL item:1 item:2",
	"MGET item:1 item:2; MSET item:1 secret item:2 secret; APPEND item:1 secret; SETRANGE item:1 3 secret; GETRANGE item:1 0 9",
	"EXPIRE h 600 NX; PEXPIRE h 600000; EXPIREAT h 7654321; PEXPIREAT h 7654321; INCR item:3; INCRBYFLOAT secret 7654321.5; GET secret",
	"SETBIT bits 7654321 1; BITCOUNT bits; GETRANGE bits 7654321 7654321; BITPOS bits 0; PFADD item:4 secret; PFCOUNT item:4; PUBLISH secret secret",
	"HSET h secret secret; HMSET h a secret b secret; HINCRBY h secret 7654321; HMGET h a b; HDEL h secret; HSCAN h 7654321 COUNT 5",
	"LPUSH l secret secret; LPOP l; RPOP l; LINDEX l 3; LREM l 1 secret; LPOS l secret; LMOVE l secret LEFT RIGHT; LMPOP 1 l LEFT COUNT 1",
	"SADD s secret; SREM s secret secret; SMOVE s s secret; SINTERCARD 2 s s LIMIT 5; SRANDMEMBER s -3",
	"ZADD z GT CH 7654321 secret; ZINCRBY z 7654321 secret; ZRANGE z 7654321 -inf BYSCORE REV LIMIT 0 5; ZRANGEBYLEX z [secret +",
	"ZCOUNT z (7654321 +inf; ZREMRANGEBYSCORE z 0 7654321; GEOADD z 1.7654321 2 secret; GEODIST z a secret km",
	"XADD x MAXLEN ~ 100 7654321-1 secret secret; XREVRANGE x + 7654321 COUNT 3; XTRIM x MINID 7654321",
	"MULTI; HSET new:1 a secret b secret; EXPIRE new:1 60; ZADD newer 1 secret; EXEC; HGETALL new:1",
}

func TestServerAcceptsFittedCommands(t *testing.T) {
	f, w := fitTo(t, everyGrammar...)
	if text, _ := json.Marshal(f.Spec); bytes.Contains(text, []byte("secret")) || bytes.Contains(text, []byte("7654321")) {
		t.Errorf("the workload has a user's value: %+v", f.Spec.Operations)
	}
	server, verbs := peer.Dial(t, peer.Start(t)), map[string]bool{}
	for _, words := range append(sent(w.Preload(0, 1), math.MaxInt), sent(w.StandaloneStream(0), 1000)...) {
		verbs[words[0]] = true
		if reply := server.Do(words...); reply[0] == '-' {
			t.Fatalf("%.40q: %s", words, reply)
		}
	}
	for command := range strings.SplitSeq(strings.Join(everyGrammar, ";"), ";") {
		if !verbs[strings.Fields(command)[0]] {
			t.Errorf("%s was not sent: %v", command, f.notices)
		}
	}
}

func TestRedis8AcceptsFittedINCREX(t *testing.T) {
	f, w := fitTo(t, "INCREX secret BYINT 7654321 UBOUND 100 SATURATE EX 60 ENX; INCREX secret; NOSUCH secret")
	if text := fmt.Sprint(f.notices); !strings.Contains(text, "NOSUCH") || strings.Contains(text, "INCREX") {
		t.Errorf("want only NOSUCH left out: %s", text)
	}
	server := peer.Dial(t, peer.Redis8.Start(t))
	if server.Value("COMMAND", "INFO", "INCREX").Elems[0].Elems == nil {
		t.Skip("INCREX needs Redis 8.8")
	}
	for _, words := range append(sent(w.Preload(0, 1), math.MaxInt), sent(w.StandaloneStream(0), 100)...) {
		if reply := server.Do(words...); reply[0] == '-' {
			t.Fatalf("%.40q: %s", words, reply)
		}
	}
}

func FuzzLog(f *testing.F) {
	for _, line := range append(everyGrammar[:2:2], "GET; ZADD z 1; MULTI; EXEC; LMPOP 0; ZUNION 1; MSET a; SET a b EX 1 PX 1; SET a b EX") {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		_, w := fitTo(t, line)
		sent(w.Stream(0), 10)
	})
}

// TestPlantedTraffic plants a large hot key, a hot tenant, misses, ranges, batches, pipelines and a script.
func TestPlantedTraffic(t *testing.T) {
	var lines []string
	for i := range 1000 {
		lines = append(lines, fmt.Sprintf("GET item:7; SET item:%d v; STRLEN tenant:{3}:%d; MGET item:%d item:%d; ZREVRANGE z %d %d; EVAL x 0",
			10+i, 3+20*(i%100), 1000+i, 5000+i, 1+i%50, 10+i%50))
	}
	f, w := fitTo(t, lines...)
	sizes, got := map[string]int{}, map[string]float64{}
	for _, words := range sent(w.Preload(0, 1), math.MaxInt) {
		sizes[words[1]] = len(words[2])
	}
	const requests = 10_000
	for _, words := range sent(w.StandaloneStream(0), requests) {
		at := slot.Of([]byte(words[1]))
		for name, is := range map[string]bool{
			"hot key":    at == slot.Of([]byte("item:7")),
			"large read": words[0] == "GET" && sizes[words[1]] > 15_000,
			"hot write":  words[0] == "SET" && sizes[words[1]] > 15_000,
			"hot tenant": at == slot.Of([]byte("3")),
			"miss":       words[0] == "MGET" && sizes[words[2]] == 0,
			"range":      strings.Join(words[2:], " ") == "26 35",
		} {
			if is {
				got[name] += 1.0 / requests
			}
		}
	}
	// GET and MGET share the hot key, since both read.
	for name, want := range map[string]float64{"hot key": 0.2, "large read": 0.1, "hot write": 0, "hot tenant": 0.2, "miss": 0.1, "range": 0.2} {
		if math.Abs(got[name]-want) > 0.015 {
			t.Errorf("%s: %.3f of the requests, want %.3f", name, got[name], want)
		}
	}
	if run := f.Spec.Run; *run.Rate != 500 || run.Burst != 6 || run.Pipeline != 6 {
		t.Errorf("rate %v and %+v, want 500 in bursts of 6", *run.Rate, run)
	}
	if left := f.notices.Of(commandsLeftOut); len(left) != 1 || !strings.Contains(left[0].Text, "EVAL 16.7") {
		t.Errorf("notices %v, want one about a sixth", f.notices)
	}
	for _, words := range sent(w.Stream(0), 1000) {
		if words[0] == "MGET" && slot.Of([]byte(words[1])) != slot.Of([]byte(words[2])) {
			t.Fatalf("a cluster gets %q", words)
		}
	}
}

// TestPopularShape reads each large page once, and as many small ones.
func TestPopularShape(t *testing.T) {
	var lines []string
	for i := range 200 {
		lines = append(lines, fmt.Sprintf("GET page:%d; GET page:%d", 10*i, 10*i+1))
	}
	_, w := fitTo(t, lines...)
	isLarge, reads := map[string]bool{}, 0
	for _, words := range sent(w.Preload(0, 1), math.MaxInt) {
		isLarge[words[1]] = len(words[2]) > 500
	}
	for _, words := range sent(w.Stream(0), 4000) {
		if isLarge[words[1]] {
			reads++
		}
	}
	if reads < 1900 || reads > 2100 {
		t.Errorf("%d of 4000 reads are large, want half", reads)
	}
}

// Celery stores a result, and publishes it under the same name.
func TestAKeyThatIsAlsoAChannel(t *testing.T) {
	const store, publish = "SETEX task:1 60 done", "PUBLISH task:1 done"
	for _, lines := range [][]string{{"MULTI", store, publish, "EXEC"}, {"MULTI", publish, store, "EXEC"}, {store, publish}} {
		if _, w := fitTo(t, lines...); !slices.Contains(w.Commands(), "SETEX") || !slices.Contains(w.Commands(), "PUBLISH") {
			t.Errorf("%q: the workload sends %v", lines, w.Commands())
		}
	}
}

func TestTheRecordedServerIsKept(t *testing.T) {
	server := &tuning.Server{Settings: map[string]string{"maxmemory": "9000", "hz": "17"}}
	for scale, maxMemory := range map[float64]string{1: "9000", 2: ""} {
		f := &Fitted{Spec: new(workloads.Spec)}
		f.fitLog(Shape{Server: server, Nodes: 4}, scale)
		if run := f.Spec.Run; run.Nodes != 4 || run.Recorded.Settings["hz"] != "17" || run.Recorded.Settings["maxmemory"] != maxMemory {
			t.Errorf("%g times the keys: %d nodes with %v", scale, run.Nodes, run.Recorded.Settings)
		}
	}
}
