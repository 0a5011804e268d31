package backupfiles

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// drawn is a random shelf, and the truth about it.
type drawn struct {
	*rand.Rand
	files    shelf
	backups  [][]string // the answer must be one of these, by the names of its saves
	decided  bool       // the evidence shows that the others are older, so copy accepts it
	mayDoubt bool       // unless it is decided, copy may accept it or not

	transferred bool // some files have the time of a later transfer
}

func (d *drawn) name() string { return fmt.Sprintf("n%xn", d.Uint64()) }
func (d *drawn) either() bool { return d.IntN(2) == 0 }

func (d *drawn) keys(n int) (keys []string) {
	for range n {
		keys = append(keys, fmt.Sprint("k:", d.Uint32()))
	}
	return keys
}

// arrangement returns the path of each save: all in one folder, or with a folder for each backup, each shard, or each save.
func (d *drawn) arrangement() func(backup string, shard int) string {
	way, shards := d.IntN(4), d.name()
	return func(backup string, shard int) string {
		return []string{backup + "-" + d.name(), backup + "/" + d.name(), fmt.Sprint(shards, shard, "/", backup), d.name() + "-" + backup + "/dump"}[way] + ".rdb"
	}
}

// copied returns the files of a backup as one of three ways of copying leaves them: with their times, or with
// that of the backup, or with that of a later transfer.
func (d *drawn) copied(files shelf, at int) shelf {
	way := d.IntN(3)
	d.transferred = d.transferred || way == 2
	return []shelf{files, files.copiedAt(at + 30), files.copiedAt(day + d.IntN(hour))}[way]
}

// nights returns the names of the last ones, the oldest first, and whether these are dates.
func (d *drawn) nights(n int) (names []string, dated bool) {
	dated = d.either()
	for i := range n {
		names = append(names, d.name())
		if dated {
			names[i] = time.Unix(int64(now+(i+1-n)*day), 0).UTC().Format(time.DateOnly)
		}
	}
	return names, dated
}

// twoClusters are saved at the same time, with the same names of keys.
func (d *drawn) twoClusters() {
	place, shards, keys := d.arrangement(), 2+d.IntN(4), d.keys(2000)
	for _, own := range [][]string{keys, keys[100 : 200+d.IntN(1800)]} {
		cluster := d.name()
		files := each(shards, func(i int) shelf { return shelf{place(cluster, i): rdbAt(d.IntN(20), shard(own, i, shards))} })
		d.files = joined(d.files, d.copied(files, 0))
		d.backups = append(d.backups, slices.Sorted(maps.Keys(files)))
	}
}

// series has hourly saves of a server or cluster whose keys turn over. The last round may lack a shard.
func (d *drawn) series() {
	place, shards, hours := d.arrangement(), 1+d.IntN(4), 2+d.IntN(3)
	replicated, cut := d.either(), shards > 1 && d.IntN(3) == 0
	d.decided = replicated && !cut
	for round := range hours {
		keys := d.keys(500 * shards)
		files := each(shards, func(i int) shelf {
			var replication []any
			if replicated {
				replication = []any{fmt.Sprint("id", i), round}
			}
			return shelf{place(d.name(), i): rdbAt(hour*round+d.IntN(300), shard(keys, i, shards), replication...)}
		})
		if names := slices.Sorted(maps.Keys(files)); cut && round == hours-1 {
			delete(files, names[d.IntN(shards)])
		} else {
			d.backups = [][]string{names}
		}
		d.files = joined(d.files, d.copied(files, hour*round))
	}
}

// appendOnlyNights has copies of one server's append-only folder, which may be rewritten and then be shorter.
func (d *drawn) appendOnlyNights() {
	nights, dated := d.nights(2 + d.IntN(3))
	keys, preamble, rewrite, based := d.keys(1000), d.either(), 1, -30*day
	var logged []string
	for i, night := range nights {
		at := (i + 1 - len(nights)) * day
		if logged = slices.Concat(logged, keys[:600+100*i], keys[:d.IntN(600)]); d.either() {
			logged, rewrite, based = keys[:600+100*i], rewrite+1, at-hour
		}
		base := shelved{at: based}
		if preamble {
			base = rdbAt(based, nil)
		}
		d.files = joined(d.files, d.copied(appendOnlyAt(at, logged, rewrite, base), at).in(night))
		d.backups, d.decided = [][]string{{night}}, dated
	}
}

// dataFolders has those of all servers of a cluster, on some nights. A primary may be replaced between two.
func (d *drawn) dataFolders() {
	c, keys := testCluster{shards: 2 + d.IntN(3)}, d.keys(1200)
	way := [][2]string{
		{"%d/appendonlydir", "%d/nodes.conf"}, {"appendonlydir-700%d", "nodes-700%d.conf"},
		{"redis-%d/data/appendonlydir", "redis-%d/node-conf/nodes.conf"}, {"data/redis-%d/appendonlydir", "node-conf/redis-%d/nodes.conf"},
	}[d.IntN(4)]
	nights, dated := d.nights(1 + d.IntN(3))
	for i, night := range nights {
		at := (i + 1 - len(nights)) * day
		c.failedOver = append(c.failedOver, d.IntN(2*c.shards))
		d.files = joined(d.files, d.copied(c.dataFoldersAt(at, keys[:800+200*i], way[0], way[1]), at).in(night))
	}
	var truth []string
	for i := range c.shards {
		truth = append(truth, nights[len(nights)-1]+"/"+fmt.Sprintf(way[0], c.primaryOf(i)))
	}
	d.backups, d.decided = [][]string{truth}, dated || len(nights) == 1 || !d.transferred
	d.mayDoubt = true
}

// deadPrimary has the dumps of all servers after a failover. That of the dead one is the newest by its header.
func (d *drawn) deadPrimary() {
	before, keys := testCluster{shards: 2 + d.IntN(3)}, d.keys(1200)
	dead := d.IntN(before.shards)
	after := testCluster{shards: before.shards, failedOver: []int{dead}}
	d.backups, d.decided = [][]string{nil}, true
	for server := range 2 * after.shards {
		folder := d.name()
		files := shelf{"dump.rdb": rdbAt(d.IntN(20), shard(keys[server/after.shards*10:], server%after.shards, after.shards)), "nodes.conf": after.nodesConf(server)}
		if server == dead {
			files = shelf{"dump.rdb": rdbAt(30, shard(keys[:400], dead, after.shards)), "nodes.conf": before.nodesConf(server)}
		} else if server == after.primaryOf(server%after.shards) {
			d.backups[0] = append(d.backups[0], folder+"/dump.rdb")
		}
		d.files = joined(d.files, d.copied(files, 0).in(folder))
	}
}

// clusterBackups has those of redis-cli, with failovers and reshardings between them.
func (d *drawn) clusterBackups() {
	c := testCluster{shards: 2 + d.IntN(3)}
	nights, _ := d.nights(2 + d.IntN(3))
	for i, night := range nights {
		c.failedOver = append(c.failedOver, d.IntN(2*c.shards))
		c.shards = max(2, c.shards+d.IntN(3)-1)
		files := c.backupAt((i+1-len(nights))*day, d.keys(1000)).in(night)
		d.files = joined(d.files, d.copied(files, 0))
		d.backups, d.decided = [][]string{slices.Sorted(maps.Keys(files.without(night + "/nodes.json")))}, true
	}
}

// standaloneServers has the dumps of servers that share a keyspace, on some nights.
func (d *drawn) standaloneServers() {
	nights, dated := d.nights(1 + d.IntN(3))
	keys, path := d.keys(4000), []string{"%s/cache%d/dump.rdb", "cache%[2]d/%[1]s.rdb", "%s-%d.rdb"}[d.IntN(3)]
	count := 2 + d.IntN(3)
	for i, night := range nights {
		at := (i + 1 - len(nights)) * day
		files := each(count, func(server int) shelf {
			return shelf{fmt.Sprintf(path, night, server): rdbAt(at+d.IntN(50), keys[1000*server:][:20+d.IntN(980)])}
		})
		d.files = joined(d.files, d.copied(files, at))
		d.backups, d.decided = [][]string{slices.Sorted(maps.Keys(files))}, dated || len(nights) == 1
	}
}

func TestTheAnswerIsOneTrueBackup(t *testing.T) {
	testkit.Long(t)
	for name, draw := range map[string]func(*drawn){
		"two clusters": (*drawn).twoClusters, "series": (*drawn).series, "append-only nights": (*drawn).appendOnlyNights, "data folders": (*drawn).dataFolders,
		"dead primary": (*drawn).deadPrimary, "cluster backups": (*drawn).clusterBackups, "standalone servers": (*drawn).standaloneServers,
	} {
		for seed := range uint64(40) {
			d := &drawn{Rand: rand.New(rand.NewPCG(seed, 103))}
			draw(d)
			root := d.files.write(t)
			v := takeIn(t, root, Options{Plain: true}) // as copy does
			read := savesRead(v, root)
			isTrue := slices.ContainsFunc(d.backups, func(b []string) bool { return slices.Equal(read, slices.Sorted(slices.Values(b))) })
			accepted := len(v.Doubts()) == 0
			if !isTrue || (d.decided && !accepted) || (accepted && !d.decided && !d.mayDoubt) || len(v.Notices.Serious()) != len(v.Doubts()) {
				warnings := strings.ReplaceAll(fmt.Sprint(v.Notices.Serious().Texts()), root, "")
				t.Errorf("%s, seed %d: read %s, want one of %s; decided: %t; %s", name, seed, read, d.backups, d.decided, warnings)
			}
		}
	}
}

// BenchmarkSeries takes the inventory of ever more saves. Its time for each should stay the same.
func BenchmarkSeries(b *testing.B) {
	c, keys := testCluster{shards: 3}, keysLike("user:%d", 1500)
	for name, night := range map[string]func(at int) shelf{
		"unproven":        func(at int) shelf { return nodesAt(at, "%d.rdb", keysLike(fmt.Sprint(at, ":%d"), 1200), 6) },
		"copies":          func(int) shelf { return nodesAt(0, "%d.rdb", keys, 6) },
		"wide":            func(at int) shelf { return nodesAt(at, "%d.rdb", keysLike("user:%d", 20_000), 216) },
		"redis-cli":       func(at int) shelf { return c.backupAt(at, keys) },
		"data folders":    func(at int) shelf { return c.dataFoldersAt(at, keys, "%d/appendonlydir", "%d/nodes.conf") },
		"several servers": func(at int) shelf { return servers(at, "cache%d/dump.rdb", 200) },
	} {
		for _, saves := range []int{216, 2160} {
			b.Run(fmt.Sprint(name, "/", saves), func(b *testing.B) {
				files, each := shelf{}, len(layout{files: night(0), read: "* */*"}.saves())
				for i := range saves / each {
					maps.Copy(files, night(i*day).in(time.Unix(int64(now+i*day), 0).UTC().Format(time.DateOnly)))
				}
				root := files.write(b)
				for b.Loop() {
					if v := takeIn(b, root, Options{}); len(v.Saves) == 0 || len(v.Saves) > each {
						b.Fatalf("%d saves, want up to %d", len(v.Saves), each)
					}
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*saves), "µs/save")
			})
		}
	}
}
