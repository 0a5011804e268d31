package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/top"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// tableRow is a key of a table with all that groups need.
type tableRow struct {
	name, kind     string
	db, bytes, ttl int
}

// mixedTable returns keys of different sizes, and their table.
func mixedTable() (rows []tableRow, text string) {
	random := rand.New(rand.NewPCG(7, 0))
	lines := []string{"key,type,database,bytes,ttl"}
	for i, bytes := range random.Perm(1500) {
		row := tableRow{
			name:  fmt.Sprintf("%s:%d", []string{"cart", "cart:old", "session", "user"}[random.IntN(4)], i),
			kind:  []string{"string", "hash", "zset"}[random.IntN(3)],
			db:    []int{0, 2, 11}[random.IntN(3)],
			bytes: 1 + bytes,
			ttl:   []int{-1, 60}[random.IntN(2)],
		}
		rows = append(rows, row)
		lines = append(lines, fmt.Sprintf("%s,%s,%d,%d,%d", row.name, row.kind, row.db, row.bytes, row.ttl))
	}
	return rows, strings.Join(lines, "\n")
}

func rankedNames(r top.Report, group string) []string {
	own := lists.Where(r.Top, func(k top.Key) bool { return k.Group == group })
	return lists.Map(own, func(k top.Key) string { return k.Key })
}

func TestGroupsEqualBruteForce(t *testing.T) {
	rows, table := mixedTable()
	slices.SortFunc(rows, func(a, b tableRow) int { return cmp.Compare(b.bytes, a.bytes) })
	nodes := writeFile(t, "nodes.txt", strings.Repeat("a", 40)+" 127.0.0.1:1@2 master - 0 0 1 connected 0-4999\n"+
		strings.Repeat("b", 40)+" 127.0.0.1:3@4 master - 0 0 2 connected 5000-16383\n")
	for flags, groupOf := range map[string]func(tableRow) string{
		"--group-by type": func(r tableRow) string { return r.kind },
		"--group-by db":   func(r tableRow) string { return fmt.Sprint(r.db) },
		"--group-by node --topology " + nodes: func(r tableRow) string {
			return map[bool]string{true: "127.0.0.1:1", false: "127.0.0.1:3"}[slot.Of([]byte(r.name)) < 5000]
		},
		"--group-by cart:old:* --group-by cart:*": func(r tableRow) string {
			prefix := r.name[:strings.LastIndex(r.name, ":")]
			return cmp.Or(map[string]string{"cart": "cart:*", "cart:old": "cart:old:*"}[prefix], "others")
		},
	} {
		want := map[string][]tableRow{}
		for _, r := range lists.Where(rows, func(r tableRow) bool { return r.bytes >= 100 }) {
			want[groupOf(r)] = append(want[groupOf(r)], r)
		}
		args := strings.Fields("- --threads 3 --min-bytes 100 " + flags)
		summed := keysReport(t, table, args...)
		ranked := rankedBy(t, table, append(args, "--top", "4")...)
		if len(summed.Groups) != len(want) || len(ranked.Groups) != len(want) {
			t.Fatalf("%s: got %d and %d groups, want %d", flags, len(summed.Groups), len(ranked.Groups), len(want))
		}
		for _, g := range summed.Groups {
			own := want[g.Group]
			bytes := lists.SumOf(own, func(r tableRow) int { return r.bytes })
			forever := len(lists.Where(own, func(r tableRow) bool { return r.ttl < 0 }))
			inPatterns := uint64(0)
			for _, n := range g.Patterns {
				inPatterns += n.Bytes
			}
			got := fmt.Sprint(g.Keys, *g.Bytes, inPatterns, *g.Forever, g.LargestKey, rankedNames(ranked, g.Group))
			if want := fmt.Sprint(len(own), bytes, bytes, forever, own[0].name, lists.Map(own[:4], func(r tableRow) string { return r.name })); got != want {
				t.Errorf("%s, %s: got %s, want %s", flags, g.Group, got, want)
			}
		}
	}
}

func TestRequestsCountForTheirOwnDatabase(t *testing.T) {
	request := func(db int, key string, times int) string {
		return strings.Repeat(fmt.Sprintf("1700000000.000001 [%d 127.0.0.1:5] \"GET\" %q\n", db, key), times)
	}
	log := request(0, "a", 5) + request(1, "a", 2) + request(1, "b", 3)
	ranked := rankedBy(t, log, "-", "--by", "ops", "--group-by", "database")
	got := lists.Map(ranked.Top, func(k top.Key) string { return fmt.Sprint(k.Group, k.Key, *k.Ops) })
	if want := []string{"0a5", "1b3", "1a2"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, g := range keysReport(t, log, "-", "--group-by", "database").Groups {
		if *g.Ops != 5 || g.Patterns[0].Ops == 0 {
			t.Errorf("database %s: %d requests, patterns %+v", g.Group, *g.Ops, g.Patterns[0])
		}
	}
}

// During a migration, a node has keys of a slot that another owns.
func TestAKeyCountsForTheNodeThatHasIt(t *testing.T) {
	keys := numbered("user:%d", 600, 10)
	first, second := shard(keys, 0, 2), shard(keys, 1, 2)
	moved := stored{name: "{" + first[0].name + "}moved", bytes: 5000}
	folder := tree{
		"a.rdb": rdbOf(first),
		"b.rdb": rdbOf(append(second, moved)),
		"nodes.conf": strings.Repeat("a", 40) + " 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-8191\n" +
			strings.Repeat("b", 40) + " 127.0.0.1:3@4 master - 0 0 2 connected 8192-16383\n",
	}.folder(t)
	for _, flags := range [][]string{nil, {"--group-by", "node"}} {
		ranked := rankedBy(t, "", append(flags, folder)...)
		k := lists.Find(ranked.Top, func(k *top.Key) bool { return k.Key == moved.name })
		if k == nil || k.Node != "127.0.0.1:3" || (flags != nil && k.Group != k.Node) {
			t.Errorf("%v: got %+v", flags, k)
		}
	}
	expect(t, []string{"top", folder}, "127.0.0.1:3  "+moved.name)
}

func TestStandaloneServersAreNodes(t *testing.T) {
	a := writeFile(t, "a.rdb", rdbOf(numbered("user:%d", 300, 10), "repl-id", "aa"))
	b := writeFile(t, "b.rdb", rdbOf(numbered("cart:%d", 200, 10), "repl-id", "bb"))
	got := keysReport(t, "", a, b, "--group-by", "node").Groups
	if len(got) != 2 || got[0].Group != a || got[0].Keys != 300 || got[1].Patterns[0].Name != "cart:*" {
		t.Errorf("got %+v", got)
	}
}

func TestGroupsThatAnInputCannotTell(t *testing.T) {
	testkit.Long(t)
	writeInputs(t)
	for line, want := range map[string]string{
		"keys - --group-by type":                            "the inputs have no types",
		"keys - --group-by database":                        "the inputs name no database",
		"keys new.rdb --group-by node":                      "--topology",
		"keys new.rdb --group-by node --nodes 2,3":          "give one number",
		"top new.rdb --group-by node":                       "--topology",
		"top most.part --group-by type":                     "summary file",
		"keys most.part --group-by user:*":                  "summary file",
		"top monitor.log --by ops --group-by type":          "does not tell the type",
		"keys new.rdb monitor.log --by ops --group-by type": "does not tell the type",
		"keys new.rdb --group-by user:":                     "'user:*'",
		"keys new.rdb --group-by type --partial":            "--partial",
	} {
		if code, stdout, stderr := analyze(t, "a\nb\n", strings.Fields(line)...); code == exitOK || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit %d, want %q in: %s%s", line, code, want, stderr, stdout)
		}
	}
}

// A scan guesses the types and TTLs of most small keys. Those that lead a group must have their own.
func TestGroupsOfASampledScan(t *testing.T) {
	testkit.Long(t)
	server := dialServer(t, peer.Start(t))
	server.lua(`for i = 1, 1000 do r('SET', 'big:' .. i, string.rep('x', 2000)) end
		for i = 1, 25000 do r('SET', 'small:' .. i, string.rep('x', 180), 'EX', 9000) end
		for i = 7001, 7003 do r('SET', 'small:' .. i, string.rep('x', 190), 'EX', 9000) end
		r('PERSIST', 'small:20000')`)
	ranked := rankedBy(t, "", server.url, "--group-by", "small:*", "--top", "3")
	got := rankedNames(ranked, "small:*")
	if want := []string{"small:7001", "small:7002", "small:7003"}; !slices.Equal(got, want) || ranked.Top[2].Type != "string" {
		t.Errorf("got %+v, want %v", ranked.Top, want)
	}
	if g := keysReport(t, "", server.url, "--group-by", "type").Groups; len(g) != 1 || g[0].Keys != 26_000 || *g[0].Forever != 1001 {
		t.Errorf("got %+v", g)
	}
	expectGate(t, "", "passed", "keys", server.url, "--gate", "small:*: no-ttl < 0.01%")
	expectGate(t, "", "failed", "top", server.url, "--gate", "small:*: no-ttl <= 0%")

	// A sample that happens to meet the one key without a TTL gets the exact answer. So that key
	// goes, and one outside the pattern keeps the server's own count from confirming the guesses.
	server.lua(`r('EXPIRE', 'small:20000', 9000) r('EXPIRE', 'big:1', 9000)`)
	expectGate(t, "", "cannot tell", "keys", server.url, "--sample", "100", "--match", "small:*", "--gate", "no-ttl < 0.01%")
	expectGate(t, "", "passed", "keys", server.url, "--sample", "100", "--gate", "small:*: no-ttl < 10%")
}
