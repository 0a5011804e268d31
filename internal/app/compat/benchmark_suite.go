package compat

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/workloads"
)

// benchmarkTest is one of the tests that redis-benchmark has built in.
type benchmarkTest struct {
	names   string // for -t, separated by spaces
	title   string
	command string // with the original's placeholders
	data    string // what it has in common with the tests that write or read its keys
	writes  bool
	pops    bool // it removes what one earlier test has added
	valkey  bool // only valkey-benchmark runs it by default
}

const (
	randomKey = " key{tag}:__rand_int__"
	allRanges = "lrange lrange_100 lrange_300 lrange_500 lrange_600"
)

// benchmarkTests holds the tests in the order in which they run.
var benchmarkTests = []benchmarkTest{
	{names: "ping_inline ping", title: "PING_INLINE", command: "PING"},
	{names: "ping_mbulk ping", title: "PING_MBULK", command: "PING"},
	{names: "set", title: "SET", command: "SET" + randomKey + " __data__", data: "strings", writes: true},
	{names: "get", title: "GET", command: "GET" + randomKey, data: "strings"},
	{names: "incr", title: "INCR", command: "INCR counter{tag}:__rand_int__"},
	{names: "lpush", title: "LPUSH", command: "LPUSH mylist{tag} __data__", data: "list", writes: true},
	{names: "rpush", title: "RPUSH", command: "RPUSH mylist{tag} __data__", data: "list", writes: true},
	{names: "lpop", title: "LPOP", command: "LPOP mylist{tag}", data: "list", writes: true, pops: true},
	{names: "rpop", title: "RPOP", command: "RPOP mylist{tag}", data: "list", writes: true, pops: true},
	{names: "sadd", title: "SADD", command: "SADD myset{tag} element:__rand_int__", data: "set", writes: true},
	{names: "hset", title: "HSET", command: "HSET myhash{tag} element:__rand_int__ __data__"},
	{names: "spop", title: "SPOP", command: "SPOP myset{tag}", data: "set", pops: true},
	{names: "zadd", title: "ZADD", command: "ZADD myzset{tag} SCORE MEMBER", data: "zset", writes: true},
	{names: "zpopmin", title: "ZPOPMIN", command: "ZPOPMIN myzset{tag}", data: "zset", pops: true},
	{names: allRanges, title: "LPUSH (needed to benchmark LRANGE)", command: "LPUSH mylist{tag} __data__", data: "list", writes: true},
	rangeTest(100), rangeTest(300), rangeTest(500), rangeTest(600),
	{names: "mset", title: "MSET (10 keys)", command: "MSET" + strings.Repeat(randomKey+" __data__", 10), data: "strings", writes: true},
	{names: "mget", title: "MGET (10 keys)", command: "MGET" + strings.Repeat(randomKey, 10), data: "strings", valkey: true},
	{names: "xadd", title: "XADD", command: "XADD mystream{tag} * myfield __data__"},
	{names: "function_load", title: "FUNCTION LOAD", valkey: true},
	{names: "fcall", title: "FCALL", valkey: true},
}

func rangeTest(elements int) benchmarkTest {
	return benchmarkTest{
		names: fmt.Sprintf("lrange_%d lrange", elements), title: fmt.Sprintf("LRANGE_%d (first %d elements)", elements, elements),
		command: fmt.Sprintf("LRANGE mylist{tag} 0 %d", elements-1), data: "list",
	}
}

// addTests adds a run for each test that -t selects.
func (b *benchmark) addTests() error {
	var known []string
	written := map[string][]*workloads.Spec{}
	unpopped := map[string][]int{} // the indices of the runs whose data is still there
	for _, test := range benchmarkTests {
		names := strings.Fields(test.names)
		known = append(known, names...)
		selected := slices.ContainsFunc(names, func(name string) bool { return slices.Contains(b.tests, name) })
		if !selected && (b.tests != nil || test.valkey && b.Program != ValkeyBenchmark) {
			continue
		}
		spec := b.testWorkload(test)
		b.Runs = append(b.Runs, Run{
			Title: test.title, Spec: spec, LoadsFunctions: test.title == "FUNCTION LOAD" || test.title == "FCALL",
			isTest: true, needs: slices.Clone(written[test.data]),
		})
		switch left := unpopped[test.data]; {
		case test.pops && len(left) > 0:
			b.Runs[left[0]].Popped = true
			unpopped[test.data] = left[1:]
		case test.writes && !test.pops:
			unpopped[test.data] = append(left, len(b.Runs)-1)
		}
		if test.writes {
			written[test.data] = append(written[test.data], spec)
		}
		if err := firstFault(spec); err != nil {
			return fmt.Errorf("test %s: %w", test.title, err)
		}
	}
	slices.Sort(known)
	known = slices.Compact(known)
	unknown := slices.DeleteFunc(slices.Clone(b.tests), func(name string) bool { return name == "" || slices.Contains(known, name) })
	if len(b.Runs) == 0 {
		return fmt.Errorf("-t %.60q names no test; there are %s", strings.Join(b.tests, ","), strings.Join(known, ", "))
	}
	if len(unknown) > 0 {
		b.note(unknownTest, "-t: there is no test %.60q; %s leaves it out too", strings.Join(unknown, ","), b.Program)
	}
	return nil
}

func (b *benchmark) testWorkload(test benchmarkTest) *workloads.Spec {
	name, _, _ := strings.Cut(test.title, " (")
	spec := b.workload(b.Program+"-"+strings.ReplaceAll(strings.ToLower(name), " ", "_"), 1)
	score := "0"
	if b.keyspace > 0 {
		score = "__rand_int__"
	}
	member := "element:__rand_int__"
	if b.Program == ValkeyBenchmark || b.sequential {
		member = "element:__rand_1st__"
	}
	command := strings.NewReplacer("SCORE", score, "MEMBER", member).Replace(test.command)
	b.counted = (b.counted + spec.Run.Requests*int64(strings.Count(command, "__rand_int__"))) % spec.Keys
	words := strings.Fields(command)
	switch test.title {
	case "FUNCTION LOAD":
		words = loadFunctions(b.functions)
	case "FCALL":
		words = []string{"FCALL", "foo1", fmt.Sprint(b.functionKeys)}
		for i := range b.functionKeys {
			words = append(words, fmt.Sprintf("key{tag}%d", i+1))
		}
		load := workloads.Stage{Once: true}
		load.Send = []workloads.Line{{Command: b.line(loadFunctions(1))}}
		spec.Preload = append(spec.Preload, load)
	}
	if !b.Cluster {
		words = lists.Map(words, func(word string) string { return strings.ReplaceAll(word, "{tag}", "") })
	}
	spec.Commands.Send = []workloads.Line{{Command: b.line(words), Inline: test.title == "PING_INLINE"}}
	return spec
}

// loadFunctions returns the command that loads a library of functions which do
// nothing.
func loadFunctions(functions int) []string {
	return []string{"FUNCTION", "LOAD", "REPLACE", testLibrary(functions)}
}

// testLibrary returns the code that valkey-benchmark loads in its own tests.
func testLibrary(functions int) string {
	var library strings.Builder
	library.WriteString("#!lua name=benchlib\n")
	for i := range functions {
		fmt.Fprintf(&library, "redis.register_function('foo%d', function() return 0 end)\n", i+1)
	}
	return library.String()
}

// isTestLibrary reports whether code is, byte for byte, a result of testLibrary.
func isTestLibrary(code string) bool {
	return code == testLibrary(strings.Count(code, "redis.register_function("))
}
