package main

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// answers holds the answers to one question, by the route that gave each.
type answers map[string]string

// invariants holds what must not matter. Each row asks one question by several routes, and
// demands one answer. Its inputs are lopsided, since equal nodes hide most faults.
var invariants = []struct {
	name string
	ask  func(*testing.T) answers
}{
	{"a live cluster, its RDB files with nodes.conf, and our export of it", askClusterAndItsFiles},
	{"RDB files without nodes.conf, and our export of them", askDumpsAndTheirExport},
	{"several sizes at once, and one by one", askSizes},
	{"a MONITOR log, and its counts by key", askLogAndCounts},
}

func TestInvariants(t *testing.T) {
	testkit.Long(t)
	for _, row := range invariants {
		t.Run(row.name, func(t *testing.T) {
			var firstRoute, first string
			for route, answer := range row.ask(t) {
				if firstRoute == "" {
					firstRoute, first = route, answer
				}
				if answer != first || answer == "" {
					t.Errorf("%s:\n%s\nbut %s:\n%s", firstRoute, first, route, answer)
				}
			}
		})
	}
}

// csvRows returns the rows of a table of analyze keys that begin with a prefix, without the header.
func csvRows(t *testing.T, table, prefix string, args ...string) (rows string) {
	t.Helper()
	_, body, _ := strings.Cut(expect(t, append([]string{"keys", "--format", "csv-" + table}, args...)), "\n")
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, prefix) {
			rows += line
		}
	}
	return rows
}

// balanceOf returns the nodes with their slots and keys, the skew by keys with its cause, and what
// is said to be missing. Servers and RDB files differ a little in bytes.
func balanceOf(t *testing.T, input string) string {
	t.Helper()
	r := keysReport(t, "", input)
	text := fmt.Sprintln(csvRows(t, "skew", "keys,", input), r.Assumed, r.SlotsGuessed, r.Notices.Of(keyset.MissingKeys).Texts())
	for _, n := range r.Nodes {
		text += fmt.Sprintln(n.Addr+n.File, n.Range, n.Keys)
	}
	return text
}

// addExports adds the balance of each form in which an export of an input may come back.
func (a answers) addExports(t *testing.T, input string) answers {
	rows := expect(t, []string{"dump", input})
	for route, text := range map[string]string{
		"CSV":             rows,
		"CSV with spaces": strings.ReplaceAll(rows, ",", ", "),
		"JSON lines":      expect(t, []string{"dump", input, "--format", "jsonl"}),
	} {
		a[route] = balanceOf(t, writeFile(t, "export", text))
	}
	return a
}

// askClusterAndItsFiles has a large node with two ranges, a small one, one with slots but no keys,
// and one without slots.
func askClusterAndItsFiles(t *testing.T) answers {
	addrs := make([]string, 4)
	for i := range addrs {
		addrs[i] = peer.Start(t, "--cluster-enabled", "yes")
	}
	cluster := peer.DialCluster(t, addrs...)
	cluster.Form("0-7999 14000-16383", "8000-9999", "10000-13999")
	writes := [2][]string{}
	for _, k := range numbered("user:%d", 3000, 10) {
		if at := slot.Of([]byte(k.name)); at < 8000 || at >= 14000 {
			writes[0] = append(writes[0], k.name)
		} else if at < 10000 {
			writes[1] = append(writes[1], k.name)
		}
	}
	for node, names := range writes {
		for _, name := range names {
			cluster[node].Text("SET", name, "x")
		}
	}
	files := tree{}
	for i, addr := range addrs {
		cluster[i].Text("CLUSTER", "SAVECONFIG")
		dump := dialServer(t, addr).save()
		files[fmt.Sprint(i, "/dump.rdb")] = readFile(t, dump)
		files[fmt.Sprint(i, "/nodes.conf")] = readFile(t, strings.TrimSuffix(dump, "dump.rdb")+"nodes.conf")
	}
	url := "redis://" + addrs[0]
	live := balanceOf(t, url)
	if !strings.Contains(live, "it owns more slots") || !strings.Contains(live, addrs[3]) {
		t.Errorf("want all nodes, and the slots as the cause:\n%s", live)
	}
	return answers{"live": live, "RDB files": balanceOf(t, files.folder(t))}.addExports(t, url)
}

// queueDumps returns the RDB files of six equal nodes with five tagged queues. Two queues share a
// node, and two nodes are empty.
func queueDumps(t *testing.T) string {
	var queues []stored
	for _, name := range strings.Fields("email sms push video thumbnails") {
		queues = append(queues, numbered("bull:{"+name+"}:%d", 300, 10)...)
	}
	files := tree{}
	for node := range 6 {
		file := rdbOf(shard(queues, node, 6))
		if keysAt := strings.Index(rdbOf(nil), "\xff"); len(file) > len(rdbOf(nil)) { // slot information shows the cluster mode
			file = "REDIS0012" + file[len("REDIS0010"):keysAt] + "\xf4\x00\x00\x00" + file[keysAt:]
		}
		files[fmt.Sprint("node", node, ".rdb")] = file
	}
	return files.folder(t)
}

func askDumpsAndTheirExport(t *testing.T) answers {
	folder := queueDumps(t)
	return answers{"RDB files": balanceOf(t, folder)}.addExports(t, folder)
}

// askSizes has a hash tag, and a hot key without one.
func askSizes(t *testing.T) answers {
	var text strings.Builder
	text.WriteString("key,bytes,ops\nleaderboard,100,9000\n")
	for i := range 3000 {
		fmt.Fprintf(&text, "user:%d,%d,%d\n", i, 50+i%90, i%7)
		if i%10 == 0 {
			fmt.Fprintf(&text, "{acme}:%d,400,1\n", i)
		}
	}
	file, found := writeFile(t, "keys.csv", text.String()), answers{}
	for _, by := range []string{"keys,", "bytes,", "ops,"} {
		found["--nodes 3,6,12"] += csvRows(t, "skew", by, file, "--nodes", "3,6,12")
		for _, nodes := range []string{"3", "6", "12"} {
			found["single calls"] += csvRows(t, "skew", by, file, "--nodes", nodes)
		}
	}
	return found
}

// askLogAndCounts has a hot key without a tag.
func askLogAndCounts(t *testing.T) answers {
	var log, counts strings.Builder
	counts.WriteString("key,ops\n")
	add := func(key string, times int) {
		fmt.Fprintf(&counts, "%s,%d\n", key, times)
		log.WriteString(strings.Repeat(fmt.Sprintf("%d.000000 [0 127.0.0.1:1] \"GET\" %q\n", dumpedAt, key), times))
	}
	add("leaderboard", 2000)
	for i := range 1500 {
		add(fmt.Sprint("user:", i), 1+i%7)
	}
	return answers{
		"log":    csvRows(t, "skew", "ops,", writeFile(t, "monitor.log", log.String()), "--nodes", "5"),
		"counts": csvRows(t, "skew", "ops,", writeFile(t, "counts.csv", counts.String()), "--nodes", "5"),
	}
}
