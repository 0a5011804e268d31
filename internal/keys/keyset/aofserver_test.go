package keyset

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// writes holds commands that change keys, in every form that occurs in a log. K
// stands for a key, M for a member or element, F for a score, I for an index, N
// for a count, V for a value, D for a database, and W for LEFT or RIGHT.
var writes = strings.Split(strings.TrimSpace(`
SET K V
SET K V PX 1
SET K V EX 1000
SET K V NX
SETNX K V
MSET K V K V
MSETNX K V K V
APPEND K V
INCR K
INCRBYFLOAT K F
SETRANGE K N V
SETBIT K N 1
BITFIELD K SET u8 #N 200
BITOP OR K K K
GETDEL K
GETEX K PX 1
PFADD K M M
PFMERGE K K
DEL K
UNLINK K K
EXPIRE K 1000
PEXPIRE K 1
EXPIRE K -1
PERSIST K
RENAME K K
RENAMENX K K
COPY K K
COPY K K DB D REPLACE
MOVE K D
SWAPDB D D
SELECT D
HSET K M V
HSET K M V M V
HSETNX K M V
HINCRBY K M 1
HDEL K M
HDEL K M M M
LPUSH K M M M
RPUSH K M
LPUSHX K M
LINSERT K BEFORE M M
LSET K I M
LREM K I M
LTRIM K I I
LPOP K
RPOP K N
LMOVE K K W W
RPOPLPUSH K K
LMPOP 2 K K LEFT COUNT N
SORT K ALPHA STORE K
SORT K ALPHA LIMIT N N STORE K
SADD K M M
SADD K M
SREM K M M M
SPOP K
SPOP K N
SMOVE K K M
SINTERSTORE K K K
SUNIONSTORE K K K
SDIFFSTORE K K K
ZADD K F M F M
ZADD K XX F M
ZADD K GT CH F M
ZADD K INCR F M
ZINCRBY K F M
ZREM K M M
ZPOPMIN K N
ZPOPMAX K
ZMPOP 1 K MIN COUNT N
ZREMRANGEBYRANK K I I
ZREMRANGEBYSCORE K (F F
ZREMRANGEBYSCORE K -inf F
ZREMRANGEBYLEX K [M +
ZRANGESTORE K K I I
ZRANGESTORE K K I I REV
ZRANGESTORE K K F (F BYSCORE LIMIT N N
ZRANGESTORE K K F F BYSCORE REV LIMIT N N
ZUNIONSTORE K 2 K K
ZINTERSTORE K 2 K K WEIGHTS 2 F AGGREGATE MAX
ZDIFFSTORE K 2 K K
GEOADD K F F M
GEOADD K F F M F F M
GEOSEARCHSTORE K K FROMLONLAT 0 0 BYRADIUS 200 km
GEOSEARCHSTORE K K FROMLONLAT F F BYBOX 300 500 km COUNT N STOREDIST
GEORADIUS K F F 300 km STORE K
XADD K * f V
XADD K MAXLEN 2 * f V
XDEL K 0-1
XTRIM K MAXLEN 0
XGROUP CREATE K g 0 MKSTREAM
EVAL redis.call('rename',KEYS[1],KEYS[2]) 2 K K
FLUSHDB
`), "\n")

// loadedDBs is the number of databases in which the test changes keys.
const loadedDBs = 3

// load generates commands from a seed. It uses only a few keys, so that every
// command also runs on keys of the wrong type.
type load struct {
	random *rand.Rand
	keys   int
}

func (l *load) command() []string {
	form := writes[l.random.IntN(len(writes))]
	if form == "FLUSHDB" && l.random.IntN(20) > 0 { // runs rarely, so that keys remain
		form = "SADD K M M M"
	}
	var words []string
	if script, keys, found := strings.Cut(form, " 2 "); found && strings.HasPrefix(form, "EVAL ") {
		words, form = []string{"EVAL", strings.TrimPrefix(script, "EVAL "), "2"}, keys
	}
	n := func(n int) string { return strconv.Itoa(l.random.IntN(n)) }
	for word := range strings.FieldsSeq(form) {
		head, last := word[:len(word)-1], word[len(word)-1:]
		switch {
		case len(word) > 1 && !strings.ContainsAny(head, "#([") || len(word) > 2:
			words = append(words, word)
			continue
		case last == "K":
			last = "k{" + n(l.keys) + "}"
		case last == "M":
			last = "m" + n(6)
		case last == "F":
			last = strconv.Itoa(l.random.IntN(9) - 2)
		case last == "I":
			last = strconv.Itoa(l.random.IntN(7) - 3)
		case last == "N":
			last = strconv.Itoa(1 + l.random.IntN(4))
		case last == "V":
			last = strings.Repeat("7", 1+l.random.IntN(3)) + strings.Repeat("v", max(0, l.random.IntN(90)-60))
		case last == "D":
			last = n(loadedDBs)
		case last == "W":
			last = []string{"LEFT", "RIGHT"}[l.random.IntN(2)]
		}
		words = append(words, head+last)
	}
	return words
}

// serverKeys returns the type of each key in the server's databases. It sends
// TYPE for every key, which makes the server delete the expired ones.
func (l *load) serverKeys(server *peer.Conn) map[string]string {
	all := map[string]string{}
	for db := range loadedDBs {
		server.Do("SELECT", strconv.Itoa(db))
		for i := range l.keys {
			name := fmt.Sprintf("k{%d}", i)
			if kind := server.Text("TYPE", name); kind != "none" {
				all[fmt.Sprintf("%d %s", db, name)] = kind
			}
		}
	}
	return all
}

// TestAppendOnlyFileOfARealServer checks that an append-only file gives the same
// keys and types as the server, whatever commands have changed them.
func TestAppendOnlyFileOfARealServer(t *testing.T) {
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		seeds, commands := 3, 4000
		if n, err := strconv.Atoi(os.Getenv("AOF_SEEDS")); err == nil {
			seeds = n
		}
		for seed := range seeds {
			folder := t.TempDir()
			server := peer.Dial(t, s.Start(t, "--appendonly", "yes", "--dir", folder, "--enable-debug-command", "yes"))
			l := load{rand.New(rand.NewPCG(uint64(seed), 1)), 12}
			const batch = 100
			for i := 0; i < commands; i += batch {
				var some [][]string
				for range batch {
					some = append(some, l.command())
				}
				server.Send(some...)
				for range some {
					server.Receive() // the load includes commands that fail
				}
				migrate(server, l.random)
				if i == commands/2 {
					server.Text("BGREWRITEAOF") // the server replaces the old log with a dump and a new log
				}
			}
			for again := time.Tick(5 * time.Millisecond); !rewritten(server); {
				<-again
			}
			server.Text("DEBUG", "SLEEP", "0.01") // waits until keys with a time to live of a millisecond have expired
			want := l.serverKeys(server)
			compareLog(t, seed, folder+"/appendonlydir", want, Options{Threads: 1})
			compareLog(t, seed, folder+"/appendonlydir", want, Options{Threads: 1, elementBytes: 1})
			if t.Failed() {
				return
			}
		}
	})
}

// rewritten reports whether no rewrite of the log is in progress.
func rewritten(server *peer.Conn) bool {
	info := server.Text("INFO", "persistence")
	return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
}

// migrate moves a key to another name by DUMP and RESTORE-ASKING, as the
// migration of a slot does.
func migrate(server *peer.Conn, random *rand.Rand) {
	from, to := fmt.Sprintf("k{%d}", random.IntN(12)), fmt.Sprintf("k{%d}", random.IntN(12))
	payload := server.Value("DUMP", from)
	if payload.Text == "" || from == to {
		return
	}
	server.Do("RESTORE-ASKING", to, "0", payload.Text, "REPLACE")
	server.Do("DEL", from)
}

// compareLog reads an append-only folder, and compares the result with the keys
// of the server. Every key of the server must be there, with its type.
// Additional keys must be marked as unsure.
func compareLog(t *testing.T, seed int, folder string, want map[string]string, o Options) {
	t.Helper()
	s, err := Read(context.Background(), []string{folder}, o)
	if err != nil || s.UnknownCommands > 0 {
		t.Errorf("seed %d: error %v, %d unknown commands", seed, err, s.UnknownCommands)
	}
	t.Logf("seed %d: %d keys, of which %d are unsure; the server has %d", seed, s.Keys, s.UnsureKeys, len(want))
	if s.UnsureKeys == 0 {
		compareSums(t, seed, s, want)
	}
	left, more := maps.Clone(want), uint64(0)
	for db := range loadedDBs {
		o.DBs = []int{db}
		o.Visit = func() func(*Key) {
			return func(k *Key) {
				name := fmt.Sprintf("%d %s", db, k.Text)
				switch {
				case k.Count == 0: // skips operations
				case want[name] == "":
					more++
				case want[name] != k.Kind.String():
					t.Errorf("seed %d: %s is a %s, on the server a %s", seed, name, k.Kind, want[name])
				}
				if k.Count > 0 {
					delete(left, name)
				}
			}
		}
		if _, err := Read(context.Background(), []string{folder}, o); err != nil {
			t.Fatal(err)
		}
	}
	if len(left) > 0 || more > s.UnsureKeys {
		t.Errorf("seed %d: keys missing from the result: %v; %d extra keys, of which at most %d (the unsure ones) are allowed", seed, left, more, s.UnsureKeys)
	}
}

// compareSums compares the number of keys by slot and by type.
func compareSums(t *testing.T, seed int, s *Summary, want map[string]string) {
	t.Helper()
	slots := make([]uint64, slot.DefaultCount)
	var kinds [rdb.Kinds]uint64
	for name, kind := range want {
		_, key, _ := strings.Cut(name, " ")
		slots[slot.Of([]byte(key))]++
		kinds[rdb.ParseKind(kind)]++
	}
	for kind, n := range kinds {
		if has := s.Values.Kind(rdb.Kind(kind)).Keys; has != n {
			t.Errorf("seed %d: got %d keys of type %s, the server has %d", seed, has, rdb.Kind(kind), n)
		}
	}
	if !slices.Equal(s.Bins.BySlot(Keys, slot.DefaultCount), slots) {
		t.Errorf("seed %d: the key counts by slot differ from the server's", seed)
	}
}
