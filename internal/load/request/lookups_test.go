package request_test

import (
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// The keys that reads ask for. "no" does not exist.
const fixtures = "SET s text; SET g1 a; SET g2 a; HSET h f v; RPUSH l a b; SADD e m; ZADD z 0 m; XADD x 1-1 f v"

// reads lists commands by the number of keys that their replies leave undecided.
var reads = map[int]string{
	0: "GET s; GET no; get no; GETEX s; GETEX no; GETDEL g1; GETDEL no; GETSET g2 b; MGET s no no; MGET no; EXISTS s h no; " +
		"TOUCH s no; TTL s; TTL no; PTTL no; TYPE h; TYPE no; STRLEN s; GETRANGE s 0 1; BITCOUNT s; " +
		"HGETALL h; HGETALL no; HKEYS no; HVALS no; HLEN h; HLEN no; HGET h f; HMGET h other f; HEXISTS h f; " +
		"LRANGE l 0 -1; LRANGE no 0 -1; LRANGE no 0 9; LRANGE no -3 -1; LRANGE l 1 1; LLEN no; LINDEX l 0; " +
		"SMEMBERS e; SMEMBERS no; SCARD no; SRANDMEMBER e; SRANDMEMBER no; SISMEMBER e m; SMISMEMBER e other m; " +
		"ZRANGE z 0 -1 WITHSCORES; ZRANGE no 0 9; ZREVRANGE no 0 0; ZCARD no; ZSCORE z m; ZRANK z m; ZMSCORE z m; ZCOUNT z 0 1; " +
		"XLEN x; XRANGE x - +; PUBLISH s text; HSET h f w; LPOP no; INCR n; EXPIRE no 1; SPOP no",
	1: "HGET h other; HGET no f; HMGET h other; HMGET no f; HEXISTS h other; LRANGE l 5 9; LRANGE l 0 -5; LRANGE no 5 9; " +
		"LINDEX l 5; SISMEMBER e other; SMISMEMBER no m; ZSCORE z other; ZRANK no m; ZRANGE z 0 -1 BYSCORE; ZRANGEBYSCORE z 5 6; " +
		"ZCOUNT z 5 6; GETRANGE s 50 60; STRLEN no; GETBIT s 0; BITPOS no 1; XLEN no; SSCAN e 0",
	2: "SUNION e no",
}

func TestLookupsAreThoseThatAServerCounts(t *testing.T) {
	var inspector request.Inspector // all commands are one operation, as in a replay
	for _, protocol := range []string{"2", "3"} {
		conn := peer.Dial(t, peer.Start(t))
		conn.Do("HELLO", protocol)
		for command := range strings.SplitSeq(fixtures, "; ") {
			conn.Do(strings.Fields(command)...)
		}
		for undecided, commands := range reads {
			for command := range strings.SplitSeq(commands, "; ") {
				args := strings.Fields(command)
				conn.Do("CONFIG", "RESETSTAT")
				r := request.Request{Frame: resp.AppendCommand(nil, args...), Write: keyspec.Named(strings.ToUpper(args[0])).Writes()}
				inspector.Inspect(&r, conn.Do(args...))
				got, info := r.Lookups.Found(), conn.Text("INFO", "stats")
				hits, misses := counter(info, "keyspace_hits"), counter(info, "keyspace_misses")
				if got.Undecided != undecided || got.Hits > hits || got.Misses > misses || got.Hits+got.Misses+undecided != hits+misses {
					t.Errorf("RESP%s: %s: %+v; the server counted %d hits and %d misses", protocol, command, got, hits, misses)
				}
			}
		}
	}
}

func counter(info, name string) int {
	_, rest, _ := strings.Cut(info, name+":")
	text, _, _ := strings.Cut(rest, "\r")
	n, _ := strconv.Atoi(text)
	return n
}

func frameOf(commands string) (frame []byte) {
	for command := range strings.SplitSeq(commands, "; ") {
		frame = resp.AppendCommand(frame, strings.Fields(command)...)
	}
	return frame
}

func TestInspect(t *testing.T) {
	for _, c := range []struct {
		commands, answer string
		write            bool
		want             keyspec.Found
		status           request.Status
	}{
		{"HGETALL k", "%0\r\n", false, keyspec.Found{Misses: 1}, request.Miss},
		{"MGET a b", "*2\r\n_\r\n$0\r\n\r\n", false, keyspec.Found{Hits: 1, Misses: 1}, request.OK},
		{"MULTI; HGETALL a; SET b c; MGET d e; GET f; EXEC", "*4\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n+OK\r\n*2\r\n$-1\r\n$-1\r\n$1\r\nv\r\n",
			true, keyspec.Found{Hits: 2, Misses: 2}, request.OK},
		{"GETEX k; WAIT 1 0", "$1\r\nv\r\n", true, keyspec.Found{Hits: 1}, request.OK},
		{"EVALSHA_RO abc 1 k", ":1\r\n", false, keyspec.Found{}, request.OK},
		// A client library tells only that the answer was not null.
		{"HGET k f", "", false, keyspec.Found{Hits: 1}, request.OK},
		{"HGETALL k", "", false, keyspec.Found{Undecided: 1}, request.OK},
		{"MGET a b c", "", false, keyspec.Found{Undecided: 3}, request.OK},
	} {
		r := request.Request{Frame: frameOf(c.commands), Write: c.write}
		var inspector request.Inspector
		answer := []byte(c.answer)
		if allocs := testing.AllocsPerRun(100, func() { inspector.Inspect(&r, answer) }); allocs > 0 {
			t.Errorf("%s: %v allocations", c.commands, allocs)
		}
		if r.Lookups == 0 || r.Lookups.Found() != c.want || r.Status != c.status {
			t.Errorf("%s: %+v, %s; want %+v, %s", c.commands, r.Lookups.Found(), r.Status, c.want, c.status)
		}
	}
}

func FuzzInspect(f *testing.F) {
	f.Add(frameOf("MULTI; MGET a b; LRANGE l 0 -1; EXEC"), []byte("*2\r\n*2\r\n_\r\n:1\r\n*0\r\n"))
	f.Add(frameOf("EXISTS a b"), []byte(":1\r\n"))
	f.Fuzz(func(t *testing.T, frame, answer []byte) {
		r := request.Request{Frame: frame}
		new(request.Inspector).Inspect(&r, answer)
		if found := r.Lookups.Found(); r.Status == request.Miss && found.Hits > 0 {
			t.Errorf("a miss with %+v", found)
		}
	})
}
