package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/inventory"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// shelf is a folder with several backups, and the truth about them.
type shelf struct {
	random  *rand.Rand
	files   tree
	backups []shelved // the answer must be one of these
	proven  bool      // facts show that the others are older, so there is nothing to warn of
}

type shelved struct {
	paths []string // a folder stands for the save in it
	keys  int
}

func (s *shelf) name() string { return fmt.Sprintf("%x", s.random.Uint64()) }

// keys returns new keys with the given prefix, for each of some shards.
func (s *shelf) keys(prefix string, perShard, shards int) (byShard [][]stored) {
	byShard = make([][]stored, shards)
	for range perShard * shards {
		k := stored{name: fmt.Sprint(prefix, s.random.Uint32()), bytes: 5}
		at := int(slot.Of([]byte(k.name))) * shards / int(slot.DefaultCount)
		byShard[at] = append(byShard[at], k)
	}
	return byShard
}

// arrangement returns the path of each save: all in one folder, or with a folder for each backup, each shard, or each save.
func (s *shelf) arrangement(way int) func(backup, shard int) string {
	names := map[int]string{}
	folder := func(n int) string {
		if names[n] == "" {
			names[n] = s.name()
		}
		return names[n] + "/"
	}
	return func(backup, shard int) string {
		return []string{s.name(), folder(backup) + s.name(), folder(shard) + s.name(), s.name() + "/dump"}[way] + ".rdb"
	}
}

func (s *shelf) add(byShard [][]stored, path func(shard int) string, aux func(shard int) []string) (b shelved) {
	for i, keys := range byShard {
		if keys != nil {
			b.paths = append(b.paths, path(i))
			b.keys += len(keys)
			s.files[b.paths[len(b.paths)-1]] = rdbOf(keys, aux(i)...)
		}
	}
	return b
}

// twoClusters are saved at the same time, with the same names of keys. They differ in their folders or in their sizes.
func (s *shelf) twoClusters() {
	way, shards := s.random.IntN(4), 2+s.random.IntN(4)
	place, prod := s.arrangement(way), s.keys("k:", 600, shards)
	part := 10
	if way == 1 {
		part = 1
	}
	staging := lists.Map(prod, func(keys []stored) []stored { return keys[1 : len(keys)/part] })
	for i, cluster := range [][][]stored{prod, staging} {
		s.backups = append(s.backups, s.add(cluster, func(shard int) string { return place(i, shard) }, func(int) []string {
			return []string{"ctime", fmt.Sprint(dumpedAt + s.random.IntN(20))}
		}))
	}
}

// series has hourly saves of a server or cluster whose keys turn over. The last round may lack a shard.
func (s *shelf) series() {
	place, shards, hours := s.arrangement(s.random.IntN(4)), 1+s.random.IntN(4), 2+s.random.IntN(3)
	replicated, cut := s.random.IntN(2) == 0, shards > 1 && s.random.IntN(3) == 0
	s.proven = replicated && !cut
	for hour := range hours {
		keys := s.keys("session:", 500, shards)
		lacking := cut && hour == hours-1
		if lacking {
			keys[s.random.IntN(shards)] = nil
		}
		b := s.add(keys, func(shard int) string { return place(hour, shard) }, func(shard int) []string {
			aux := []string{"ctime", fmt.Sprint(dumpedAt + 3600*hour + s.random.IntN(300))}
			if replicated {
				aux = append(aux, "repl-id", fmt.Sprint("id", shard), "repl-offset", fmt.Sprint(hour))
			}
			return aux
		})
		if !lacking {
			s.backups = []shelved{b}
		}
	}
}

// failover has the data folders of all servers. The dead primary's save is the newest by its header.
func (s *shelf) failover() {
	shards := 2 + s.random.IntN(3)
	dead, keys := s.random.IntN(shards), s.keys("k:", 300, shards)
	ids := lists.Map(make([]int, 2*shards), func(int) string { return s.name() }) // the first primaries, then their replicas
	var truth shelved
	for server := range ids {
		primaryOf := func(shard int) int {
			if shard == dead && server != dead {
				return shard + shards
			}
			return shard
		}
		var conf strings.Builder
		for i, id := range ids {
			shard, role, slots := i%shards, "master -", ""
			if primary := primaryOf(shard); i == primary {
				slots = fmt.Sprintf("%d-%d", (shard*16384+shards-1)/shards, ((shard+1)*16384+shards-1)/shards-1)
			} else if i != dead {
				role = "slave " + ids[primary]
			}
			if i == server {
				role = "myself," + role
			}
			fmt.Fprintf(&conf, "%s 127.0.0.1:%d@0 %s 0 0 %d connected %s\n", id, 7000+i, role, 1+i, slots)
		}
		folder, own, saved := s.name(), keys[server%shards], dumpedAt+s.random.IntN(20)
		switch {
		case server == dead:
			own, saved = own[:100], dumpedAt+30
		case server == primaryOf(server%shards):
			truth.paths = append(truth.paths, folder)
			truth.keys += len(own)
		default:
			own = own[1:]
		}
		s.files[folder+"/nodes.conf"] = conf.String()
		s.files[folder+"/dump.rdb"] = rdbOf(own, "ctime", fmt.Sprint(saved))
	}
	s.backups, s.proven = []shelved{truth}, true
}

// holds reports whether the paths are exactly those of a backup.
func (b shelved) holds(root string, paths []string) bool {
	return len(paths) == len(b.paths) && !slices.ContainsFunc(paths, func(path string) bool {
		return !slices.ContainsFunc(b.paths, func(own string) bool { return strings.HasPrefix(path, filepath.Join(root, own)) })
	})
}

func TestTheAnswerIsOneWholeBackup(t *testing.T) {
	testkit.Long(t)
	draws := map[string]func(*shelf){"two clusters": (*shelf).twoClusters, "series": (*shelf).series, "failover": (*shelf).failover}
	for _, name := range slices.Sorted(maps.Keys(draws)) {
		for seed := range uint64(40) {
			s := &shelf{random: rand.New(rand.NewPCG(seed, 94)), files: tree{}}
			draws[name](s)
			root := s.files.folder(t)
			v, err := inventory.Take(t.Context(), []string{root}, inventory.Options{Plain: true}) // as copy does
			if err != nil {
				t.Fatalf("%s, seed %d: %v", name, seed, err)
			}
			v.Close()
			at := slices.IndexFunc(s.backups, func(b shelved) bool { return b.holds(root, v.Paths) })
			if at < 0 || (len(v.Doubts()) == 0) != s.proven || len(v.Notices.Serious()) != len(v.Doubts()) {
				t.Errorf("%s, seed %d: read %s with %q, want one of %v; proven: %t", name, seed, v.Paths, v.Notices.Serious().Texts(), s.backups, s.proven)
			} else if seed < 4 {
				if r := keysReport(t, "", root); r.Keys != uint64(s.backups[at].keys) || r.Notices.Has(inventory.Ambiguous) == s.proven {
					t.Errorf("%s, seed %d: %d keys with %q, want %d", name, seed, r.Keys, r.Notices.Serious().Texts(), s.backups[at].keys)
				}
			}
		}
	}
}

func TestAFailoverWhoseHeirIsMissing(t *testing.T) {
	s := &shelf{random: rand.New(rand.NewPCG(1, 94)), files: tree{}}
	s.failover()
	heir := regexp.MustCompile(fmt.Sprintf(`:700[%d-7]@0 myself,master`, len(s.backups[0].paths)))
	for path, text := range s.files {
		if heir.MatchString(text) {
			delete(s.files, filepath.Dir(path)+"/dump.rdb")
		}
	}
	if missing := keysReport(t, "", s.files.folder(t)).Notices.Of(inventory.MissingKeys); len(missing) != 1 || !strings.Contains(missing[0].Text, "failover") {
		t.Errorf("got %q, want a warning of the failover", missing.Texts())
	}
}

func TestTheWarningHasTheCommandForTheOtherReading(t *testing.T) {
	users := numbered("user:%d", 900, 10)
	later := func(keys []stored) string { return rdbOf(keys, "ctime", fmt.Sprint(dumpedAt+5)) }
	for name, c := range map[string]struct {
		files tree
		want  []uint64 // the keys that are read, and then those of each command
	}{
		"clusters": {tree{
			"prod-1.rdb": rdbOf(shard(users, 0, 2)), "prod-2.rdb": later(shard(users, 1, 2)),
			"test-1.rdb": later(shard(users[:800], 0, 2)), "test-2.rdb": rdbOf(shard(users[:800], 1, 2)),
		}, []uint64{900, 800}},
		"tenants": {tree{"a/dump.rdb": rdbOf(users), "b/dump.rdb": later(users[:800])}, []uint64{800, 900, 1700}},
	} {
		r := keysReport(t, "", c.files.folder(t))
		got := []uint64{r.Keys}
		for _, command := range regexp.MustCompile("`analyze keys (\\S+)`").FindAllStringSubmatch(fmt.Sprint(r.Notices.Of(inventory.Ambiguous).Texts()), -1) {
			paths, _ := filepath.Glob(command[1])
			got = append(got, keysReport(t, "", paths...).Keys)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v keys, want %v: %q", name, got, c.want, r.Notices.Serious().Texts())
		}
	}
}

func TestListsAndRowsKeepTheirNodes(t *testing.T) {
	testkit.Long(t)
	c, scans := newSavedCluster(3), tree{"README": "scanned at night\n"}
	for i, keys := range c.keys {
		scans[fmt.Sprint("node", i, ".txt")] = strings.Join(lists.Map(keys, func(k stored) string { return k.name }), "\n") + "\n"
	}
	backup := c.save("redis-cli", -1).folder(t)
	rows := writeFile(t, "keys.csv", expect(t, []string{"dump", backup}))
	want := keysReport(t, "", backup)
	for _, input := range []string{scans.folder(t), rows} {
		r := keysReport(t, "", input)
		if r.Assumed || len(r.Nodes) != len(want.Nodes) || r.Skew.Keys.MaxOverMean != want.Skew.Keys.MaxOverMean {
			t.Errorf("%s: %d nodes with skew %g, want %d with %g", input, len(r.Nodes), r.Skew.Keys.MaxOverMean, len(want.Nodes), want.Skew.Keys.MaxOverMean)
		}
	}
	expect(t, []string{"keys", rows, "--format", "csv-nodes"}, "127.0.0.1:7001")
	if r := keysReport(t, "", backup, scans.folder(t)); r.Keys != want.Keys || len(r.Notices.Of(inventory.Ambiguous)) != 1 {
		t.Errorf("a folder of texts next to a backup: %d keys with %q, want %d", r.Keys, r.Notices.Serious().Texts(), want.Keys)
	}
}

func appendOnly(lines ...string) string {
	var text strings.Builder
	for _, line := range lines {
		words := strings.Fields(line)
		fmt.Fprintf(&text, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&text, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	return text.String()
}

func TestAPrimaryThatHasTrimmedSlotsIsANode(t *testing.T) {
	users, files := numbered("user:%d", 900, 10), tree{}
	for node, base := range [][]stored{users, shard(users, 1, 2)} {
		stem := fmt.Sprint(node, "/appendonlydir/appendonly.aof")
		files[stem+".manifest"] = "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n"
		files[stem+".1.base.rdb"] = rdbOf(base)
		files[stem+".1.incr.aof"] = appendOnly("SELECT 0", []string{"TRIMSLOTS RANGES 1 8192 16383", "DEL none"}[node])
	}
	if r := keysReport(t, "", files.folder(t)); r.Keys != 900 || r.Assumed || len(r.Nodes) != 2 || len(r.Notices.Serious()) > 0 {
		t.Errorf("%d keys on %d nodes with %q, want 900 on 2", r.Keys, len(r.Nodes), r.Notices.Serious().Texts())
	}
}

func TestLoggedChangesAreOperationsOnlyOnRequest(t *testing.T) {
	log := writeFile(t, "appendonly.aof", appendOnly("SELECT 0", "SET a 1", "SET a 2", "SET b 1"))
	if r := keysReport(t, "", log); r.Keys != 2 || r.HasOps {
		t.Errorf("%d keys and %d operations, want 2 and none", r.Keys, r.Ops)
	}
	for _, command := range []string{"keys", "top", "templates", "plan"} {
		_, stdout, stderr := analyze(t, "", command, log, "--by", "ops", "--format", "json")
		if !strings.Contains(stdout, "different_times") {
			t.Errorf("%s --by ops does not warn: %s", command, stderr)
		}
	}
	if r := keysReport(t, "", log, evenReads(t, 10, 50), "--by", "ops"); r.Ops != 50 {
		t.Errorf("%d operations, want the 50 of the MONITOR log", r.Ops)
	}
}

func TestBackupsThatEachLackAShardAreNotJoined(t *testing.T) {
	users := numbered("user:%d", 900, 10)
	save := func(node, seconds int) string {
		return rdbOf(shard(users, node, 3), "ctime", fmt.Sprint(dumpedAt+seconds), "repl-id", fmt.Sprint("id", node), "repl-offset", fmt.Sprint(seconds))
	}
	latest := fmt.Sprint(900-len(shard(users, 1, 3)), " [ambiguous_inputs missing_keys]")
	for name, c := range map[string]struct {
		files tree
		want  string
	}{
		"a shard twice": {tree{"a/1.rdb": save(1, 0), "a/2.rdb": save(2, 0), "b/0.rdb": save(0, 4), "b/2.rdb": save(2, 4)}, latest},
		"dated folders": {tree{"2023-11-14T22/1.rdb": save(1, 0), "2023-11-14T23/0.rdb": save(0, 3600), "2023-11-14T23/2.rdb": save(2, 3600)}, latest},
		"other folders": {tree{"a/1.rdb": save(1, 0), "b/0.rdb": save(0, 3600), "b/2.rdb": save(2, 3600)}, "900 [mixed_dates]"},
		"hosts with replicas": {tree{
			"a/0.rdb": save(0, 0), "a/1.rdb": save(1, 0), "b/2.rdb": save(1, 1), "b/3.rdb": save(2, 1), "c/4.rdb": save(2, 2), "c/5.rdb": save(0, 2),
		}, "900 []"},
	} {
		r := keysReport(t, "", c.files.folder(t))
		if got := fmt.Sprint(r.Keys, r.Notices.Serious().Codes()); got != c.want {
			t.Errorf("%s: %s, want %s: %q", name, got, c.want, r.Notices.Serious().Texts())
		}
	}
}

func TestFactsShowThatSavesAreOneBackup(t *testing.T) {
	c, quiet, days, midnight := newSavedCluster(1), tree{}, tree{}, tree{}
	for i := range c.keys {
		first := 1 - min(i, 1)
		dump, day := c.dump(i, "ctime", fmt.Sprint(dumpedAt-first*5*3600)), []string{"tue/", "mon/"}[first]
		quiet[fmt.Sprint(i, "/dump.rdb")], quiet[fmt.Sprint(i, "/nodes.conf")] = dump, c.nodesConf(i)
		days[fmt.Sprint(day, i, "/dump.rdb")], days[fmt.Sprint(day, i, "/nodes.conf")] = dump, c.nodesConf(i)
		midnight[fmt.Sprintf("%c-2023-11-%d.rdb", 'a'+i, 14-first)] = c.dump(i)
	}
	for name, w := range map[string]struct {
		files  tree
		doubts int
	}{"a quiet shard": {quiet, 0}, "data folders of two days": {days, 1}, "midnight": {midnight, 0}} {
		if r := keysReport(t, "", w.files.folder(t)); len(r.Nodes) != len(c.keys) || len(r.Notices.Serious()) != w.doubts {
			t.Errorf("%s: %d nodes with %q, want %d with %d warnings", name, len(r.Nodes), r.Notices.Serious().Texts(), len(c.keys), w.doubts)
		}
	}
}

func TestNamedDumpsKeepTheirNodesConf(t *testing.T) {
	s := &shelf{random: rand.New(rand.NewPCG(1, 94)), files: tree{}}
	s.failover()
	dumps, _ := filepath.Glob(s.files.folder(t) + "/*/dump.rdb")
	if r := keysReport(t, "", dumps...); r.Keys != uint64(s.backups[0].keys) || len(r.Notices.Serious()) > 0 {
		t.Errorf("%d keys with %q, want %d", r.Keys, r.Notices.Serious().Texts(), s.backups[0].keys)
	}
}

func TestAnExportOfValkeyInTheFormatOfRedis(t *testing.T) {
	dump := "REDIS0011\xfa\x0avalkey-ver\x059.1.0\xfe\x00\x00\x01a\x01b\xff" + strings.Repeat("\x00", 8)
	expect(t, []string{"keys", writeFile(t, "export.rdb", dump)}, "RDB file of Valkey 9.1.0, format 11")
}
