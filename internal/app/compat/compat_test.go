package compat

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/shell"
	"slotbench/workloads"
)

// translate takes a line that begins with m for memtier_benchmark, or with r or v for
// redis-benchmark or valkey-benchmark.
func translate(line string) (*Translation, error) {
	words, err := shell.Split(line[1:])
	switch {
	case err != nil:
		return nil, err
	case line[0] == 'm':
		return Memtier(words, time.UnixMilli(7))
	}
	return Benchmark(map[bool]string{false: RedisBenchmark, true: ValkeyBenchmark}[line[0] == 'v'], words, strings.NewReader("in put"), time.UnixMilli(7))
}

// describe returns all that a translation says, as one text.
func describe(t *Translation) string {
	text := fmt.Sprintln(t.Server.URL(true), t.Flags, t.Shown, t.Notices.Codes())
	for _, run := range t.Runs {
		s := run.Alone()
		text += fmt.Sprintf("%s: %d keys %s from %d, %s bytes, %s, alike %v, blocks %v, %d stages:", run.Title, s.Keys, s.Commands.Key,
			s.Commands.First, s.ValueSize, s.Run, s.Commands.Alike, s.Commands.Blocks, len(s.Preload))
		for _, l := range s.Commands.Send {
			text += fmt.Sprintf(" %s%s", l.Command, strings.Join(l.Transaction, "+"))
			if l.Weight != nil {
				text += fmt.Sprintf(" ×%g", *l.Weight)
			}
			text += strings.TrimRight(" "+l.Popularity.Kind, " ") + ";"
		}
		text += "\n"
	}
	return text
}

// The wanted values are those of the originals; scripts/trials originals runs both.
func TestTranslations(t *testing.T) {
	for line, want := range map[string]string{
		"m": "10000001 keys memtier-%d from 0, 32 bytes, 200 connections, pipeline 1, as fast as it goes, 2000000 requests, 1 node if local, " +
			"alike true, blocks false, 0 stages: SET {key} {value} ×1; GET {key} ×10;",
		"m -c5 -Rt 2 --req=7 --pipe 3":                                                                 "10 connections, pipeline 3, as fast as it goes, 70 requests",
		"m -n allkeys --key-pattern P:P --key-minimum 1 --key-maximum 1000":                            "1000 requests, 1 node if local, alike true, blocks true",
		"m -n allkeys -c 1 -t 2 --key-pattern S:S --key-maximum 1000":                                  "2000 requests",
		"m --rate-limiting 100 --test-time 9 --cluster-mode":                                           "constant arrivals, 20000 requests/s, for 9s, alike",
		"m --expiry-range 10-20 --ratio 1:7 --multi-key-get 3":                                         "SETEX {key} {number:10-20} {value} ×1; MGET {key} {key} {key} ×2; MGET {key} ×1;",
		"m --wait-ratio 1:1 --num-slaves 1-1 --wait-timeout 5-9 --ratio 1:0":                           "SET {key} {value} ×1; SET {key} {value} ×1; WAIT 1 {number:5-9} ×1;",
		`m --command 'set "a __key__" {key}' --command-ratio 3 --command-key-pattern Z --command ping`: `set "a {key}" {brace}key} ×3 zipf; ping ×1;`,
		"m -c 1 -t 1 -n 30 --command multi --command 'incr __key__' --command exec":                    "10 requests",
		"m -s ::1 -p 7 -a u:p@:w --select-db 2 --tls --cacert c -P resp3":                              "rediss://u:p%40%3Aw@[::1]:7/2 [--tls-ca c --resp 3]",
		"m -apw --uri=redis://:pw@h -S /s --randomize":                                                 "unix://:pw@/s [--seed 7] [-axxxxx --uri=xxxxx -S /s --randomize]",
		"r -t get,set":                     "GET: 1 keys %012d from 0, 3 bytes, 50 connections, pipeline 1, as fast as it goes, 100000 requests",
		"r -t get,SET,hget":                "1 stages: GET key:__rand_int__;",
		"r -t get,hget":                    "[unknown_test]",
		"r -t zadd -r 9 --cluster":         "ZADD myzset{{slot}} {key} element:{key};",
		"v -t zadd":                        "ZADD myzset 0 element:__rand_1st__;",
		"v -t zadd -r 9":                   "ZADD myzset {key} element:{key:1};",
		"r -t lpush -n 1000 -P 64":         "1024 requests",
		"v -n 7 -P 2 -- set a b ; 2 get a": "12 requests",
		"m -D --command 'get a' --command-ratio 0 --command ping": "stages: ping ×1;\n",
		"r -t lrange_300":                            "1 stages: LRANGE mylist 0 299;",
		"r -a pw -x -r 5 set k:__rand_int__":         `[-a xxxxx -x -r 5 set k:__rand_int__] []` + "\nset k:__rand_int__: 5 keys",
		"r -x set k":                                 `set k "in put" ×1;`,
		"v -r 5 -P 2 -- 2 incr __rand_2nd__ ; get a": "pipeline 6",
		"v --rps 9 --duration 3":                     "FCALL: 1 keys %012d from 0, 3 bytes, 50 connections, pipeline 1, constant arrivals, 9 requests/s, for 3s",
	} {
		translation, err := translate(line)
		if err != nil {
			t.Errorf("%s: %v", line, err)
		} else if got := describe(translation); !strings.Contains(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", line, got, want)
		}
	}
}

func TestSequentialKeysContinueInTheNextTest(t *testing.T) {
	translation, err := translate("v -n 3 -r 40 --sequential -t set,lpush,zadd,mset,mget")
	if err != nil {
		t.Fatal(err)
	}
	got := lists.Map(translation.Runs, func(r Run) int64 { return r.Spec.Commands.Counters[0] })
	if want := []int64{0, 3, 3, 6, 36}; !slices.Equal(got, want) {
		t.Errorf("the tests begin with the keys %v, want %v", got, want)
	}
}

func TestOnlyRedisBenchmarkPoolsItsRequests(t *testing.T) {
	for line, want := range map[string]bool{"r -t get": true, "v get a": true, "m": false} {
		if translation, err := translate(line); err != nil || translation.Runs[0].Spec.Run.Pooled != want {
			t.Errorf("%s: error %v, or pooled is not %v", line, err, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	for line, want := range map[string]string{
		"m --data-import f": "--data-import is not supported", "m -P memcache_text": `-P "memcache_text" is not supported`, "m -c 0": `-c "0": want a whole`,
		"m --key-m 1": "may mean", "m --pipline 2": "did you mean --pipeline", "m --gate x": "own flags follow --", "m -n 1 --test-time 1": "exclude",
		"m --command-ratio 2": "belongs to a --command", "m --command flushall": "FLUSHALL acts on the server", "m --ratio 0:0": "want two",
		"m --command multi": "no EXEC", "m --command 'set a x__data__'": "word of its own", "m --tls=1": "takes no value", "m -p": "wants a value",
		"m -u http://secret": "-u: want redis://", "r -I": "-I is not supported", "r -t sett": "names no test",
		"r -x": "needs a command", "r config set a b": "only CONFIG GET",
	} {
		if _, err := translate(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want an error with %q", line, err, want)
		}
	}
}

func TestSplit(t *testing.T) {
	for line, want := range map[string]string{
		"-c 1 -- --keep x": "[-c 1] [--keep x]", "-- get a -- -q": "[-- get a] [-q]", "get a --": "[get a] []", "-q": "[-q] []",
	} {
		if got := fmt.Sprint(Split(strings.Fields(line), func(string) bool { return false })); got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}

func TestScriptHoldsTheSameWorkloads(t *testing.T) {
	for _, line := range []string{"v -r 9", `m --command 'set "a: #\nEND\n" "\xff"' --key-prefix '' --key-pattern G:G -x 2`} {
		translation, err := translate(line)
		if err != nil {
			t.Fatal(err)
		}
		specs := lists.Map(translation.Runs, Run.Alone)
		script, err := Script(specs, []string{"--gate", "p99 < 1ms"}, []string{"--later"})
		if err != nil {
			t.Fatal(err)
		}
		for i, part := range strings.Split(script, "<<'END'\n")[1:] {
			file, _, _ := strings.Cut(part, "\nEND\n")
			if spec, err := workloads.Parse("file", []byte(file)); err != nil || !reflect.DeepEqual(spec, specs[i]) {
				t.Errorf("%s: file %d is %+v, %v; want %+v", line, i, spec, err, specs[i])
			}
		}
		_, commands, _ := strings.Cut(script, "\nEND\nloadgen run ")
		runs := strings.Split(strings.TrimSpace(commands), " &&\n")
		if len(runs) != len(specs) {
			t.Errorf("%s: a run would follow one that was refused: %s", line, commands)
		}
		for i, run := range runs {
			if strings.HasSuffix(run, "--gate 'p99 < 1ms' --later") != (i > 0) {
				t.Errorf("%s: run %d is %s", line, i, run)
			}
		}
	}
}

const testSpecification = `
name: places
redis-topologies: [oss-standalone]
dbconfig:
  configuration-parameters: {save: '""', maxmemory: 1000000}
  preload_tool: {tool: memtier_benchmark, arguments: '"--ratio" "1:0" --key-pattern P:P -c 2 -t 1 -n allkeys --key-minimum 1 --key-maximum 10'}
  init_commands:
  - '"SET" "a b" "{key}"'
  - [SADD, s, 1]
  init_lua: return 1
clientconfig:
  tool: memtier_benchmark
  arguments: --command="GET __key__" -c 3
    -t 2 --test-time 120
`

func TestSpecification(t *testing.T) {
	spec, err := parseSpecification([]byte(testSpecification))
	if err != nil {
		t.Fatal(err)
	}
	load, once := spec.Preload[0], lists.Map(spec.Preload[1].Send, func(l workloads.Line) string { return l.Command })
	got := fmt.Sprint(spec.Run, load.Clients, load.Requests, load.First, once)
	const want = `6 connections, pipeline 1, as fast as it goes, for 120s, 1 node if local, with maxmemory 1000000, save "" 2 5 1 ` +
		`[SET "a b" {brace}key} SADD s 1 EVAL "return 1" 0]`
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for change, want := range map[[2]string]string{
		{"  tool: memtier_benchmark", "  tool: other"}: `"other" is not supported`, {"  init_lua", "  dataset"}: "downloading a dump",
		{"maxmemory", "loadmodule"}: "no setting that a file may choose", {"-c 3", "-s host"}: "options of the connection",
	} {
		if _, err := parseSpecification([]byte(strings.Replace(testSpecification, change[0], change[1], 1))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: %v; want an error with %q", change[1], err, want)
		}
	}
}

// TestSpecificationKeepsSpellings checks that YAML's types do not change what is sent.
func TestSpecificationKeepsSpellings(t *testing.T) {
	text := strings.NewReplacer("[SADD, s, 1]", "[SADD, s, 0.50, 010, 0x1F, 1e3, True, null, .inf]", "return 1", "|-\n    return\n    1").Replace(testSpecification)
	spec, err := parseSpecification([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	got := lists.Map(spec.Preload[1].Send[1:], func(l workloads.Line) string { return l.Command })
	if want := []string{"SADD s 0.50 010 0x1F 1e3 True null .inf", `EVAL "return\n1" 0`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHints(t *testing.T) {
	for names := range spellings {
		for name := range strings.FieldsSeq(names) {
			if !strings.HasPrefix(Hint(name), "loadgen has ") {
				t.Errorf("%s is no option of the other programs", name)
			}
		}
	}
	for name := range needless {
		if hint := Hint(name); !strings.HasPrefix(hint, name+" is not needed") {
			t.Errorf("the hint for %s is %q", name, hint)
		}
	}
	if hint := Hint("--rps"); !strings.Contains(hint, "--rate") || !strings.HasSuffix(hint, "with loadgen redis-benchmark") || Hint("--other") != "" {
		t.Errorf("hints: %q, %q", hint, Hint("--other"))
	}
}

// FuzzLines checks that whatever is accepted can be compiled.
func FuzzLines(f *testing.F) {
	for _, line := range []string{"m -c1 --ratio 2:3 --data-size-range 1-9 --command 'a __key__'", "r -r 5 -t set,lrange", "v -- 2 a ; multi ; b ; exec"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		translation, err := translate(line + " ")
		if err != nil {
			return
		}
		spec := translation.Runs[len(translation.Runs)-1].Alone()
		if _, err := spec.Compile(workloads.Options{Streams: spec.Run.Connections}); err != nil {
			t.Error(err)
		}
	})
}

func FuzzSpecification(f *testing.F) {
	f.Add([]byte(testSpecification))
	f.Fuzz(func(t *testing.T, text []byte) {
		if spec, err := parseSpecification(text); err == nil {
			if _, err := spec.Compile(workloads.Options{Streams: spec.Run.Connections}); err != nil {
				t.Error(err)
			}
		}
	})
}
