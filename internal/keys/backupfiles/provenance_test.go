package backupfiles

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// provenanceOf returns that of some arguments in a new folder, after a round trip through JSON.
func provenanceOf(t *testing.T, files shelf, args string) *Provenance {
	t.Helper()
	root := files.write(t)
	t.Chdir(root)
	stdin, _ := os.ReadFile("dump.rdb") // only for the argument -
	v, err := Take(t.Context(), strings.Fields(args), Options{Plain: true, Stdin: strings.NewReader(string(stdin))})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	p, err := v.Provenance()
	if err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(p) // of plain values
	stored := new(Provenance)
	if err := json.Unmarshal(text, stored); err != nil {
		t.Fatal(err)
	}
	return stored
}

func TestRelations(t *testing.T) {
	type input struct {
		files shelf
		args  string
	}
	dump := func(path string, at int, replication ...any) input {
		return input{shelf{path: rdbAt(at, users, replication...)}, path}
	}
	piped := func(at int, replication ...any) input { return input{dump("dump.rdb", at, replication...).files, "-"} }
	node := func(folder string, at, server int) input {
		return input{shelf{"dump.rdb": rdbAt(at, shard(users, server%3, 3)), "nodes.conf": three.nodesConf(server)}.in(folder), folder}
	}
	log := func(keys []string) input { return input{logAt(0, keys).copiedAt(9).in("aof"), "aof"} }
	cluster := func(c testCluster, folder string, at int) input {
		return input{c.backupAt(at, users).in(folder), folder}
	}
	shards := func(pattern string, at, nodes int) input { return input{nodesAt(at, pattern, users, nodes), "b"} }

	for name, c := range map[string]struct {
		first, second input
		want          Relation
	}{
		"the same path":              {dump("dump.rdb", -day), dump("dump.rdb", 0), Relation{}},
		"an older save at that path": {dump("dump.rdb", 0), dump("dump.rdb", -day), Relation{Older: true}},
		"a restart":                  {dump("dump.rdb", -day, "a", 9), dump("dump.rdb", 0, "b", 1), Relation{}},
		"the next date":              {dump("20231113/dump.rdb", -day), dump("20231114/dump.rdb", 0), Relation{}},
		"a replication id":           {dump("mon.rdb", -day, "a", 5), dump("tue.rdb", 0, "a", 9), Relation{Same: true}},
		"a replica that lags":        {dump("dump.rdb", -9, "a", 9), dump("dump.rdb", 0, "a", 5), Relation{Same: true, Older: true}},
		"two pipes":                  {piped(-9), piped(0), Relation{}},
		"two pipes with an id":       {piped(-9, "a", 5), piped(0, "a", 9), Relation{Same: true}},
		"a pipe with the same file":  {dump("dump.rdb", 0), piped(0), Relation{Same: true}},
		"a node and its replica":     {node("mon", -day, 0), node("tue", 0, 3), Relation{Same: true}},
		"two nodes at one path":      {node("data", -9, 0), node("data", 0, 1), Relation{Partial: true}},
		"another node, earlier":      {node("data", 0, 0), node("data", -day, 1), Relation{Older: true, Partial: true}},
		"a longer log":               {log(fewer), log(users), Relation{}},
		"a shorter log":              {log(users), log(fewer), Relation{Older: true}},
		"a failover":                 {cluster(three, "mon", -day), cluster(failedOver, "tue", 0), Relation{Same: true}},
		"two clusters at one path":   {cluster(three, "b", -9), cluster(testCluster{shards: 3, name: 1}, "b", 0), Relation{}},
		"a scale-in":                 {shards("b/%d.rdb", -day, 4), shards("b/%d.rdb", 0, 3), Relation{}},
		"one of the shards":          {shards("b/%d.rdb", -day, 3), input{nodesAt(0, "b/%d.rdb", users, 3), "b/1.rdb"}, Relation{Partial: true}},
	} {
		t.Run(name, func(t *testing.T) {
			first := provenanceOf(t, c.first.files, c.first.args)
			if got := provenanceOf(t, c.second.files, c.second.args).RelationTo(first); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
