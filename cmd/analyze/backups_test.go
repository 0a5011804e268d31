package main

import (
	"archive/tar"
	"archive/zip"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
)

// tree holds the content of files by their paths.
type tree map[string]string

func (files tree) folder(t testing.TB) string {
	root := t.TempDir()
	for name, text := range files {
		path, saved := filepath.Join(root, name), time.Unix(dumpedAt, 0)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, saved, saved)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// archives returns the files in a random order. Writing to memory cannot fail.
func (files tree) archives(random *rand.Rand) (tarred, zipped string) {
	var a, b strings.Builder
	tars, zips := tar.NewWriter(&a), zip.NewWriter(&b)
	names := slices.Sorted(maps.Keys(files))
	for _, i := range random.Perm(len(names)) {
		text, saved := files[names[i]], time.Unix(dumpedAt, 0)
		_ = tars.WriteHeader(&tar.Header{Name: "./" + names[i], Size: int64(len(text)), ModTime: saved})
		member, _ := zips.CreateHeader(&zip.FileHeader{Name: names[i], Modified: saved})
		_, _ = io.WriteString(io.MultiWriter(tars, member), text)
	}
	_ = errors.Join(tars.Close(), zips.Close())
	return a.String(), b.String()
}

func gzipOf(text string) string {
	var packed strings.Builder
	w, _ := gzip.NewWriterLevel(&packed, gzip.HuffmanOnly)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return packed.String()
}

// savedCluster is the truth about a backup.
type savedCluster struct {
	random *rand.Rand
	owners *slot.Topology
	keys   [][]stored // by node
}

// newSavedCluster has 3 to 6 uneven nodes, of which the first has two ranges.
func newSavedCluster(seed uint64) *savedCluster {
	random := rand.New(rand.NewPCG(seed, 0))
	n := 3 + random.IntN(4)
	c := &savedCluster{random, slot.NewTopology(slot.DefaultCount, make([]slot.Node, n)), make([][]stored, n)}
	for i := range n + 1 {
		first := i*int(slot.DefaultCount)/(n+1) + min(i, 1)*random.IntN(500)
		c.owners.SetRange(slot.Range{First: slot.Slot(first), Last: slot.Slot(slot.DefaultCount - 1)}, i%n)
	}
	for range 1000 + random.IntN(2000) {
		k := stored{name: fmt.Sprint("user:", random.Uint64()), bytes: 20}
		if random.IntN(3) == 0 {
			k.ttl = 5000
		}
		node := c.owners.Owner(slot.Of([]byte(k.name)))
		c.keys[node] = append(c.keys[node], k)
	}
	return c
}

func (c *savedCluster) dump(node int, aux ...string) string { return rdbOf(c.keys[node], aux...) }

// older is the dump of the day before.
func (c *savedCluster) older(node int, aux ...string) string {
	return rdbOf(c.keys[node][len(c.keys[node])/4:], append([]string{"ctime", fmt.Sprint(dumpedAt - 86400)}, aux...)...)
}

// log returns the two halves of an append-only file. The node has given the keys of its neighbour away.
func (c *savedCluster) log(node int, aux ...string) (base, commands string) {
	var text strings.Builder
	write := func(words ...string) {
		fmt.Fprintf(&text, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&text, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	write("SELECT", "0")
	early, moved := c.random.IntN(len(c.keys[node])), c.keys[(node+1)%len(c.keys)]
	for _, k := range c.keys[node][early:] {
		if write("SET", k.name, strings.Repeat("x", k.bytes)); k.ttl > 0 {
			write("PEXPIREAT", k.name, fmt.Sprint((dumpedAt+k.ttl)*1000))
		}
	}
	for _, k := range moved {
		write("DEL", k.name)
	}
	return rdbOf(slices.Concat(c.keys[node][:early], moved), aux...), text.String()
}

func (c *savedCluster) addLog(files tree, folder string, node int) {
	stem := folder + "/appendonlydir/appendonly.aof"
	files[stem+".manifest"] = "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n"
	files[stem+".2.base.rdb"], files[stem+".2.incr.aof"] = c.log(node)
}

// nodesConf is that of a node. The numbers after those of the primaries are their replicas.
func (c *savedCluster) nodesConf(myself int) (text string) {
	for i := range 2 * len(c.keys) {
		role := "master -"
		if i >= len(c.keys) {
			role = fmt.Sprintf("slave %040d", i-len(c.keys))
		}
		if i == myself {
			role = "myself," + role
		}
		text += fmt.Sprintf("%040d 127.0.0.1:%d@0 %s 0 0 1 connected %s\n", i, 7000+i, role, strings.Trim(fmt.Sprint(c.owners.Owned(i)), "[]"))
	}
	return text + "dead 127.0.0.1:6999@0 master - 0 0 1 disconnected\nvars currentEpoch 1 lastVoteEpoch 0\n"
}

func (c *savedCluster) nodesJSON() string {
	nodes := []map[string]any{{"name": "r", "host": "127.0.0.1", "port": 8000, "replicate": "0", "slots_count": 0}}
	for i := range c.keys {
		ranges := lists.Map(c.owners.Owned(i), func(r slot.Range) []slot.Slot { return []slot.Slot{r.First, r.Last} })
		nodes = append(nodes, map[string]any{"name": fmt.Sprint(i), "host": "127.0.0.1", "port": 7000 + i, "replicate": nil, "slots": ranges})
	}
	text, _ := json.Marshal(nodes)
	return string(text)
}

// habits are the ways to save node i, which is called name.
var habits = map[string]func(c *savedCluster, files tree, i int, name string){
	"export":                       func(c *savedCluster, files tree, i int, name string) { files[name+".rdb"] = c.dump(i) },
	"compressed, without a suffix": func(c *savedCluster, files tree, i int, name string) { files[name+".gz"] = gzipOf(c.dump(i)) },
	"redis-cli": func(c *savedCluster, files tree, i int, name string) {
		files["redis-node-"+name+".rdb"] = c.dump(i)
		files["nodes.json"] = c.nodesJSON()
	},
	"cluttered": func(c *savedCluster, files tree, i int, name string) {
		files[name+"/data/dump.rdb"] = c.dump(i)
		files[name+"/data/dump.rdb.bak"] = c.older(i)
		files[name+"/data/temp-12.rdb"] = c.dump(i)[:200]
		files[name+"/data/._dump.rdb"] = "\x00\x05\x16\x07"
		files[name+"/redis.log"] = "1:M 14 Nov 2023 22:13:20.000 * DB saved on disk\n"
		files["README"] = "nightly\n"
	},
	"two days": func(c *savedCluster, files tree, i int, name string) {
		files["2023-11-13/"+name+".rdb"] = c.older(i)
		files["2023-11-14/"+name+".rdb"] = c.dump(i)
	},
	"replicas": func(c *savedCluster, files tree, i int, name string) {
		files[name+"-a.rdb"] = c.older(i, "repl-id", name, "repl-offset", "5", "ctime", fmt.Sprint(dumpedAt+1))
		files[name+"-b.rdb"] = c.dump(i, "repl-id", name, "repl-offset", "9")
	},
	"append-only, with replicas": func(c *savedCluster, files tree, i int, name string) {
		for j, folder := range []string{name, "replica-" + name} {
			c.addLog(files, folder, i)
			files[folder+"/dump.rdb"] = c.older(i)
			files[folder+"/nodes.conf"] = c.nodesConf(i + j*len(c.keys))
		}
	},
	"append-only, compressed": func(c *savedCluster, files tree, i int, name string) {
		own := tree{}
		c.addLog(own, name, i)
		for path, text := range own {
			files[path+".gz"] = gzipOf(text)
		}
	},
	"append-only of Redis 6": func(c *savedCluster, files tree, i int, name string) {
		base, commands := c.log(i)
		files[name+"/appendonly.aof"] = base[:9] + "\xfa\x0caof-preamble\xc0\x01" + base[9:] + commands
		files[name+"/dump.rdb"] = c.older(i)
	},
	"an archive for each": func(c *savedCluster, files tree, i int, name string) {
		tarred, _ := tree{"data/dump.rdb": c.dump(i), "data/nodes.conf": c.nodesConf(i)}.archives(c.random)
		files[name+".tgz"] = gzipOf(tarred)
	},
}

// save returns the files of all nodes but one. Their names do not tell the order of the slots.
func (c *savedCluster) save(habit string, except int) tree {
	files := tree{}
	for i, number := range c.random.Perm(len(c.keys)) {
		if i != except {
			habits[habit](c, files, i, fmt.Sprint("node", number))
		}
	}
	return files
}

func keysReport(t *testing.T, stdin string, args ...string) (r keys.Report) {
	t.Helper()
	code, stdout, stderr := analyze(t, stdin, append([]string{"keys", "--format", "json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != exitOK || strings.Contains(stdout, "slotbench-unpacked") {
		t.Fatalf("%s: exit %d, %v: %s%.500s", args, code, err, stderr, stdout)
	}
	return r
}

// check compares a report with the truth.
func (c *savedCluster) check(t *testing.T, way string, r keys.Report, warnings ...string) {
	t.Helper()
	want := lists.Map(c.keys, func(keys []stored) uint64 { return uint64(len(keys)) })
	var got []uint64
	for _, node := range r.Nodes {
		got = append(got, node.Keys)
	}
	skew := float64(slices.Max(want)) * float64(len(want)) / float64(lists.Sum(want))
	if !slices.Equal(got, want) || r.Keys != lists.Sum(want) || r.Assumed || math.Abs(r.Skew.Keys.MaxOverMean-skew) > 1e-9 {
		t.Errorf("%s: %d keys as %v with skew %g, want %v with %g", way, r.Keys, got, r.Skew.Keys.MaxOverMean, want, skew)
	}
	forever := slices.DeleteFunc(slices.Concat(c.keys...), func(k stored) bool { return k.ttl > 0 })
	if ttls := r.Values.TTLs; len(ttls) != 2 || ttls[0].Keys != uint64(len(forever)) || ttls[0].Keys+ttls[1].Keys != r.Keys {
		t.Errorf("%s: TTLs %v, want %d keys without", way, ttls, len(forever))
	}
	if !slices.Equal(r.Notices.Serious().Codes(), warnings) || len(r.Inventory) == 0 {
		t.Errorf("%s: %q with %q, want %s", way, r.Inventory, r.Notices.Serious().Texts(), warnings)
	}
}

func TestABackupIsTheSameHoweverItIsKept(t *testing.T) {
	testkit.Long(t)
	for seed, habit := range slices.Sorted(maps.Keys(habits)) {
		t.Run(fmt.Sprintf("%s, seed %d", habit, seed), func(t *testing.T) {
			c := newSavedCluster(uint64(seed))
			files := c.save(habit, -1)
			folder := files.folder(t)
			entries, _ := filepath.Glob(folder + "/*")
			tarred, zipped := files.archives(c.random)
			c.check(t, "folder", keysReport(t, "", folder))
			c.check(t, "arguments", keysReport(t, "", append(entries, "--threads", "1")...))
			c.check(t, "tar", keysReport(t, "", writeFile(t, "backup", tarred)))
			c.check(t, "zip", keysReport(t, "", writeFile(t, "backup.zip", zipped)))
			c.check(t, "pipe", keysReport(t, []string{gzipOf(tarred), tarred, zipped}[seed%3], "-"))

			lost := 1 + c.random.IntN(len(c.keys)-1)
			folder = c.save(habit, lost).folder(t)
			c.keys = slices.Delete(c.keys, lost, lost+1)
			c.check(t, "a shard is missing", keysReport(t, "", folder), string(backupfiles.MissingKeys.Code))
		})
	}
}

func TestEveryCommandKnowsTheNodesOfABackup(t *testing.T) {
	testkit.Long(t)
	c := newSavedCluster(1)
	folder := c.save("export", -1).folder(t)
	for _, args := range [][]string{{"keys"}, {"plan"}, {"top", "--node", "node1.rdb"}, {"dump"}, {"diff", folder, "--interval", "1d", "--node-memory", "1gb"}} {
		format := map[string]string{"dump": "csv", "top": "csv-summary"}[args[0]]
		if text := expect(t, append(args, folder, "--format", cmp.Or(format, "csv-nodes"))); !strings.Contains(strings.ReplaceAll(text, "/node1", ""), "node1.rdb") {
			t.Errorf("%s does not name the node: %.300s", args[0], text)
		}
	}
	if r := keysReport(t, "", folder, "--nodes", "12"); len(r.Nodes) != 12 || !r.Assumed || len(r.Actual.Nodes) != len(c.keys) {
		t.Errorf("--nodes 12: %d nodes, assumed: %t, actual: %+v", len(r.Nodes), r.Assumed, r.Actual)
	}
	listed := lists.Map(c.keys, func(keys []stored) string { return writeKeys(t, keys) })
	parts := lists.Map(listed, func(list string) string {
		return writeFile(t, "node.part", expect(t, []string{"keys", "--partial", list}))
	})
	c.check(t, "lists", keysReport(t, "", listed...))
	c.check(t, "summary files", keysReport(t, "", parts...))
	expect(t, []string{"cache", evenReads(t, 100, 3000), folder, "--value-size", "1kb", "--policy", "allkeys-lru", "--format", "json"}, `"node1.rdb"`)
	expect(t, []string{"plan", folder, "--nodes", "12"}, "#topology_assumed")
	c.check(t, "one shard in a pipe", keysReport(t, gzipOf(c.dump(0)), "-", c.save("export", 0).folder(t)))
}

func TestAKeyCountsForTheNodeThatHoldsIt(t *testing.T) {
	c := newSavedCluster(2)
	c.keys[1] = append(c.keys[1], c.keys[0][:30]...)
	c.keys[0] = c.keys[0][30:]
	stray := string(keyset.StrayKeys.Code)
	c.check(t, "found", keysReport(t, "", c.save("redis-cli", -1).folder(t)), stray)
	r := keysReport(t, "", c.save("export", -1).folder(t), "--topology", writeFile(t, "nodes.json", c.nodesJSON()), "--threads", "1")
	c.check(t, "given", r, stray)
	if own := keysReport(t, c.dump(1), "-", "--topology", writeFile(t, "nodes.json", c.nodesJSON())); r.Nodes[1].Bytes != own.Bytes {
		t.Errorf("the node has %d bytes, but its file %d", r.Nodes[1].Bytes, own.Bytes)
	}
}

func TestWhatAFolderStandsFor(t *testing.T) {
	users, carts := numbered("a:%d", 900, 10), numbered("b:%d", 700, 10)
	packed, _ := tree{"1.rdb": rdbOf(shard(users, 1, 2))}.archives(rand.New(rand.NewPCG(1, 0)))
	for name, c := range map[string]struct {
		files tree
		want  string // keys, whether the nodes are assumed, warnings
		said  string
	}{
		"standalone servers":      {tree{"a/dump.rdb": rdbOf(users), "b/dump.rdb": rdbOf(carts)}, "1600 true []", "no cluster: a and b."},
		"tenants":                 {tree{"a.rdb": rdbOf(users), "b.rdb": rdbOf(users[1:])}, "900 true [ambiguous_inputs]", "b.rdb (another backup)"},
		"one shard in an archive": {tree{"0.rdb": rdbOf(shard(users, 0, 2)), "1.tar": packed}, "900 false []", "as the nodes of a cluster"},
	} {
		r := keysReport(t, "", c.files.folder(t))
		if got := fmt.Sprint(r.Keys, r.Assumed, r.Notices.Serious().Codes()); got != c.want || !strings.Contains(fmt.Sprint(r.Inventory), c.said) {
			t.Errorf("%s: %s, want %s: %q, %q", name, got, c.want, r.Inventory, r.Notices.Serious().Texts())
		}
	}
}

func TestAnArchiveLeavesNothingBehind(t *testing.T) {
	scratch := t.TempDir()
	tarred, _ := tree{"../../dump.rdb": rdbOf(numbered("user:%d", 100, 10))}.archives(rand.New(rand.NewPCG(1, 0)))
	whole, cut := writeFile(t, "whole.tar", tarred), writeFile(t, "cut.tar", tarred[:1000])
	t.Setenv("TMPDIR", scratch)
	for path, want := range map[string]int{whole: exitOK, cut: exitFailed} {
		code, _, stderr := analyze(t, "", "keys", path)
		if left, err := os.ReadDir(scratch); code != want || err != nil || len(left) > 0 {
			t.Errorf("%s: exit %d, left %v, %v: %s", path, code, left, err, stderr)
		}
	}
}

func TestAnArchiveOfOneFileIsThatFile(t *testing.T) {
	for name, text := range map[string]string{
		"dump.rdb": rdbOf(numbered("user:%d", 100, 10)), "keys.txt": "a\nb\n", "keys.csv": "key,bytes\na,5\n", "monitor.log": readFile(t, evenReads(t, 30, 400)),
	} {
		tarred, zipped := tree{"data/" + name: text, "SHA256SUMS": "0  data/" + name + "\n"}.archives(rand.New(rand.NewPCG(1, 0)))
		want := keysReport(t, "", writeFile(t, name, text))
		for _, path := range []string{writeFile(t, "one.tgz", gzipOf(tarred)), writeFile(t, "one.zip", zipped)} {
			if got := keysReport(t, "", path); got.Keys != want.Keys || got.Bytes != want.Bytes || got.Source.Target != path+":data/"+name {
				t.Errorf("%s: %d keys of %d bytes, want %d of %d", got.Source.Target, got.Keys, got.Bytes, want.Keys, want.Bytes)
			}
		}
	}
}

// dataFolder is that of a server that got a further key 600 s after its dump.
type dataFolder struct {
	dumped  int64 // when the dump was saved
	noDump  bool
	stamped bool  // the commands have timestamps
	copied  int64 // the time of all files; 0: each has its own
}

func (d dataFolder) write(t *testing.T) string {
	const stem = "appendonlydir/appendonly.aof"
	based, changed := d.dumped-9000, d.dumped+600
	users := numbered("user:%d", 100, 10)
	files := tree{
		stem + ".manifest":   "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n",
		stem + ".2.base.rdb": rdbOf(users, "ctime", fmt.Sprint(based)),
		stem + ".2.incr.aof": "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$4\r\nlate\r\n$1\r\nv\r\n",
	}
	if d.stamped {
		files[stem+".2.incr.aof"] = fmt.Sprintf("#TS:%d\r\n", changed) + files[stem+".2.incr.aof"]
	}
	if !d.noDump {
		files["dump.rdb"] = rdbOf(users, "ctime", fmt.Sprint(d.dumped))
	}
	folder := files.folder(t)
	for file := range files {
		modified := time.Unix(cmp.Or(d.copied, map[string]int64{stem + ".2.incr.aof": changed, "dump.rdb": d.dumped}[file], based), 0)
		if err := os.Chtimes(filepath.Join(folder, file), modified, modified); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestTheTimeOfADataFolder(t *testing.T) {
	const changed, copied = dumpedAt + 600, dumpedAt + 90_000
	for folder, want := range map[dataFolder]int64{
		{}:                             changed,
		{noDump: true}:                 changed,
		{copied: copied}:               dumpedAt,
		{copied: copied, noDump: true}: time.Time{}.Unix(),
		{copied: copied, noDump: true, stamped: true}: changed,
	} {
		folder.dumped = dumpedAt
		if r := keysReport(t, "", folder.write(t)); r.Keys != 101 || r.Source.Time.Unix() != want || r.Notices.Has(backupfiles.DatedByDump) != (want == dumpedAt) {
			t.Errorf("%+v: %d keys of %v, want 101 of %v; notices %v", folder, r.Keys, r.Source.Time, time.Unix(want, 0).UTC(), r.Notices.Codes())
		}
	}
}

func TestDiffOfDataFolders(t *testing.T) {
	const day = 86400
	for name, c := range map[string]struct {
		oldCopied, newCopied int64
		want                 int
	}{
		"cp -a":                {0, 0, exitOK},
		"cp -r each night":     {dumpedAt + 700, dumpedAt + day + 2000, exitOK},
		"cp -r of both, later": {dumpedAt + 9*day, dumpedAt + 9*day, gate.ExitBroken},
	} {
		before, after := dataFolder{dumped: dumpedAt, copied: c.oldCopied}, dataFolder{dumped: dumpedAt + day, copied: c.newCopied}
		code, stdout, stderr := analyze(t, "", "diff", before.write(t), after.write(t), "--node-memory", "1gb", "--gate", "full > 1d", "--format", "json")
		var r diff.Report
		if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != c.want || r.Seconds != day {
			t.Errorf("%s: exit %d after %g s, want %d after a day: %v: %s", name, code, r.Seconds, c.want, err, stderr)
		}
	}
}
