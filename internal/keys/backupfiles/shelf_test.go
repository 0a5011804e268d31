package backupfiles

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// The times of a shelf count in seconds from now, which is 2023-11-14 22:13:20 UTC.
const (
	now  = 1_700_000_000
	hour = 3600
	day  = 24 * hour
)

// shelf is a folder with backups: its files by their paths.
type shelf map[string]shelved

type shelved struct {
	text string
	at   int // its modification time
}

func keysLike(pattern string, n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf(pattern, i))
	}
	return keys
}

// shard returns the keys of one of some equal nodes.
func shard(keys []string, node, nodes int) []string {
	return filtered(keys, func(key string) bool { return int(slot.Of([]byte(key)))*nodes/int(slot.DefaultCount) == node })
}

func rangeOf(node, nodes int) [2]int {
	return [2]int{(node*16384 + nodes - 1) / nodes, ((node+1)*16384+nodes-1)/nodes - 1}
}

// rdbAt returns an RDB file. Its fields may be a replication id and an offset.
func rdbAt(at int, keys []string, replication ...any) shelved {
	file := []byte("REDIS0010")
	entry := func(opcode byte, name, value string) {
		file = append(file, opcode)
		for _, text := range []string{name, value} {
			file = append(binary.BigEndian.AppendUint32(append(file, 0x80), uint32(len(text))), text...)
		}
	}
	entry(0xFA, "redis-ver", "7.0.15")
	entry(0xFA, "ctime", fmt.Sprint(now+at))
	for i, value := range replication {
		entry(0xFA, []string{"repl-id", "repl-offset"}[i], fmt.Sprint(value))
	}
	for _, key := range keys {
		entry(0, key, "v")
	}
	file = append(file, 0xFF)
	return shelved{string(binary.LittleEndian.AppendUint64(file, ^crc64.Update(^uint64(0), jones, file))), at}
}

var jones = crc64.MakeTable(0x95AC9329AC4BC9B5)

func commandsAt(at int, keys []string) shelved {
	var text strings.Builder
	text.WriteString("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n")
	for _, key := range keys {
		fmt.Fprintf(&text, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$1\r\nv\r\n", len(key), key)
	}
	return shelved{text.String(), at}
}

// appendOnlyAt returns an append-only folder, whose base has no keys. rewrite counts the bases of its server.
func appendOnlyAt(at int, keys []string, rewrite int, base shelved) shelf {
	stem, suffix := fmt.Sprint("appendonly.aof.", rewrite), ".base.rdb"
	if !strings.HasPrefix(base.text, "REDIS") {
		suffix = ".base.aof"
	}
	return shelf{
		"appendonly.aof.manifest": {fmt.Sprintf("file %s seq %d type b\nfile %s.incr.aof seq %d type i\n", stem+suffix, rewrite, stem, rewrite), base.at},
		stem + suffix:             base,
		stem + ".incr.aof":        commandsAt(at, keys),
	}
}

// logAt returns the append-only folder of a server that has run for a month without a rewrite.
func logAt(at int, keys []string) shelf { return appendOnlyAt(at, keys, 1, rdbAt(-30*day, nil)) }

// in returns the files below a folder.
func (s shelf) in(folder string) shelf {
	moved := shelf{}
	for path, f := range s {
		moved[folder+"/"+path] = f
	}
	return moved
}

// copiedAt returns the files as cp -r leaves them.
func (s shelf) copiedAt(at int) shelf {
	copied := shelf{}
	for path, f := range s {
		copied[path] = shelved{f.text, at}
	}
	return copied
}

func joined(all ...shelf) shelf {
	sum := shelf{}
	for _, s := range all {
		maps.Copy(sum, s)
	}
	return sum
}

// each joins the files of n servers.
func each(n int, files func(i int) shelf) (all shelf) {
	for i := range n {
		all = joined(all, files(i))
	}
	return all
}

// nodesAt returns the dumps of a cluster. The path has a verb for the number of a node.
func nodesAt(at int, path string, keys []string, nodes int) shelf {
	return each(nodes, func(i int) shelf { return shelf{fmt.Sprintf(path, i): rdbAt(at, shard(keys, i, nodes))} })
}

func (s shelf) without(prefix string) shelf {
	s = maps.Clone(s)
	maps.DeleteFunc(s, func(path string, _ shelved) bool { return strings.HasPrefix(path, prefix) })
	return s
}

func (s shelf) only(prefix string) shelf {
	s = maps.Clone(s)
	maps.DeleteFunc(s, func(path string, _ shelved) bool { return !strings.HasPrefix(path, prefix) })
	return s
}

func (s shelf) write(t testing.TB) (root string) {
	root = t.TempDir()
	for name, f := range s {
		path, modified := filepath.Join(root, name), time.Unix(int64(now+f.at), 0)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(f.text), 0o600), os.Chtimes(path, modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// testCluster has a primary and a replica for each shard. The servers i and i+shards are of shard i.
type testCluster struct {
	shards     int
	name       int   // tells two clusters apart
	failedOver []int // the shards whose second server is the primary
}

func (c testCluster) id(server int) string {
	return fmt.Sprintf("%020x%020x", 0xabc+c.name, 0xdef+server)
}

func (c testCluster) primaryOf(shard int) int {
	if slices.Contains(c.failedOver, shard) {
		return shard + c.shards
	}
	return shard
}

func (c testCluster) nodesConf(myself int) shelved {
	var text strings.Builder
	for server := range 2 * c.shards {
		primary, role, slots := c.primaryOf(server%c.shards), "master -", ""
		if own := rangeOf(server%c.shards, c.shards); server == primary {
			slots = fmt.Sprint(own[0], "-", own[1])
		} else {
			role = "slave " + c.id(primary)
		}
		if server == myself {
			role = "myself," + role
		}
		fmt.Fprintf(&text, "%s 127.0.0.1:%d@0 %s 0 0 %d connected %s\n", c.id(server), 7000+server, role, 1+primary, slots)
	}
	return shelved{text: text.String() + "vars currentEpoch 9 lastVoteEpoch 0\n"}
}

// backupAt returns what redis-cli --cluster backup writes. A failover changes the replication id.
func (c testCluster) backupAt(at int, keys []string) shelf {
	files := shelf{}
	var nodes []map[string]any
	for server := range 2 * c.shards {
		node := map[string]any{"name": c.id(server), "host": "127.0.0.1", "port": 7000 + server, "slots_count": 0, "replicate": c.id(c.primaryOf(server % c.shards))}
		if own := server % c.shards; server == c.primaryOf(own) {
			node["replicate"], node["slots"] = nil, [][2]int{rangeOf(own, c.shards)}
			name := fmt.Sprintf("redis-node-127.0.0.1-%d-%s.rdb", 7000+server, c.id(server))
			files[name] = rdbAt(at, shard(keys, own, c.shards), c.id(server), 30*day+at)
		}
		nodes = append(nodes, node)
	}
	text, _ := json.Marshal(nodes) // of plain values
	files["nodes.json"] = shelved{string(text), at}
	return files
}

// takeIn returns the inventory of some arguments, which are patterns below a folder. Without any, it is that of the folder.
func takeIn(t testing.TB, root string, o Options, patterns ...string) *Inventory {
	t.Helper()
	var args []string
	for _, pattern := range patterns {
		matches, _ := filepath.Glob(filepath.Join(root, pattern))
		args = append(args, matches...)
	}
	if args == nil {
		args = []string{root}
	}
	return take(t, args, o)
}

func take(t testing.TB, args []string, o Options) *Inventory {
	t.Helper()
	o.Command = func(_, inputs []string) string { return strings.Join(inputs, " ") }
	v, err := Take(t.Context(), args, o)
	if err != nil {
		t.Fatal(err)
	}
	v.Close()
	return v
}

// savesRead returns their names below a folder, in order.
func savesRead(v *Inventory, root string) []string {
	return slices.SortedFunc(slices.Values(lists.Map(v.Saves, func(s *Save) string { return strings.TrimPrefix(s.name, root+"/") })), cmp.Compare)
}
