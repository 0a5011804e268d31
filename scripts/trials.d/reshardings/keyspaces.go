package reshardings

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"

	"slotbench/internal/redis/slot"
)

const (
	megabyte = 1_000_000
	gigabyte = 1000 * megabyte
)

// keyspaces holds the functions that write each keyspace, with the given number of
// bytes of used_memory.
var keyspaces = map[string]func(ctx context.Context, f *filler, bytes int64) error{
	"strings":     func(ctx context.Context, f *filler, bytes int64) error { return f.grow(ctx, bytes, f.smallString) },
	"collections": func(ctx context.Context, f *filler, bytes int64) error { return f.grow(ctx, bytes, f.collection) },
	"mixed":       writeMixed,
}

// smallString returns the command that writes a small string.
func (f *filler) smallString(i int) []string {
	value := f.text(20 + f.random.IntN(281))
	if i%5 == 0 {
		return []string{"SET", "session:" + strconv.FormatUint(f.random.Uint64()|1<<63, 16), value, "EX", "864000"}
	}
	return []string{"SET", "user:" + strconv.Itoa(i) + ":profile", value}
}

// taggedString returns the command that writes a string with one of a few hash tags.
func (f *filler) taggedString(i int) []string {
	const tags = 40
	return []string{"SET", fmt.Sprintf("{tenant%d}:page:%d", f.random.IntN(tags), i), f.text(200 + f.random.IntN(1801))}
}

// collectionType describes how to write and to count the elements of a type.
type collectionType struct {
	prefix  string // of the names of its keys
	add     string
	length  string
	element func(f *filler, args []string, i int) []string // appends the arguments for element i
}

var (
	hash = collectionType{"cart", "HSET", "HLEN", func(f *filler, args []string, i int) []string {
		return append(args, "item:"+strconv.Itoa(i), f.text(20+f.random.IntN(41)))
	}}
	set = collectionType{"tags", "SADD", "SCARD", func(f *filler, args []string, i int) []string {
		return append(args, f.text(12)+strconv.Itoa(i))
	}}
	sortedSet = collectionType{"scores", "ZADD", "ZCARD", func(f *filler, args []string, i int) []string {
		return append(args, strconv.Itoa(f.random.IntN(1e9)), "player:"+strconv.Itoa(i))
	}}
	list = collectionType{"events", "RPUSH", "LLEN", func(f *filler, args []string, _ int) []string {
		return append(args, f.text(40+f.random.IntN(121)))
	}}
	collectionTypes = []collectionType{hash, set, sortedSet, list}
)

// adding returns the command that adds n elements to a key, beginning with the element
// first.
func (f *filler) adding(t collectionType, key string, first, n int) []string {
	args := append(make([]string, 0, 2+2*n), t.add, key)
	for i := range n {
		args = t.element(f, args, first+i)
	}
	return args
}

// collection returns the command that writes a collection. The lengths have a Pareto
// distribution, so that both the compact and the large encodings hold much of the data.
func (f *filler) collection(i int) []string {
	const shortest, longest = 4, 5000
	t := collectionTypes[i%len(collectionTypes)]
	length := math.Min(longest, shortest/(1-f.random.Float64()))
	return f.adding(t, t.prefix+":"+strconv.Itoa(i), 0, int(length))
}

// bigKey is a key that was planted to block its nodes.
type bigKey struct {
	name   string
	length string // the command that returns its length
}

// bigKeyPlans describes the big keys of a gigabyte. The first node's add up to more
// than a quarter of it, so every even cluster of four nodes lacks one of them there.
// redis-cli moves the lowest quarter of each node's slots, and with it two big keys.
var bigKeyPlans = []struct {
	name      string
	kind      *collectionType // nil: a string
	megabytes int64
	slots     slot.Range
}{
	{"catalog", &hash, 200, slot.Range{First: 2000, Last: 5000}},
	{"model", nil, 100, slot.Range{First: 0, Last: 600}},
	{"ranking", &sortedSet, 80, slot.Range{First: 700, Last: 1300}},
	{"backlog", &list, 50, slot.Range{First: 13000, Last: 16000}},
}

// writeMixed writes the big keys, and fills the rest with small ones of all kinds.
func writeMixed(ctx context.Context, f *filler, bytes int64) error {
	left := bytes
	for range (bytes + gigabyte - 1) / gigabyte {
		for _, plan := range bigKeyPlans {
			size := plan.megabytes * min(bytes, gigabyte) / (gigabyte / megabyte)
			if err := f.plant(ctx, nameIn(f.random, plan.name, plan.slots), plan.kind, size); err != nil {
				return err
			}
			left -= size
		}
	}
	if err := f.grow(ctx, left/10, f.taggedString); err != nil {
		return err
	}
	if err := f.grow(ctx, left*4/10, f.smallString); err != nil {
		return err
	}
	return f.grow(ctx, left/2, f.collection)
}

// nameIn returns a random name of a key in one of the given slots.
func nameIn(random *rand.Rand, prefix string, slots slot.Range) string {
	for {
		name := prefix + ":" + strconv.Itoa(random.IntN(1e5))
		if s := slot.Of([]byte(name)); s >= slots.First && s <= slots.Last {
			return name
		}
	}
}

// plant writes a big key. A nil type stands for a string.
func (f *filler) plant(ctx context.Context, name string, t *collectionType, bytes int64) error {
	const elementsAtOnce = 500
	if t == nil {
		f.bigKeys = append(f.bigKeys, bigKey{name, "STRLEN"})
		return f.writeBigString(name, int(bytes))
	}
	f.bigKeys = append(f.bigKeys, bigKey{name, t.length})
	return f.grow(ctx, bytes, func(i int) []string { return f.adding(*t, name, i*elementsAtOnce, elementsAtOnce) })
}

// writeBigString writes a string in pieces, since one large command would leave a query
// buffer of its size in used_memory. The last piece comes first, so that the server
// allocates no spare room.
func (f *filler) writeBigString(name string, bytes int) error {
	for end := bytes; end > 0; end -= batchBytes {
		start := max(0, end-batchBytes)
		piece := []string{"SETRANGE", name, strconv.Itoa(start), f.text(end - start)}
		if _, err := f.nodes.send(f.owners[slot.Of([]byte(name))], piece); err != nil {
			return err
		}
	}
	return nil
}

// largeValues holds the value of each key of an uneven keyspace.
type largeValues map[string]string

// write writes the given number of bytes to a few slots of the first node, and spreads
// another quarter of that amount over all nodes.
func (values largeValues) write(_ context.Context, f *filler, bytes int64) error {
	const heavySlots, smallest, largest = 40, 1000, 200_000
	var tags []string
	for i := 0; len(tags) < heavySlots; i++ {
		if tag := fmt.Sprintf("{%d}", i); f.owners[slot.Of([]byte(tag))] == f.addrs[0] {
			tags = append(tags, tag)
		}
	}
	for i := 0; bytes > 0; i++ {
		size := smallest + f.random.IntN(largest-smallest)
		values[fmt.Sprintf("%s:%d", tags[i%len(tags)], i)] = f.text(size)
		if i%2 == 0 {
			values[fmt.Sprintf("any:%d", i)] = f.text(size / 2)
		}
		bytes -= int64(size)
	}
	for key, value := range values {
		if _, err := f.nodes.send(f.owners[slot.Of([]byte(key))], []string{"SET", key, value}); err != nil {
			return err
		}
	}
	return nil
}
