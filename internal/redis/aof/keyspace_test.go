package aof

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

func do(s *Keyspace, line string) {
	args := bytes.Fields([]byte(line))
	if spec := keyspec.Find(args); spec != nil {
		s.Do(spec, &Command{Args: args})
	}
}

// keysOf returns the keys with their database, type and number of elements as
// text. A question mark follows keys that may not exist.
func keysOf(s *Keyspace) string {
	var all []string
	s.Each(0, func(f *FoundKey) {
		text := fmt.Sprintf("%d:%s=%s/%d", f.DB, f.Name, f.Kind, f.Elements)
		if f.Unsure {
			text += "?"
		}
		all = append(all, text)
	})
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestKeysAfterCommands(t *testing.T) {
	for _, test := range []struct{ commands, want string }{
		{"RPUSH job x; LPOP job; SET k 1", "0:k=string/1"},
		{"SADD a m; SMOVE a b m", "0:b=set/1"},
		{"RPUSH a x; RPOPLPUSH a b; LMOVE b c LEFT LEFT", "0:c=list/1"},
		{"SET a 1; SWAPDB 0 3; SELECT 3; COPY a b DB 1; RENAME a c", "1:b=string/1 3:c=string/1"},
		{"SET a 1; MOVE a 2; SET a 1; FLUSHDB", "2:a=string/1"},
		{"HSET h f 1 g 2; HSET h f 3; HDEL h f x g", ""},
		{"ZADD z 1 a 2 b 2 c; ZREMRANGEBYSCORE z (1 2; ZPOPMIN z", ""},
		{"ZADD z 1 a 1 b 1 c; ZREMRANGEBYLEX z [b +", "0:z=zset/1"},
		{"ZADD z 1 a 2 b; ZADD to 1 c; ZRANGESTORE to z -inf +inf BYSCORE LIMIT -1 2", "0:z=zset/2"},
		{"SADD a x y; SADD b y z; SINTERSTORE c a b; SDIFFSTORE d a a; ZUNIONSTORE e 2 a b", "0:a=set/2 0:b=set/2 0:c=set/1 0:e=zset/3"},
		{"RPUSH l a b a c a; LREM l -2 a; LTRIM l 1 -2", "0:l=list/1"},
		{"XADD s 1-1 f v; XADD s MAXLEN = 1 1-2 f v; XDEL s 1-2", "0:s=stream/0"},
		{"GEOADD g 2.35 48.85 paris 13.4 52.5 berlin; GEOSEARCHSTORE n g FROMMEMBER paris BYRADIUS 500 km; GEOSEARCHSTORE m g FROMLONLAT 2 48 BYBOX 3000 3000 km", "0:g=zset/2 0:m=zset/2 0:n=zset/1"},
		{"SET a 1; SET b 1; CLUSTER FLUSHSLOT 15495", "0:b=string/1"},
		{"XADD s 1-1 f v; XADD s 2-0 f v; XADD s 3-0 f v; XADD s MINID = 3-0 4-0 f v", "0:s=stream/2"},
		{"SET a 1; EVAL code 1 a", "0:a=string/1?"},
		{"SADD s a b; SPOP s; SREM s a b; SADD t a; SPOP t", ""}, // a log only has SREM if it removed something
	} {
		s := NewKeyspace()
		for line := range strings.SplitSeq(test.commands, ";") {
			do(s, line)
		}
		if got := keysOf(s); got != test.want {
			t.Errorf("%s\n got %s\nwant %s", test.commands, got, test.want)
		}
	}
}

// Beyond the limit, elements must only be counted and take no more memory.
func TestBoundedElements(t *testing.T) {
	s := NewKeyspace()
	s.Hold(10 << 10)
	for i := range 20000 {
		do(s, fmt.Sprintf("SADD s%d m%d", i%10, i))
		do(s, fmt.Sprintf("ZADD z %d m%d", i%7, i))
		if s.elementBytes > 11<<10 {
			t.Fatalf("tracked elements take %d bytes, want at most 11 KiB", s.elementBytes)
		}
	}
	for i := range 20000 {
		do(s, fmt.Sprintf("SREM s%d m%d", i%10, i))
	}
	if got := keysOf(s); got != "0:z=zset/20000" {
		t.Errorf("remaining keys: %s; want only 0:z=zset/20000", got)
	}
	s.maxKeys = 1
	if do(s, "SET other 1"); !s.Missed() {
		t.Error("Missed() = false although the key limit was exceeded")
	}
}

// The elements of a key beyond MaxKeys must not count towards MaxElementBytes.
func TestIgnoredKeysTakeNoMemory(t *testing.T) {
	s := NewKeyspace()
	s.maxKeys = 0
	for _, line := range []string{"SADD s m", "HSET h f v", "RPUSH l x", "ZADD z 1 m"} {
		do(s, line)
		if s.elementBytes != 0 {
			t.Fatalf("%s: %d element bytes counted, want 0", line, s.elementBytes)
		}
	}
}

// INCR must not make a string longer each time.
func TestCounterDoesNotGrow(t *testing.T) {
	s := NewKeyspace()
	for range 20000 {
		do(s, "INCR counter")
	}
	s.Each(0, func(f *FoundKey) {
		if f.Bytes < 40 || f.Bytes > 80 {
			t.Errorf("the counter takes %d bytes, want 40 to 80", f.Bytes)
		}
	})
}

// applyArbitrary applies arbitrary commands and checks the invariants of the
// Keyspace.
func applyArbitrary(t *testing.T, lines string) {
	s := NewKeyspace()
	for line := range strings.SplitSeq(lines, ";") {
		do(s, line)
	}
	held, keys := 0, 0
	for _, db := range s.dbs {
		for _, k := range db {
			keys++
			if k.value != nil {
				held += k.value.memoryBytes
				if k.value.minLen > k.value.maxLen || k.value.members != nil && k.value.maxLen != uint64(len(k.value.members)) {
					t.Fatalf("%s\ninconsistent element counts: %+v", lines, k.value)
				}
			}
		}
	}
	if held != s.elementBytes || keys != s.keys {
		t.Fatalf("%s\n%d bytes held, %d accounted for; %d keys, %d accounted for", lines, held, s.elementBytes, keys, s.keys)
	}
}

func FuzzDo(f *testing.F) {
	f.Add("SADD a m; SMOVE a b m; ZADD z 1 a; ZPOPMIN z 0; RESTORE k 0 \x00\x01v\x0a\x00aaaaaaaa")
	f.Add("RESTORE k 0 0000000000")
	f.Fuzz(applyArbitrary)
}

func TestArbitraryCommands(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	var names []string
	for name := range handlers {
		names = append(names, name)
	}
	slices.Sort(names)
	words := strings.Fields("a b c d 0 1 2 -1 -3 9 (1 [a + - inf nan LIMIT LEFT RIGHT BYSCORE REV STORE GET SET u8 #1 WEIGHTS COUNT FIELDS DB MAXLEN km")
	for range 3000 {
		var b strings.Builder
		for range 30 {
			b.WriteString(names[random.IntN(len(names))])
			for range random.IntN(9) {
				b.WriteString(" " + words[random.IntN(len(words))])
			}
			b.WriteString(";")
		}
		applyArbitrary(t, b.String())
	}
}

// A restored value must have the type and elements of its payload.
func TestRestore(t *testing.T) {
	dump := rdb.BeginDump(nil, rdb.TypeSet)
	dump.Count(2)
	dump.Text([]byte("a"))
	dump.Text([]byte("b"))
	args := [][]byte{[]byte("RESTORE-ASKING"), []byte("k"), []byte("0"), dump.End()}
	s := NewKeyspace()
	s.Do(keyspec.Find(args), &Command{Args: args})
	if got := keysOf(s); got != "0:k=set/2" {
		t.Errorf("got %s, want 0:k=set/2", got)
	}
	if do(s, "SREM k a b"); keysOf(s) != "" {
		t.Errorf("remaining keys: %s; want none", keysOf(s))
	}
}

// A damaged or incomplete payload must still create a key.
func TestRestoreOfDamagedPayload(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	for kind := range rdb.Type(30) {
		for range 500 {
			payload := append([]byte{byte(kind)}, "\x02\x01a\x01b\xc3\x05\x40\x64\x00aa\x01\x0c\x00\x00\x00\x02\x00\x81a\x02\xff\x0a\x00aaaaaaaa"...)
			for range 1 + random.IntN(4) {
				payload[1+random.IntN(len(payload)-1)] = byte(random.IntN(256))
			}
			args := [][]byte{[]byte("RESTORE"), []byte("k"), []byte("0"), payload[:random.IntN(len(payload)+1)]}
			s := NewKeyspace()
			s.Do(keyspec.Find(args), &Command{Args: args})
			if s.keys != 1 {
				t.Fatalf("%q: %d keys, want 1", payload, s.keys)
			}
		}
	}
}

func TestReachNamesOnlyKeys(t *testing.T) {
	r := NewReach()
	r.Add(&Command{Args: bytes.Fields([]byte("SMOVE from to member"))})
	for name, want := range map[string]bool{"from": true, "to": true, "member": false} {
		if r.Names([]byte(name)) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}
