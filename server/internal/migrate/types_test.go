package migrate_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// kinds holds two commands for each type: fill(n) creates a key with n
// elements, and the command in the read field reads it. KEY is a placeholder
// for the key's name.
var kinds = []struct {
	name string
	fill func(n int) []string
	read []string
}{
	{"string", func(n int) []string { return []string{"SET", "KEY", strings.Repeat("abcdefgh", n)} }, []string{"GET", "KEY"}},
	{"integer", func(n int) []string { return []string{"SET", "KEY", strconv.Itoa(-n)} }, []string{"GET", "KEY"}},
	{"binary", func(int) []string { return []string{"SET", "KEY", "\x00\xff\r\n"} }, []string{"GET", "KEY"}},
	{"list", elements("RPUSH", "element %d", "%d"), []string{"LRANGE", "KEY", "0", "-1"}},
	{"longlist", func(n int) []string {
		return elements("RPUSH", strings.Repeat("0123456789abcdef", 700)+"%d")(min(n, 100))
	}, []string{"LRANGE", "KEY", "0", "-1"}},
	{"set", elements("SADD", "member %d", "%d"), []string{"SMEMBERS", "KEY"}},
	{"intset", elements("SADD", "%d"), []string{"SMEMBERS", "KEY"}},
	{"zset", elements("ZADD", "%d.5", "member %d"), []string{"ZRANGE", "KEY", "0", "-1", "WITHSCORES"}},
	{"hash", elements("HSET", "field %d", "%d"), []string{"HGETALL", "KEY"}},
	{"stream", func(n int) []string { return slices.Insert(elements("XADD", "field %d", "%d")(n), 2, "1-1") }, []string{"XRANGE", "KEY", "-", "+"}},
	{"longhash", elements("HSET", "%d", strings.Repeat("v", 100)+"%d"), []string{"HGETALL", "KEY"}},
}

// elements returns a fill function for the kinds table. The function's command
// adds n numbered elements.
func elements(command string, formats ...string) func(n int) []string {
	return func(n int) []string {
		words := []string{command, "KEY"}
		for i := range n {
			for _, format := range formats {
				words = append(words, fmt.Sprintf(format, i))
			}
		}
		return words
	}
}

// withKey returns the words of a command, with the given key in place of the
// word KEY.
func withKey(key string, words []string) []string {
	words = slices.Clone(words)
	words[slices.Index(words, "KEY")] = key
	return words
}

// TestAllTypesThereAndBack migrates keys of all types from a real redis-server
// to a slotbench node, and back. They must not change.
func TestAllTypesThereAndBack(t *testing.T) {
	theirs := peer.Redis7.Start(t)
	source, ours := peer.Dial(t, theirs), startNode(t, false)
	source.Text("HELLO", "3")
	request := []string{"", "0", "30000", "KEYS"}
	type held struct{ elements, kind, encoding string }
	look := func(key string, read []string) held {
		v := source.Value(withKey(key, read)...)
		texts := make([]string, 0, len(v.Elems)+1)
		for _, e := range v.Elems {
			texts = append(texts, e.Text, fmt.Sprint(e.Elems))
		}
		if read[0] == "SMEMBERS" || read[0] == "HGETALL" {
			slices.Sort(texts)
		}
		return held{v.Text + strings.Join(texts, " "), source.Text("TYPE", key), source.Text("OBJECT", "ENCODING", key)}
	}
	before := make(map[string]held)
	for _, size := range sizes {
		for _, k := range kinds {
			key := fmt.Sprint(k.name, size)
			source.Text(withKey(key, k.fill(size))...)
			before[key] = look(key, k.read)
			request = append(request, key)
		}
	}
	source.Text("SET", "ends", "v", "EX", "100")
	request = append(request, "ends")
	source.Text(append([]string{"MIGRATE", ours.host, ours.port}, request...)...)
	if n := source.Text("DBSIZE"); n != "0" {
		t.Errorf("the real server still has %s keys", n)
	}
	for key, was := range before {
		if encoding := ours.conn.Text("OBJECT", "ENCODING", key); encoding != was.encoding {
			t.Errorf("%s: encoding is %s on our node, but was %s on the real server", key, encoding, was.encoding)
		}
		if kind := ours.conn.Text("TYPE", key); kind != was.kind {
			t.Errorf("%s: type is %s on our node, but was %s on the real server", key, kind, was.kind)
		}
	}
	host, port, _ := strings.Cut(theirs, ":")
	ours.conn.Text(append([]string{"MIGRATE", host, port}, request...)...)
	if n := ours.conn.Text("DBSIZE"); n != "0" {
		t.Errorf("our node still has %s keys", n)
	}
	if info := ours.conn.Text("INFO", "stats"); !strings.Contains(info, "\nmigrate_cached_sockets:1\r\n") {
		t.Errorf("INFO lacks migrate_cached_sockets:1 after MIGRATE: %s", info)
	}
	for _, size := range sizes {
		for _, k := range kinds {
			key := fmt.Sprint(k.name, size)
			if after := look(key, k.read); after != before[key] {
				t.Errorf("%s has become %.200q, was %.200q", key, after, before[key])
			}
			if ttl := source.Text("PTTL", key); ttl != "-1" {
				t.Errorf("%s has PTTL %s, want -1", key, ttl)
			}
		}
	}
	if ttl, _ := strconv.Atoi(source.Text("PTTL", "ends")); ttl < 1 || ttl > 100_000 {
		t.Errorf("the expiring key has PTTL %d, want 1 to 100000", ttl)
	}
}

// sizes holds the numbers of elements for small keys, which Redis encodes
// compactly, and for large ones.
var sizes = []int{5, 3000}

// TestGroupsThereAndBack migrates a stream with a consumer group from a real
// redis-server to a slotbench node, and back. It must not change.
func TestGroupsThereAndBack(t *testing.T) {
	theirs := peer.Redis7.Start(t)
	source, ours := peer.Dial(t, theirs), startNode(t, false)
	for i := range 300 {
		source.Text("XADD", "stream", fmt.Sprint(i/7+1, "-", i), "number", strconv.Itoa(i))
	}
	source.Text("XGROUP", "CREATE", "stream", "group", "0")
	source.Text("XREADGROUP", "GROUP", "group", "consumer", "COUNT", "200", "STREAMS", "stream", ">")
	source.Text("XDEL", "stream", "1-3", "1-4")
	all := []string{"XINFO", "STREAM", "stream", "FULL", "COUNT", "0"}
	before := string(source.Do(all...))
	source.Text("MIGRATE", ours.host, ours.port, "stream", "0", "30000")
	if here := string(ours.conn.Do(all...)); here != before {
		t.Errorf("the stream on our node is %q, want %q", here, before)
	}
	host, port, _ := strings.Cut(theirs, ":")
	ours.conn.Text("MIGRATE", host, port, "stream", "0", "30000")
	if after := string(source.Do(all...)); after != before {
		t.Errorf("the stream after the round trip is %q, want %q", after, before)
	}
}
