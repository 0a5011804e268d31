package command

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/peer"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// limitedNode is a quietNode with configurable limits.
type limitedNode struct {
	quietNode
	limits *Limits
}

func (n limitedNode) Limits() *Limits { return n.limits }

func newSortedSetContext(t *testing.T, entries int) *testContext {
	b := newTestContext(t, nil)
	b.Node = limitedNode{limits: &Limits{SortedSetEntries: entries, SortedSetValueBytes: 64, SetEntries: 128, SetValueBytes: 64}}
	return b
}

// sampleScores returns n random numbers of very different kinds and sizes.
func sampleScores(rnd *rand.Rand, n int) []float64 {
	list := []float64{0, 1, -1, 0.1, 1.0 / 3, 1e-5, 1e-4, 0.00012, 1e15, 1e16, 1e17, 1e18, 1e20, 1e21, 1e22, 5e-324, 1e100,
		math.MaxFloat64, -math.MaxFloat64, math.Inf(1), math.Inf(-1), 1 << 52, 1<<52 + 1, 1 << 53, 1<<53 + 2, -1 << 53, 1 << 62, -1 << 63,
		99999999999999999, 123456789012345680, 0.30000000000000004, 1e-300, 2.5, 1e5 + 0.1, 1234567.125}
	for len(list) < n {
		switch rnd.IntN(4) {
		case 0:
			if f := math.Float64frombits(rnd.Uint64()); !math.IsNaN(f) {
				list = append(list, f)
			}
		case 1:
			list = append(list, math.Round(rnd.Float64()*1e6)/100)
		case 2:
			list = append(list, float64(rnd.Int64N(1<<62)-1<<61))
		default:
			list = append(list, rnd.NormFloat64()*math.Pow(10, float64(rnd.IntN(40)-20)))
		}
	}
	return list
}

// TestScoresAndPackedBytesAsRedis adds the same members to a slotbench node and
// to a real Redis. The scores in replies and the bytes of the listpack must be
// equal.
func TestScoresAndPackedBytesAsRedis(t *testing.T) {
	redis := peer.Dial(t, peer.Redis7.Start(t))
	redis.Text("CONFIG", "SET", "zset-max-listpack-entries", "100000")
	redis.Text("CONFIG", "SET", "rdbcompression", "no")
	b := newSortedSetContext(t, 100_000)
	const seed = 11
	rnd := rand.New(rand.NewPCG(seed, seed))
	args := []string{"ZADD", "k"}
	for i, f := range sampleScores(rnd, 1000) {
		args = append(args, strconv.FormatFloat(f, 'g', -1, 64), "m"+strconv.Itoa(rnd.IntN(5)*i))
	}
	redis.Do(args...)
	b.run(strings.Join(args, " "))
	for _, encoding := range []string{"listpack", "skiplist"} {
		want := redis.Do("ZRANGE", "k", "0", "-1", "WITHSCORES")
		b.run("ZRANGE k 0 -1 WITHSCORES")
		if !bytes.Equal(b.Out, want) {
			t.Errorf("seed %d, %s: the reply differs from Redis's\n%s", seed, encoding, firstDifference(b.Out, want))
		}
		if got := redis.Text("OBJECT", "ENCODING", "k"); got != encoding {
			t.Errorf("Redis stores a %s, want a %s", got, encoding)
		}
		if encoding == "listpack" {
			comparePacked(t, b, []byte(redis.Text("DUMP", "k")))
		}
		long := string(bytes.Repeat([]byte("x"), 100))
		redis.Do("ZADD", "k", "1", long)
		b.run("ZADD k 1 " + long)
	}
}

// comparePacked compares the listpack under the key k with that in a DUMP
// payload of Redis. The payload consists of the type, a 32-bit length, the
// listpack, and 10 further bytes.
func comparePacked(t *testing.T, b *testContext, dump []byte) {
	t.Helper()
	if dump[0] != 17 || dump[1] != 0x80 {
		t.Fatalf("not the payload of a packed sorted set: % x", dump[:8])
	}
	s := b.Store.Count().Of([]byte("k"))
	e, _ := b.Store.Lock(s, b.NowMillis).Peek([]byte("k"))
	defer b.Store.Unlock(s)
	if want := dump[6 : len(dump)-10]; !bytes.Equal(e.Value, want) || uint32(len(want)) != binary.BigEndian.Uint32(dump[2:]) {
		t.Errorf("the packed set differs from Redis's listpack\n%s", firstDifference(e.Value[4:], want[4:]))
	}
}

func firstDifference(got, want []byte) string {
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	from := max(0, at-40)
	return fmt.Sprintf("got  %q\nwant %q", got[from:min(at+40, len(got))], want[from:min(at+40, len(want))])
}

func TestPackedSortedSetsAllocateNothing(t *testing.T) {
	b := newSortedSetContext(t, 128)
	for i := range 20 {
		b.run(fmt.Sprintf("ZADD key %d.5 member%d", i, i))
	}
	for _, lines := range [][]string{
		{"ZADD key 7 member3", "ZADD key 3 member3"},
		{"ZADD key 2.25 new 2.5 newer", "ZREM key new newer"},
		{"ZADD key CH GT 2 member1", "ZINCRBY key -0.1 member1"},
		{"ZRANGE key 0 9", "ZRANGE key 0 9 WITHSCORES", "ZREVRANGE key 0 9", "ZRANGEBYSCORE key 3 (8.5 LIMIT 1 3"},
		{"ZSCORE key member7", "ZMSCORE key member1 none", "ZRANK key member5", "ZREVRANK key none", "ZCARD key", "ZCOUNT key 2 7"},
		{"ZADD key 1000 a 1001 b", "ZREMRANGEBYSCORE key 1000 +inf", "ZREMRANGEBYSCORE key -inf 0", "ZADD key 1000 a", "ZREMRANGEBYRANK key -1 -1"},
		{"ZADD key -1 first", "ZPOPMIN key", "ZADD key 1e9 last", "ZPOPMAX key 1"},
		{"ZRANDMEMBER key", "ZRANDMEMBER key 3"},
		{"ZRANGEBYLEX key [a [z", "ZLEXCOUNT key - +"},
	} {
		b.expectNoAllocations(lines...)
	}
}

// TestMergingSets combines sorted sets with plain sets of all encodings.
// Members of a plain set must have the score 1.
func TestMergingSets(t *testing.T) {
	b := newSortedSetContext(t, 128)
	put := func(key string, e store.Entry) {
		s := b.Store.Count().Of([]byte(key))
		e.Type = store.Set
		b.Store.Lock(s, b.NowMillis).Set([]byte(key), e)
		b.Store.Unlock(s)
	}
	ints := value.IntsetNew(nil)
	for _, n := range []int64{-70000, 3, 5} {
		ints, _ = value.IntsetAdd(ints, n)
	}
	large := value.NewSet()
	large.Add([]byte("3"))
	large.Add([]byte("x"))
	put("ints", store.Entry{Form: store.Intset, Value: ints})
	put("packed", store.Entry{Value: listpack.Append(listpack.Append(listpack.AppendNew(nil), []byte("x")), []byte("5"))})
	put("large", store.Entry{Object: large})
	b.expect("ZADD z 2 3 4 x 8 5", ":3\r\n")
	b.expect("ZINTER 2 ints z WITHSCORES", "*4\r\n$1\r\n3\r\n$1\r\n3\r\n$1\r\n5\r\n$1\r\n9\r\n")
	b.expect("ZINTER 2 z packed", "*2\r\n$1\r\nx\r\n$1\r\n5\r\n")
	b.expect("ZINTER 2 large z", "*2\r\n$1\r\n3\r\n$1\r\nx\r\n")
	b.expect("ZUNION 3 ints packed large WITHSCORES",
		"*8\r\n$6\r\n-70000\r\n$1\r\n1\r\n$1\r\n3\r\n$1\r\n2\r\n$1\r\n5\r\n$1\r\n2\r\n$1\r\nx\r\n$1\r\n2\r\n")
	b.expect("ZDIFF 2 ints packed", "*2\r\n$6\r\n-70000\r\n$1\r\n3\r\n")
	b.expect("ZDIFF 3 large packed ints", "*0\r\n")
	b.expect("ZINTERCARD 3 large packed z", ":1\r\n")
}

// TestSortedSetsNotifyWatchersOfChanges checks which commands make a
// transaction fail after WATCH: those that change the key, and no others.
func TestSortedSetsNotifyWatchersOfChanges(t *testing.T) {
	for _, entries := range []int{128, 0} {
		b := newSortedSetContext(t, entries)
		b.run("ZADD k 1 a 2 b 3 c")
		w := new(touches)
		s := b.Store.Count().Of([]byte("k"))
		b.Store.Lock(s, b.NowMillis).Watch([]byte("k"), w)
		b.Store.Unlock(s)
		for _, line := range []string{
			"ZADD k 1 a", "ZADD k NX 5 a", "ZADD k XX 5 z", "ZADD k GT 0 a", "ZINCRBY k 0 a", "ZREM k z", "ZREMRANGEBYSCORE k 9 10",
			"ZREMRANGEBYRANK k 9 10", "ZREMRANGEBYLEX k [x [y", "ZPOPMIN k 0", "ZRANGE k 0 -1", "ZRANDMEMBER k", "ZADD k 1 x y z",
		} {
			b.run(line)
			if *w != 0 {
				t.Fatalf("packed up to %d entries: %s notified the watcher although it changed nothing", entries, line)
			}
		}
		for _, line := range []string{
			"ZADD k 2 a", "ZADD k 1 d", "ZINCRBY k 1 a", "ZREM k d", "ZREMRANGEBYRANK k 0 0", "ZADD k 1 d", "ZPOPMAX k",
			"ZMPOP 1 k MIN", "ZUNIONSTORE k 1 k", "ZREMRANGEBYSCORE k -inf inf", "ZRANGESTORE k k 0 -1", "ZADD k 1 a",
		} {
			*w = 0
			b.run(line)
			if changes := line != "ZRANGESTORE k k 0 -1"; (*w > 0) != changes {
				t.Fatalf("packed up to %d entries: %s: %d notifications", entries, line, *w)
			}
		}
	}
}

// TestBlockedForSortedSets blocks several clients on a sorted set. The client
// that has waited longest must get the first new member. While the key has
// another type, all clients must continue to wait.
func TestBlockedForSortedSets(t *testing.T) {
	w := newTestClients(t, nil)
	w.Node = limitedNode{limits: &Limits{SortedSetEntries: 4, SortedSetValueBytes: 64}}
	w.expectReply("a", "BZPOPMIN k 0", "")
	w.expectReply("b", "BZMPOP 0 2 other k MAX COUNT 2", "")
	w.expectReply("p", "SET k x", "+OK\r\n")
	w.expectReply("p", "DEL k", ":1\r\n")
	w.expectReceived("a", "")
	w.expectReply("p", "ZADD k 1 x 2 y 3 z 4 q", ":4\r\n")
	w.expectReceived("a", "*3\r\n$1\r\nk\r\n$1\r\nx\r\n$1\r\n1\r\n")
	w.expectReceived("b", "*2\r\n$1\r\nk\r\n*2\r\n*2\r\n$1\r\nq\r\n$1\r\n4\r\n*2\r\n$1\r\nz\r\n$1\r\n3\r\n")
	w.expectReply("p", "ZRANGE k 0 -1", "*1\r\n$1\r\ny\r\n")
	w.expectReply("a", "BZPOPMAX none 0", "")
	w.expectReply("p", "ZUNIONSTORE none 1 k WEIGHTS 0.5", ":1\r\n")
	w.expectReceived("a", "*3\r\n$4\r\nnone\r\n$1\r\ny\r\n$1\r\n1\r\n")
	w.expectReply("a", "BZPOPMIN none 0", "")
	w.expectReply("p", "ZADD none 1 1 2 2 3 3 4 4 5 5 6 6", ":6\r\n")
	w.expectReceived("a", "*3\r\n$4\r\nnone\r\n$1\r\n1\r\n$1\r\n1\r\n")
	w.expectNoneBlocked()
}

// TestMergingExpiredSets checks that a source that has expired counts as empty.
func TestMergingExpiredSets(t *testing.T) {
	b := newSortedSetContext(t, 128)
	b.expect("ZADD {k}1 1 a 2 b", ":2\r\n")
	b.expect("ZADD {k}2 1 a 2 c", ":2\r\n")
	b.expect("PEXPIRE {k}2 10", ":1\r\n")
	b.expect("ZADD {k}3 5 b", ":1\r\n")
	b.NowMillis += 10
	b.expect("ZUNION 3 {k}1 {k}2 {k}3 WITHSCORES", "*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$1\r\n7\r\n")
	b.expect("ZDIFFSTORE {k}d 2 {k}1 {k}2", ":2\r\n")
}

// TestZAddOfManyEqualsOneByOne has duplicates, long members and -0 on both sides
// of the limit for listpacks.
func TestZAddOfManyEqualsOneByOne(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	b := newSortedSetContext(t, 40)
	for round := range 100 {
		b.run("DEL many single")
		scores := append(sampleScores(rnd, 50), math.Copysign(0, -1))
		line := "ZADD many"
		for range 30 + rnd.IntN(60) {
			pair := fmt.Sprintf(" %v %d", scores[rnd.IntN(len(scores))], rnd.IntN(70))
			if rnd.IntN(300) == 0 {
				pair += strings.Repeat("x", 64)
			}
			line += pair
			b.run("ZADD single" + pair)
		}
		if got, want := b.run(line), b.run("ZCARD single"); got != want {
			t.Fatalf("round %d: ZADD replied %q, want %q", round, got, want)
		}
		for _, ask := range []string{"OBJECT ENCODING %s", "ZRANGE %s 0 -1 WITHSCORES"} {
			if got, want := b.run(fmt.Sprintf(ask, "many")), b.run(fmt.Sprintf(ask, "single")); got != want {
				t.Fatalf("round %d, %s: got %q, want %q", round, ask, got, want)
			}
		}
	}
}
