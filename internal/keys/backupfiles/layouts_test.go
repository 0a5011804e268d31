package backupfiles

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

// layout is a way to keep backups, and what is to be made of it.
type layout struct {
	files    shelf
	read     string // patterns for the saves
	warnings string // their codes; copy refuses the first two kinds
	named    string // patterns for the arguments; "": the folder
}

const (
	ambiguous  = "ambiguous_inputs"
	mixedDates = "mixed_dates"
	missing    = "missing_keys"
)

var (
	users = keysLike("user:%d", 900)
	carts = keysLike("cart:%d", 700)
	fewer = users[:600]

	three      = testCluster{shards: 3}
	failedOver = testCluster{shards: 3, failedOver: []int{1}}
)

// replicated returns the dump of a shard of three, with its replication id.
func replicated(at, node int) shelved {
	return rdbAt(at, shard(users, node, 3), fmt.Sprint("id", node), day+at)
}

// servers returns the dumps of three standalone servers with their own keys. The path has a verb for the number of a server.
func servers(at int, path string, keys int) shelf {
	return each(3, func(i int) shelf {
		return shelf{fmt.Sprintf(path, i): rdbAt(at+2*i, keysLike(fmt.Sprint("user:", i, "000%d"), keys))}
	})
}

// dataFoldersAt returns those of all servers of a cluster, with append-only files. A server's files are in the folders with its number.
func (c testCluster) dataFoldersAt(at int, keys []string, data, config string) shelf {
	return each(2*c.shards, func(i int) shelf {
		log := appendOnlyAt(at+i, shard(keys, i%c.shards, c.shards), 1+i/c.shards, rdbAt(-30*day+i, nil))
		return joined(log.in(fmt.Sprintf(data, i)), shelf{fmt.Sprintf(config, i): c.nodesConf(i)})
	})
}

// oneNode adds the nodes.conf of a server that has all slots.
func oneNode(files shelf) shelf {
	return joined(files, shelf{"nodes.conf": testCluster{shards: 1}.nodesConf(0)})
}

// afterFailover has the dumps of all servers. That of the dead primary is the newest by its header.
var afterFailover = joined(
	each(6, func(i int) shelf {
		return shelf{"dump.rdb": rdbAt(i, shard(users, i%3, 3)), "nodes.conf": failedOver.nodesConf(i)}.in(fmt.Sprint(i))
	}),
	shelf{"1/dump.rdb": rdbAt(30, shard(fewer, 1, 3)), "1/nodes.conf": three.nodesConf(1)},
)

var layouts = map[string]layout{
	// One server.
	"dated folders":           {files: shelf{"2023-11-13/dump.rdb": rdbAt(-day, users), "2023-11-14/dump.rdb": rdbAt(0, fewer)}, read: "2023-11-14/*"},
	"dated, all keys are new": {files: shelf{"20231113.rdb": rdbAt(-day, users), "20231114.rdb": rdbAt(0, carts)}, read: "20231114.rdb"},
	"hours, all keys are new": {files: shelf{"20231114T21.rdb": rdbAt(-hour, users), "20231114T22.rdb": rdbAt(0, carts)}, read: "*22.rdb"},
	"dated, saved at once":    {files: shelf{"20231113.rdb": rdbAt(-2, users), "20231114.rdb": rdbAt(0, carts)}, read: "20231114.rdb"},
	"dates against the times": {files: shelf{"20231113.rdb": rdbAt(0, users), "20231114.rdb": rdbAt(-day, fewer)}, read: "20231113.rdb", warnings: ambiguous},
	"numbers like dates":      {files: shelf{"c-20210117.rdb": rdbAt(-day, users), "c-20220923.rdb": rdbAt(0, fewer)}, read: "c-2022*", warnings: ambiguous},
	"dated tenants":           {files: shelf{"a20231113.rdb": rdbAt(-day, users), "b20231114.rdb": rdbAt(0, fewer)}, read: "b*", warnings: ambiguous},
	"numbered nights":         {files: shelf{"backup-9.rdb": rdbAt(-day, users), "backup-10.rdb": rdbAt(0, fewer)}, read: "backup-10.rdb", warnings: ambiguous},
	"Unix times":              {files: shelf{"dump-1699913600.rdb": rdbAt(-day, users), "dump-1700000000.rdb": rdbAt(0, carts)}, read: "dump-17*"},
	"similar keys":            {files: shelf{"a.rdb": rdbAt(-day, users), "b.rdb": rdbAt(0, fewer)}, read: "b.rdb", warnings: ambiguous},
	"weekdays":                {files: shelf{"dump-Mon.rdb": rdbAt(-day, users), "dump-Tue.rdb": rdbAt(0, carts)}, read: "*Tue*", warnings: ambiguous},
	"weekdays with offsets":   {files: shelf{"sun.rdb": rdbAt(-day, users, "id", 5), "mon.rdb": rdbAt(0, carts, "id", 9)}, read: "mon.rdb"},
	"a replica that lags":     {files: shelf{"a.rdb": rdbAt(9, fewer, "id", 5), "b.rdb": rdbAt(0, users, "id", 9)}, read: "b.rdb"},
	"a .bak":                  {files: shelf{"dump.rdb": rdbAt(0, fewer), "dump.rdb.bak": rdbAt(-day, users)}, read: "dump.rdb"},
	"a copy":                  {files: shelf{"a.rdb": rdbAt(0, users), "b.rdb": rdbAt(0, users)}, read: "a.rdb"},

	// Copies of an append-only folder.
	"cp -a, then cp -r":             {files: joined(logAt(-day, fewer).in("2023-11-13"), logAt(0, users).copiedAt(9).in("2023-11-14")), read: "2023-11-14"},
	"cp -r, then cp -a":             {files: joined(logAt(-day, fewer).copiedAt(99).in("2023-11-13"), logAt(0, users).in("2023-11-14")), read: "2023-11-14"},
	"cp -r on weekdays":             {files: joined(logAt(-day, fewer).in("sun"), logAt(0, users).in("mon")).copiedAt(9), read: "mon", warnings: ambiguous},
	"cp -r, all keys are new":       {files: joined(logAt(-day, carts).in("sat"), appendOnlyAt(0, users, 2, rdbAt(-9, nil)).in("sun")).copiedAt(9), read: "sun", warnings: ambiguous},
	"rolled back":                   {files: joined(oneNode(logAt(-day, users)).copiedAt(-day).in("20231113"), oneNode(logAt(0, fewer)).copiedAt(0).in("20231114")), read: "20231114"},
	"rolled back, undated":          {files: joined(oneNode(logAt(-day, users)).copiedAt(-day).in("a"), oneNode(logAt(0, fewer)).copiedAt(0).in("b")), read: "a", warnings: ambiguous},
	"rolled back, and copied again": {files: joined(oneNode(logAt(-day, users)).in("a"), oneNode(logAt(0, fewer)).in("b")).copiedAt(9), read: "a", warnings: ambiguous},
	"a primary and its replica": {files: each(2, func(i int) shelf {
		return joined(logAt(0, users).in("aof"), shelf{"dump.rdb": rdbAt(-9-i, fewer, "id", 5)}).in(fmt.Sprint(i))
	}), read: "0/aof"},
	"two servers from one dump": {files: each(2, func(i int) shelf {
		return joined(logAt(-i, users[:800+i]).in("aof"), shelf{"dump.rdb": rdbAt(-day, fewer, "id", 5)}).in(fmt.Sprint(i))
	}), read: "0/aof", warnings: ambiguous},
	"a rewrite has shortened it": {files: joined(
		appendOnlyAt(-day, slices.Repeat(fewer, 3), 1, shelved{}).in("2023-11-13"), appendOnlyAt(0, users, 2, shelved{}).in("2023-11-14"),
	), read: "2023-11-14"},
	"a rewrite, in Redis 6": {files: shelf{
		"2023-11-13/appendonly.aof": commandsAt(9, slices.Repeat(fewer, 3)), "2023-11-14/appendonly.aof": commandsAt(9, users),
	}, read: "2023-11-14/*"},
	"the preamble is turned off": {files: joined(
		oneNode(logAt(-day, fewer)).in("sun"), oneNode(appendOnlyAt(0, users, 2, shelved{})).in("mon"),
	).copiedAt(9), read: "sun", warnings: ambiguous},
	"one node, in no order": {files: shelf{
		"a/appendonly.aof": commandsAt(0, shard(fewer, 0, 3)), "a/nodes.conf": three.nodesConf(0),
		"b/appendonly.aof": commandsAt(9, shard(users, 0, 3)), "b/nodes.conf": three.nodesConf(0),
	}, read: "b/*", warnings: ambiguous + " " + missing},

	// A dump and an append-only file in one data folder.
	"the log is later":     {files: joined(logAt(0, users).in("aof"), shelf{"dump.rdb": rdbAt(-hour, fewer)}), read: "aof"},
	"a log that has ended": {files: shelf{"dump.rdb": rdbAt(0, users), "appendonly.aof": commandsAt(0, users[:1])}, read: "dump.rdb", warnings: ambiguous},
	"it had ended yesterday": {files: shelf{
		"20231113/dump.rdb": rdbAt(-day, users), "20231113/appendonly.aof": commandsAt(-day, users[:1]), "20231114/dump.rdb": rdbAt(0, users),
	}, read: "20231114/*"},
	"appendonly no": {files: shelf{
		"dump.rdb": rdbAt(0, users), "appendonly.aof": commandsAt(0, users[:1]), "redis.conf": {text: "appendonly no\n"},
	}, read: "dump.rdb"},
	"appendonly yes": {files: shelf{
		"dump.rdb": rdbAt(0, users), "appendonly.aof": commandsAt(0, users[:1]), "redis.conf": {text: "appendonly yes\n"},
	}, read: "*.aof", warnings: ambiguous},
	"deleted after the base": {
		files: joined(appendOnlyAt(-day, nil, 1, rdbAt(-day, users)), shelf{"dump.rdb": rdbAt(0, fewer)}), read: "dump.rdb", warnings: ambiguous,
	},
	"deleted after the log": {files: shelf{"dump.rdb": rdbAt(5, nil), "appendonly.aof": commandsAt(0, users[:1])}, read: "dump.rdb", warnings: ambiguous},

	// Standalone servers.
	"servers in folders":    {files: servers(0, "cache%d/dump.rdb", 500), read: "*/*"},
	"servers in one folder": {files: shelf{"1.rdb": rdbAt(0, users), "2.rdb": rdbAt(0, carts)}, read: "*"},
	"servers by their time": {files: servers(0, "20231114-22130%d.rdb", 500), read: "*"},
	"servers with logs": {files: each(2, func(i int) shelf {
		keys := [][]string{users, carts}[i]
		return joined(logAt(0, keys).in("aof"), shelf{"dump.rdb": rdbAt(i, keys)}).copiedAt(9).in(fmt.Sprint(i))
	}), read: "*/aof"},
	"servers with replicas": {files: shelf{
		"a.rdb": rdbAt(0, users, "a", 9), "b.rdb": rdbAt(1, fewer, "a", 5), "c.rdb": rdbAt(2, carts[1:], "c", 5), "d.rdb": rdbAt(3, carts, "c", 9),
	}, read: "[ad].rdb"},
	"nights of servers":     {files: joined(servers(-day, "20231113/%d.rdb", 400), servers(0, "20231114/%d.rdb", 500)), read: "20231114/*"},
	"servers of nights":     {files: joined(servers(-9, "%d/20231113.rdb", 400), servers(0, "%d/20231114.rdb", 500)), read: "*/20231114.rdb"},
	"weekdays of servers":   {files: joined(servers(-day, "mon/%d.rdb", 400), servers(0, "tue/%d.rdb", 500)), read: "tue/*", warnings: ambiguous},
	"servers an hour apart": {files: shelf{"cache1.rdb": rdbAt(-hour, users), "cache2.rdb": rdbAt(0, carts)}, read: "cache2.rdb", warnings: ambiguous},
	"tenants":               {files: shelf{"t1/dump.rdb": rdbAt(0, users), "t2/dump.rdb": rdbAt(5, fewer)}, read: "t2/*", warnings: ambiguous},
	"the last night lacks a server": {
		files: joined(servers(-day, "20231113/%d.rdb", 400), servers(0, "20231114/%d.rdb", 500)).without("20231114/2"), read: "20231114/*", warnings: ambiguous,
	},
	"each with its older saves": {files: shelf{
		"a/20231113.rdb": rdbAt(-day, fewer), "a/20231114.rdb": rdbAt(0, users), "b/20231113.rdb": rdbAt(-day-hour, carts), "b/20231114.rdb": rdbAt(-hour, carts),
	}, named: "*", read: "*/20231114.rdb"},

	// One cluster.
	"shards":                   {files: nodesAt(0, "%d.rdb", users, 3), read: "*"},
	"a small shard is missing": {files: nodesAt(0, "%02d.rdb", keysLike("user:%d", 3000), 40).without("39"), read: "*", warnings: missing},
	"another topology":         {files: shelf{"dump.rdb": rdbAt(0, users), "nodes.json": three.backupAt(0, nil)["nodes.json"]}, read: "*.rdb", warnings: "topology_ignored"},
	"scattered slots": {files: each(2, func(i int) shelf {
		return shelf{fmt.Sprint(i, ".rdb"): rdbAt(0, filtered(keysLike("user:%d", 8000), func(key string) bool { return int(slot.Of([]byte(key)))%2 == i }))}
	}), read: "*", warnings: ambiguous},
	"hosts with replicas": {files: shelf{
		"a/0.rdb": replicated(0, 0), "a/1.rdb": replicated(0, 1), "b/2.rdb": replicated(1, 1), "b/3.rdb": replicated(1, 2), "c/4.rdb": replicated(2, 2), "c/5.rdb": replicated(2, 0),
	}, read: "b/2.rdb c/*"},
	"primaries and replicas apart": {files: shelf{
		"p/0.rdb": replicated(5, 0), "p/1.rdb": replicated(5, 1), "p/2.rdb": replicated(0, 2), "r/0.rdb": replicated(3, 0), "r/1.rdb": replicated(3, 1), "r/2.rdb": replicated(3, 2),
	}, read: "p/*"},
	"replicas in one folder": {files: joined(three.dataFoldersAt(0, users, "appendonlydir-700%d", "nodes-700%d.conf"), each(6, func(i int) shelf {
		return shelf{fmt.Sprintf("dump-700%d.rdb", i): rdbAt(-hour, shard(fewer, i%3, 3))}
	})), read: "*-700[012]"},
	"a replica in it is dead": {files: joined(three.dataFoldersAt(0, users, "x-700%d", "nodes-700%d.conf").without("x-7000"), logAt(-day, shard(fewer, 0, 3)).in("x-7003"),
		logAt(0, shard(users, 0, 3)).in("y-7000"), shelf{"dump-7000.rdb": rdbAt(-9, shard(users, 0, 3))}), read: "*-700[012]"},
	"the volumes of each pod":           {files: three.dataFoldersAt(0, users, "redis-%d/data/appendonlydir", "redis-%d/node-conf/nodes.conf"), read: "redis-[012]/*/*"},
	"the pods of each volume":           {files: three.dataFoldersAt(0, users, "data/redis-%d/appendonlydir", "node-conf/redis-%d/nodes.conf").copiedAt(9), read: "data/redis-[012]/*"},
	"a dead primary":                    {files: afterFailover, read: "[024]/*"},
	"a dead primary, named":             {files: afterFailover, named: "*/dump.rdb", read: "[024]/*"},
	"its successor is missing":          {files: afterFailover.without("4/dump"), read: "[012]/*", warnings: missing},
	"a dead primary without nodes.conf": {files: joined(nodesAt(2, "%d.rdb", users, 3), shelf{"3.rdb": rdbAt(0, shard(fewer, 1, 3))}), read: "[012].rdb", warnings: ambiguous},
	"a quiet shard": {files: each(3, func(i int) shelf {
		return shelf{"dump.rdb": rdbAt(-5*hour*(i/2), shard(users, i, 3)), "nodes.conf": three.nodesConf(i)}.in(fmt.Sprint(i))
	}), read: "*/*"},
	"a node imports its first slot": {files: joined(each(3, func(i int) shelf {
		return shelf{"dump.rdb": rdbAt(0, shard(slices.Concat(users, keysLike("{a}%d", 5)), i, 3)), "nodes.conf": three.nodesConf(i)}.in(fmt.Sprint(i))
	}), shelf{
		"3/dump.rdb": rdbAt(-120, keysLike("{a}x%d", 5)), "3/nodes.conf": {text: three.id(9) + " 127.0.0.1:7009@0 myself,master - 0 0 0 connected\n" + three.nodesConf(9).text},
	}), read: "[012]/*", warnings: ambiguous},
	"a quiet shard in one folder": {files: each(3, func(i int) shelf {
		return shelf{fmt.Sprint("dump-", i, ".rdb"): rdbAt(-5*hour*(i/2), shard(users, i, 3)), fmt.Sprint("nodes-", i, ".conf"): three.nodesConf(i)}
	}), read: "*"},
	"only the replicas have logs": {files: each(3, func(i int) shelf {
		primary := shelf{"dump.rdb": rdbAt(-hour, shard(fewer, i, 3)), "nodes.conf": three.nodesConf(i)}
		replica := joined(logAt(0, shard(users, i, 3)).in("aof"), shelf{"nodes.conf": three.nodesConf(3 + i)})
		return joined(primary.in(fmt.Sprint(i)), replica.in(fmt.Sprint(3+i))).copiedAt(9)
	}), read: "[345]/*"},
	"a slow copy": {files: each(6, func(i int) shelf {
		return three.dataFoldersAt(0, users, "%d/aof", "%d/nodes.conf").only(fmt.Sprint(i, "/")).copiedAt(100 * i)
	}), read: "[012]/*"},
	"a nodes.conf without data": {
		files: joined(afterFailover.without("0/dump"), shelf{"0.rdb": rdbAt(99, carts)}), read: "0.rdb", warnings: ambiguous + " topology_ignored",
	},
	"midnight": {files: shelf{"a-2023-11-13.rdb": rdbAt(0, shard(users, 0, 2)), "b-2023-11-14.rdb": rdbAt(300, shard(users, 1, 2))}, read: "*"},

	// Several backups of a cluster.
	"two nights":                  {files: joined(nodesAt(-day, "2023-11-13/%d.rdb", fewer, 3), nodesAt(0, "2023-11-14/%d.rdb", users, 3)), read: "2023-11-14/*"},
	"across a failover":           {files: joined(three.backupAt(-9, fewer).in("2023-11-13"), failedOver.backupAt(0, users).in("2023-11-14")), read: "2023-11-14/*"},
	"across failovers, undated":   {files: joined(three.backupAt(-9, fewer).in("b"), testCluster{3, 0, []int{0, 1, 2}}.backupAt(0, users).in("a")), read: "a/*"},
	"across a scale-in":           {files: joined(testCluster{shards: 4}.backupAt(-day, fewer).in("mon"), three.backupAt(0, users).in("tue")), read: "tue/*"},
	"resharded, without ids":      {files: joined(nodesAt(-day, "mon/%d.rdb", users, 2), nodesAt(0, "tue/%d.rdb", users, 3)), read: "tue/*", warnings: ambiguous},
	"numbered keys turn over":     {files: joined(nodesAt(-day, "a/%d.rdb", users[:100], 2), nodesAt(0, "b/%d.rdb", users[100:199], 2)), read: "b/*", warnings: ambiguous},
	"the last night lacks a node": {files: joined(nodesAt(-day, "mon/%d.rdb", users, 2), nodesAt(0, "tue/%d.rdb", users, 2)).without("tue/1"), read: "mon/*", warnings: ambiguous},
	"it lacks the new node": {files: joined(
		nodesAt(-2*day, "20231112/%d.rdb", users, 2), nodesAt(-day, "20231113/%d.rdb", users, 3), nodesAt(0, "20231114/%d.rdb", users, 3),
	).without("20231114/1"), read: "20231113/*", warnings: ambiguous},
	"the last hour lacks a shard and its replica": {files: each(6, func(i int) shelf {
		return shelf{fmt.Sprintf("a/%d-%d.rdb", i%3, i): replicated(-hour+i, i%3), fmt.Sprintf("b/%d-%d.rdb", i%3, i): replicated(i, i%3)}
	}).without("b/2"), read: "a/*[345].rdb", warnings: ambiguous},
	"folders whose names grow": {files: joined(nodesAt(0, "manual/%d.rdb", fewer, 3), nodesAt(9, "manual-2/%d.rdb", users, 3)), read: "manual-2/*", warnings: ambiguous},
	"no night is whole":        {files: shelf{"mon/0.rdb": rdbAt(-day, shard(users, 0, 2)), "tue/1.rdb": rdbAt(0, shard(users, 1, 2))}, read: "*/*", warnings: mixedDates},
	"data folders of two days": {files: each(3, func(i int) shelf {
		return shelf{"dump.rdb": rdbAt(-5*hour*(i/2), shard(users, i, 3)), "nodes.conf": three.nodesConf(i)}.in(fmt.Sprint([]string{"tue/", "mon/"}[i/2], i))
	}), read: "*/*/*", warnings: mixedDates},
	"cp -r of data folders": {files: joined(
		three.dataFoldersAt(-day, fewer, "sun/%d/appendonlydir", "sun/%d/nodes.conf"), three.dataFoldersAt(0, users, "mon/%d/appendonlydir", "mon/%d/nodes.conf").copiedAt(9),
	), read: "mon/[012]/*"},
	"cp -r of data folders with dumps": {files: each(6, func(i int) shelf {
		at, keys := []int{-day, 0}[i/3], shard([][]string{fewer, users}[i/3], i%3, 3)
		folder := joined(logAt(at, keys).in("aof"), shelf{"dump.rdb": rdbAt(at, keys), "nodes.conf": three.nodesConf(i % 3)})
		return folder.in(fmt.Sprint([]string{"mon/", "tue/"}[i/3], i%3)).copiedAt(9)
	}), read: "tue/*/aof"},
	"each lacks a shard": {files: shelf{
		"a/1.rdb": replicated(0, 1), "a/2.rdb": replicated(0, 2), "b/0.rdb": replicated(4, 0), "b/2.rdb": replicated(4, 2),
	}, read: "b/*", warnings: ambiguous + " " + missing},
	"dated folders complete each other": {files: shelf{
		"2023-11-14T21/1.rdb": replicated(-hour, 1), "2023-11-14T22/0.rdb": replicated(0, 0), "2023-11-14T22/2.rdb": replicated(0, 2),
	}, read: "*T22/*", warnings: ambiguous + " " + missing},
	"other folders complete each other": {files: shelf{"a/1.rdb": replicated(-hour, 1), "b/0.rdb": replicated(0, 0), "b/2.rdb": replicated(0, 2)}, read: "*/*", warnings: mixedDates},

	// Two clusters.
	"with the same keys":  {files: joined(nodesAt(5, "prod-%d.rdb", users, 3), nodesAt(0, "prod-old-%d.rdb", fewer, 3)), read: "prod-?.rdb", warnings: ambiguous},
	"with other keys":     {files: joined(nodesAt(5, "a/%d.rdb", users, 2), nodesAt(0, "b/%d.rdb", carts, 2)), read: "a/*", warnings: ambiguous},
	"with numbered names": {files: joined(nodesAt(5, "c1-%d.rdb", users, 3), nodesAt(0, "c2-%d.rdb", fewer, 3)), read: "c1*", warnings: ambiguous},
	"by their ports":      {files: joined(nodesAt(-4*hour, "dump-700%d.rdb", users, 3), nodesAt(0, "dump-800%d.rdb", fewer, 3)), read: "dump-8*", warnings: ambiguous},
	"with their ids":      {files: joined(three.backupAt(-day, users).in("20231113"), testCluster{shards: 3, name: 1}.backupAt(0, users).in("20231114")), read: "20231114/*", warnings: ambiguous},
	"in numbered data folders": {files: each(6, func(i int) shelf {
		c := testCluster{shards: 3, name: i / 3}
		return shelf{"dump.rdb": rdbAt(9-i, shard(users[i/3:], i%3, 3)), "nodes.conf": c.nodesConf(i % 3)}.in(fmt.Sprint(i))
	}), read: "[012]/*", warnings: ambiguous},
	"named": {files: joined(nodesAt(5, "a/%d.rdb", users, 2), nodesAt(0, "b/%d.rdb", carts, 2)), named: "*/*", read: "*/*", warnings: ambiguous},
	"one job takes longer": {files: joined(
		nodesAt(0, "prod-%d.rdb", users, 3), shelf{"prod-2.rdb": rdbAt(1200, shard(users, 2, 3))}, nodesAt(9, "staging-%d.rdb", fewer, 3),
	), read: "prod*", warnings: ambiguous},
}

var suggestion = regexp.MustCompile("`([^`]*)`")

func TestLayouts(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(layouts)) {
		t.Run(name, func(t *testing.T) {
			l := layouts[name]
			root := l.files.write(t)
			v := takeIn(t, root, Options{}, strings.Fields(l.named)...)
			read, warnings := savesRead(v, root), v.Notices.Serious()
			if want := l.saves(); !slices.Equal(read, want) || strings.Join(warnings.Codes(), " ") != l.warnings {
				t.Fatalf("read %s with %q, want %s with %q", read, warnings.Texts(), want, l.warnings)
			}
			for _, doubt := range v.Doubts().Texts() {
				commands := suggestion.FindAllStringSubmatch(doubt, -1)
				if commands == nil {
					t.Errorf("no command in %q", doubt)
				}
				for _, command := range commands {
					other := take(t, strings.Fields(command[1]), Options{})
					if other.Notices.Has(Ambiguous) || slices.Equal(savesRead(other, root), read) {
						t.Errorf("%s reads %s with %q", command[0], savesRead(other, root), other.Doubts().Texts())
					}
				}
			}
		})
	}
}

func TestTheCommandLeavesOutAFolderWithoutKeys(t *testing.T) {
	root := shelf{"a/README": {text: "no keys"}, "b/README": {text: "no keys"}, "keys.txt": {text: "k\n"}}.write(t)
	if got := takeIn(t, root, Options{}, "a", "keys.txt").Doubts().Texts(); len(got) != 1 || !strings.Contains(got[0], "`"+root+"/keys.txt`") {
		t.Errorf("got %q, want a command with only the list", got)
	}
	if got := takeIn(t, root, Options{}, "?").Doubts().Texts(); len(got) != 2 || suggestion.MatchString(got[0]) {
		t.Errorf("got %q, want no command", got)
	}
}

// saves returns the names of those that are to be read.
func (l layout) saves() (names []string) {
	for path := range l.files {
		name := withoutManifest(path)
		isSave := strings.HasSuffix(path, ".manifest") || strings.HasSuffix(path, "appendonly.aof") || (strings.HasSuffix(path, ".rdb") && !logPartName.MatchString(path))
		for pattern := range strings.FieldsSeq(l.read) {
			if matches, _ := filepath.Match(pattern, name); matches && isSave {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}
