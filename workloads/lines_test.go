package workloads

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

func compileLines(t testing.TB, file string, o Options) *Workload {
	t.Helper()
	spec, err := Parse("test", []byte("name: test\n"+file))
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(o)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// linesSent returns up to n requests of a source, as a server reads them. It checks
// the key and the slot of each.
func linesSent(t testing.TB, source request.Source, n int) (all []string) {
	t.Helper()
	var r request.Request
	for len(all) < n && source.Next(&r) {
		var reader resp.CommandReader
		var commands []string
		for rest := r.Frame; len(rest) > 0; {
			words, size, err := reader.Next(rest, nil)
			if err != nil || size == 0 {
				t.Fatalf("frame %q: %v", r.Frame, err)
			}
			commands = append(commands, string(bytes.Join(words, []byte(" "))))
			rest = rest[size:]
		}
		if r.KeyLen > 0 && r.Slot != slot.Of(r.Key()) {
			t.Fatalf("frame %q: slot %d is not that of its key %q", r.Frame, r.Slot, r.Key())
		}
		all = append(all, strings.Join(commands, "; "))
	}
	return all
}

func TestLineSends(t *testing.T) {
	for line, want := range map[string]string{
		`hset {key} f {value}`:                           `HSET p:key:\d f [0-9A-Za-z]{5}`,
		`SET user:{n}:a {n}`:                             `SET p:user:(0:a 0|1:a 1|2:a 2)`,
		`SET {key:1} {key:1}`:                            `SET p:(key:0 key:0|key:1 key:1|key:2 key:2)`,
		`JSON.SET {key} $ '{"a": "{value:3}", "b":{}}'`:  `JSON.SET p:key:\d \$ \{"a": "\w{3}", "b":\{\}\}`,
		`RPOPLPUSH jobs "in work"`:                       `RPOPLPUSH p:jobs p:in work`,
		`MGET {{slot}}{n} {tag}x {brace}key}`:            `MGET p:\{...\}\d p:\{tag\}x p:\{key\}`,
		`GEOADD map {decimal:-2..-1} {number:7-7} {key}`: `GEOADD p:map -1\.\d{6} 7 key:\d`,
		`EVAL "return 1" 1 {key} {key}`:                  `EVAL return 1 1 p:key:\d key:\d`,
		`NEW.MODULE index {key}`:                         `NEW.MODULE index p:key:\d`,
		`PUBLISH news {seq}:{unique}`:                    `PUBLISH p:news 1:0-1`,
		`SCAN 0 MATCH a*`:                                `SCAN 0 MATCH a\*`,
		`SET "" "\x00"`:                                  "SET p: \x00",

		`FT.CREATE i ON HASH prefix 2 a: b: SCHEMA f TEXT`: `FT.CREATE i ON HASH prefix 2 p:a: p:b: SCHEMA f TEXT`,
		`FT.CREATE prefix PREFIX 1 schema SCHEMA f TEXT`:   `FT.CREATE prefix PREFIX 1 p:schema SCHEMA f TEXT`,
		`FT.CREATE i PREFIX 1 p:a: SCHEMA f TEXT`:          `FT.CREATE i PREFIX 1 p:a: SCHEMA f TEXT`,
		`FT.CREATE i SCHEMA prefix 1 TEXT`:                 `FT.CREATE i SCHEMA prefix 1 TEXT`,
	} {
		quoted, _ := json.Marshal(line)
		w := compileLines(t, fmt.Sprintf("keys: 3\nvalue_size: '5'\ncontent: text\ncommands: {send: [{command: %s}]}", quoted), Options{Prefix: "p:"})
		if got := linesSent(t, w.Stream(0), 1)[0]; !regexp.MustCompile("^" + want + "$").MatchString(got) {
			t.Errorf("%s sends %q, want %s", line, got, want)
		}
	}
}

func TestLineIsRefused(t *testing.T) {
	for line, want := range map[string]string{
		`GET {kye}`: "did you mean {key}", `SET {key} {vlaue}`: "did you mean {value}", `HGET {key} {field}`: "the other syntax",
		`SET {key} {"a":1}`: "single quotes", `GET`: "lacks arguments", `{key} a`: "name comes first", `GET {key:x}`: "{key:1}",
		`flushall`: "acts on the server", `CONFIG SET a b`: "only CONFIG GET", `SELECT 1`: "state of its connection", `FUNCTION FLUSH`: "only FUNCTION",
		`CLIENT {key}`: "only CLIENT", `MULTI`: "under transaction", `SUBSCRIBE a`: "push messages", `SET a {vector:0}`: "dimensions",
	} {
		spec := Spec{Name: "test", Keys: 1, Commands: &Commands{Send: []Line{{Command: line}}}}
		if err := spec.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want an error with %q", line, err, want)
		}
	}
}

func TestOrderOfLines(t *testing.T) {
	const walk = "popularity: {kind: walk}"
	for _, test := range []struct {
		commands string
		client   int
		want     string
	}{
		{"{in_turn: true, first: 5, send: [{command: 'DEL {n}', " + walk + "}, {command: 'GET {n}', weight: 2, " + walk + "}]}", 1,
			"DEL 5, GET 5, GET 6, DEL 6, GET 7"},
		{"{blocks: true, send: [{command: 'GET {n}', " + walk + "}]}", 1, "GET 4, GET 5, GET 6, GET 7, GET 4"},
		{"{blocks: true, send: [{command: 'GET {n}', " + walk + "}]}", 2, "GET 8, GET 9, GET 8, GET 9, GET 8"},
		{"{send: [{command: 'GET {n}', popularity: {kind: sequential}}]}", 1, "GET 1, GET 4, GET 7, GET 0, GET 3"},
		{"{in_turn: true, key: '%02d', send: [{command: 'DEL {key:1}', " + walk + "}, {command: 'GET {key:1}'}]}", 0,
			"DEL 00, GET 00, DEL 01, GET 01, DEL 02"},
		{"{send: [{command: TIME}, {command: PING, clients: 2, inline: true}]}", 1, "PING, PING, PING, PING, PING"},
		{"{send: [{command: TIME}, {command: PING, clients: 2}]}", 2, "TIME, TIME, TIME, TIME, TIME"},
		{"{send: [{transaction: ['INCR {key:1}', 'TTL {key:1}'], " + walk + "}]}", 0, "MULTI; INCR key:0; TTL key:0; EXEC, MULTI; INCR key:1; TTL key:1; EXEC"},
	} {
		w := compileLines(t, "keys: 10\ncommands: "+test.commands, Options{Streams: 3})
		if got := strings.Join(linesSent(t, w.Stream(test.client), strings.Count(test.want, ",")+1), ", "); got != test.want {
			t.Errorf("%s, client %d:\n got %s\nwant %s", test.commands, test.client, got, test.want)
		}
	}
}

func TestAlikeClientsAndBatches(t *testing.T) {
	for _, alike := range []bool{false, true} {
		w := compileLines(t, fmt.Sprintf("keys: 1M\ncommands: {alike: %v, send: [{command: 'SET {key} {value}'}, {command: PING}]}", alike), Options{Streams: 2})
		if same := slices.Equal(linesSent(t, w.Stream(0), 20), linesSent(t, w.Stream(1), 20)); same != alike {
			t.Errorf("alike: %v, but two clients send the same: %v", alike, same)
		}
		var batch request.Batch
		var single request.Request
		one, many := w.Stream(1), w.Stream(1).(request.BatchSource)
		many.NextBatch(&batch, 20)
		for i := range 20 {
			one.Next(&single)
			if r := batch.Request(i); !bytes.Equal(r.Frame, single.Frame) || !bytes.Equal(r.Key(), single.Key()) || r.Slot != single.Slot || r.Seq != single.Seq {
				t.Fatalf("request %d of a batch is %+v, alone %+v", i, r, single)
			}
		}
		if allocations := testing.AllocsPerRun(100, func() { one.Next(&single) }); allocations > 0 {
			t.Errorf("a request allocates %v times", allocations)
		}
	}
}

// TestZipfByNumber compares the draws with exact probabilities, also beyond the ranks
// that have a cell of their own.
func TestZipfByNumber(t *testing.T) {
	const first, keys, draws = 300, 5000, 50_000
	w := compileLines(t, "keys: 5000\ncommands: {first: 300, send: [{command: 'GET {n}', popularity: {kind: zipf, exponent: 1.5, in_order: true}}]}", Options{})
	var got, want [5]float64
	sum := 0.0
	for n := first; n < first+keys; n++ {
		want[(n-first)/1000] += math.Pow(float64(n), -1.5)
		sum += math.Pow(float64(n), -1.5)
	}
	for _, line := range linesSent(t, w.Stream(0), draws) {
		var n int
		_, _ = fmt.Sscanf(line, "GET %d", &n)
		got[(n-first+1000)/1000-1]++
	}
	for i := range got {
		if expected := want[i] / sum * draws; math.Abs(got[i]-expected) > 4*math.Sqrt(expected) {
			t.Errorf("keys from %d: %v draws, want %.0f", first+1000*i, got[i], expected)
		}
	}
}

func TestEverySlotHasAShortTag(t *testing.T) {
	for s, tag := range shortTags() {
		if int(slot.Of(tag[:])) != s || tag[0] == 0 {
			t.Fatalf("slot %d has the tag %q", s, tag)
		}
	}
}

func TestStagesOfAPreload(t *testing.T) {
	const file = `
keys: 5
commands: {send: [{command: PING}]}
preload:
  - send: [{command: 'HSET {key} n {n}'}, {command: 'SADD s {number:1-1000000}'}]
  - {once: true, send: [{command: 'DEL a'}, {command: TIME}]}
  - {keys: 8, key: 'b%d', blocks: true, clients: 2, requests: 4, send: [{command: 'INCR {key}', popularity: {kind: walk}}]}`
	all := func(w *Workload, stage, parts int) (lines []string) {
		for part := range parts {
			lines = append(lines, linesSent(t, w.Stage(stage, part, parts), 100)...)
		}
		slices.Sort(lines)
		return lines
	}
	w := compileLines(t, file, Options{})
	for i, stage := range w.PreloadStages() {
		if one := all(w, i, 1); int64(len(one)) != stage.Requests || !slices.Equal(one, all(w, i, int(stage.Parts))) {
			t.Errorf("stage %d, of %d requests: one part sends %q, several %q", i, stage.Requests, one, all(w, i, int(stage.Parts)))
		}
	}
	if got := all(w, 0, 2); got[0] != "HSET key:0 n 0" || got[4] != "HSET key:4 n 4" {
		t.Errorf("the first stage sends %q", got)
	}
	if got := strings.Join(all(compileLines(t, file, Options{Keys: 4}), 2, 2), ","); got != "INCR b0,INCR b1,INCR b2,INCR b3" {
		t.Errorf("cut to 4 keys, the last stage sends %s", got)
	}
}

func TestKeysAreOptionalUnlessDrawn(t *testing.T) {
	const load = "commands: {send: [{command: 'SET a:{unique} {brace}key}'}]}\n"
	for file, want := range map[string]string{
		load: "",
		load + "preload: [{send: [{command: 'SET a 1'}]}]":              "",
		load + "preload: [{keys: 5, send: [{command: 'SET {key} 1'}]}]": "",
		load + "preload: [{send: [{command: 'SET {key} 1'}]}]":          "want the number of keys",
		load + "keys: -1": "want the number of keys",
		"commands: {send: [{iteration: [PING, 'SADD a {n}']}]}": "want the number of keys",
	} {
		checkFault(t, file, want)
	}
}

func TestReachOfLines(t *testing.T) {
	r := compileLines(t, `
keys: 5
commands:
  send: [{command: 'GET read'}, {command: 'LPUSH jobs 1'}, {command: 'SET a{key} 1'}, {command: 'DEL u:{n}'}, {command: 'FCALL f 0'}]`,
		Options{Prefix: "p:"}).Reach()
	if got := fmt.Sprint(r.Literals, r.Beginnings, len(r.Doubts)); got != "[p:jobs] [p:akey: p:u:] 1" {
		t.Errorf("literals, beginnings and doubts: %s", got)
	}
}

func TestValuesFromAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "values")
	long := strings.Repeat("b", 40) // has room for a stamp
	if err := os.WriteFile(path, []byte("\xef\xbb\xbf{\"a\":1}\r\n\r\n"+long), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, load := range []string{"commands: {send: [{command: 'SET {key} {value}'}]}", "families: [{name: f, key: 'key:%d'}]\noperations: [{command: SET}]"} {
		got := linesSent(t, compileLines(t, "keys: 1\n"+load, Options{Content: "lines:" + path}).Stream(0), 50)
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, []string{"SET key:0 " + long, `SET key:0 {"a":1}`}) {
			t.Errorf("%s sends %q", load, got)
		}
	}
}

func TestFilesChooseOnlyHarmlessSettings(t *testing.T) {
	for setting, allowed := range map[string]bool{
		"maxmemory 1gb": true, `save ""`: true, "list-max-listpack-size -2": true, "client-output-buffer-limit replica 1mb 1mb 9": true,
		"loadmodule a.so": false, "dir tmp": false, "hz 10 --dir x": false, "logfile x": false, "replicaof host 1": false, "hz 1\ndir x": false,
	} {
		f := &Faults{}
		(&Suggestions{Server: []string{setting}}).validate(f)
		if (f.orNil() == nil) != allowed {
			t.Errorf("%q: %v, want allowed: %v", setting, f.orNil(), allowed)
		}
	}
}

// FuzzLine checks that a valid line makes whole commands, and that any text can be
// sent as it is.
func FuzzLine(f *testing.F) {
	for _, line := range []string{"SET {key} {value:3}", `X "{a}{key}" '{vlaue}'`, "ECHO {{slot}}{vector:2}{decimal:1..2}", "{brace}\x00'"} {
		f.Add(line)
	}
	f.Add("EVALSHA {script:s} 1 {key} {now:ms-1m} ({now:s} {now}")
	f.Fuzz(func(t *testing.T, line string) {
		spec := Spec{Name: "fuzz", Keys: 9, Commands: &Commands{Send: []Line{{Command: line}}}}
		if strings.Contains(line, "{script:s}") {
			spec.Scripts = map[string]string{"s": "return 1"}
		}
		if w, err := spec.Compile(Options{Clock: new(tickingClock)}); err == nil && !strings.Contains(line, "{value:") {
			linesSent(t, w.Stream(0), 2)
		}
		spec.Scripts = nil
		spec.Commands.Send[0].Command = JoinLine([]string{"ECHO", Literal(line)})
		w, err := spec.Compile(Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := linesSent(t, w.Stream(0), 1)[0]; got != "ECHO "+line {
			t.Errorf("%q is sent as %q", line, got)
		}
	})
}

// TestMemtierDraws compares with what a server's MONITOR showed of memtier_benchmark
// 2.3 on Linux.
func TestMemtierDraws(t *testing.T) {
	for load, want := range map[string]string{
		"value_size: '1'\ncontent: 'repeat:x'\ncommands: {draws: memtier, send: [{command: 'SET {n} {value}'}]}": "SET 6263819 x, SET 1168204 x, SET 5586315 x",
		"value_size: 1-30\ncontent: 'repeat:x'\ncommands: {draws: memtier, send: [{command: 'SETEX {n} {number:100-900} {value}'}]}": "" +
			"SETEX 6263819 549 xxxxxxxxxxxxxxxxxxxxx, SETEX 3771236 124 xx, SETEX 1577859 129 xxxxxxxxxxxxxxxxxxxxxxx",
		"value_size: '2'\ncommands: {draws: memtier, send: [{command: 'SET {n} {value}'}]}": "(?s)SET 5586315 ..?, SET 3771236 ..?, SET 1577859 ..?",
	} {
		w := compileLines(t, "keys: 10000001\n"+load, Options{Seed: 1})
		if got := strings.Join(linesSent(t, w.Stream(0), 3), ", "); !regexp.MustCompile("^" + want + "$").MatchString(got) {
			t.Errorf("%s\n got %q\nwant %s", load, got, want)
		}
	}
}

func TestRequestsShareASlot(t *testing.T) {
	got := linesSent(t, compileLines(t, "keys: 1\ncommands: {slot_every: 3, send: [{command: 'GET {{slot}}'}]}", Options{}).Stream(0), 6)
	if got[0] != got[2] || got[2] == got[3] || got[3] != got[5] {
		t.Errorf("sent %q; want two times three equal keys", got)
	}
}

func TestWithoutANumberOfStreams(t *testing.T) {
	spec, err := Load("ycsb-d")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := spec.Compile(Options{}); err == nil || !strings.Contains(err.Error(), "Options.Streams") {
		t.Errorf("compiling inserts: got %v, want an error that names the option", err)
	}
	w := compileLines(t, "keys: 10\ncommands: {blocks: true, send: [{command: 'GET {n}'}]}", Options{})
	linesSent(t, w.Stream(0), 1)
	defer func() {
		if text, _ := recover().(string); !strings.Contains(text, "Options.Streams") {
			t.Errorf("a second stream: got %q, want a panic that names the option", text)
		}
	}()
	w.Stream(1)
}
