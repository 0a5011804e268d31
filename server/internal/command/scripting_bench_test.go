package command

import (
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// slidingWindow is a rate limiter. The benchmarks use it as a typical script.
const slidingWindow = `
local key, now, window, limit = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
redis.call('ZREMRANGEBYSCORE', key, 0, now - window)
local n = redis.call('ZCARD', key)
if n < limit then
  redis.call('ZADD', key, now, ARGV[4])
  redis.call('EXPIRE', key, math.ceil(window / 1000))
  return {1, limit - n - 1}
end
return {0, 0}`

type noSettings struct{ Settings }

func (noSettings) Get(string) (string, bool) { return "", false }
func (noSettings) Rewrite() error            { return nil }

// newTimedContext returns a Context with a real clock, since scripts may run
// only for a limited time.
func newTimedContext(router Router) *Context {
	start := time.Now()
	d := NewDispatcher(Config{
		Store: store.NewArena(slot.DefaultCount, 1), Router: router, Node: quietNode{},
		Clock: func() int64 { return int64(time.Since(start)) },
	})
	x := d.NewContext(d.NewStats())
	x.Client, x.NowMillis = &Client{Proto: 2, Authenticated: true}, 1_700_000_000_000
	return x
}

// rateLimiter returns a context and two equivalent requests. The result
// `script` is an EVALSHA of slidingWindow, and `plain` holds the four commands
// that the script calls.
func rateLimiter(tb testing.TB) (x *Context, script [][]byte, plain [][][]byte) {
	x = newTimedContext(scriptedRouter(nil))
	s, err := x.scripting.engine.Load([]byte(slidingWindow), true)
	if err != nil {
		tb.Fatal(err)
	}
	return x, words("EVALSHA " + s.Hash + " 1 limit:{user} 1700000000000 60000 100 1700000000000-1"), [][][]byte{
		words("ZREMRANGEBYSCORE limit:{user} 0 1699999940000"), words("ZCARD limit:{user}"),
		words("ZADD limit:{user} 1700000000000 1700000000000-1"), words("EXPIRE limit:{user} 60"),
	}
}

// runAnywhere runs a command, off the event loop if necessary, and returns its
// reply.
func (c *Context) runAnywhere(args [][]byte, out []byte) []byte {
	c.Args, c.Out = args, out
	p := c.Prepare(args)
	if c.Run(p, 150) == Done {
		return c.Out
	}
	x := c.NewContext(c.stats)
	x.Client, x.Args, x.NowMillis = c.Client, args, c.NowMillis
	x.RunDetached()
	return x.Out
}

// BenchmarkScript compares the rate limiter as a script with the same commands
// sent one by one.
func BenchmarkScript(b *testing.B) {
	x, script, plain := rateLimiter(b)
	out := make([]byte, 0, 1024)
	b.Run("script", func(b *testing.B) {
		b.ReportAllocs()
		for range b.N {
			if reply := x.runAnywhere(script, out); string(reply) != "*2\r\n:1\r\n:99\r\n" && string(reply) != "*2\r\n:1\r\n:98\r\n" {
				b.Fatalf("unexpected reply %q", reply)
			}
		}
	})
	b.Run("commands", func(b *testing.B) {
		b.ReportAllocs()
		for range b.N {
			for _, args := range plain {
				if reply := x.runAnywhere(args, out); reply[0] != ':' {
					b.Fatalf("unexpected reply %q", reply)
				}
			}
		}
	})
}

// TestScriptAllocations checks that a short script allocates little memory.
func TestScriptAllocations(t *testing.T) {
	x, script, _ := rateLimiter(t)
	out := make([]byte, 0, 1024)
	const most = 40
	if n := testing.AllocsPerRun(200, func() { x.runAnywhere(script, out) }); n > most {
		t.Errorf("the rate limiter allocates %v times per run, want at most %d", n, most)
	}
}

// BenchmarkUndeclaredKeys sets keys in most slots, first with a script that
// does not declare its keys, and then with separate commands.
func BenchmarkUndeclaredKeys(b *testing.B) {
	const keys = 20_000
	x := newTimedContext(nil)
	out := make([]byte, 0, 1024)
	b.Run("script", func(b *testing.B) {
		script := [][]byte{[]byte("EVAL"), []byte("for i = 1, tonumber(ARGV[1]) do redis.call('SET', 'key:' .. i, i) end return 'set'"), []byte("0"), strconv.AppendInt(nil, keys, 10)}
		for b.Loop() {
			if got := string(x.runAnywhere(script, out)); got != "$3\r\nset\r\n" {
				b.Fatal(got)
			}
		}
	})
	b.Run("commands", func(b *testing.B) {
		for b.Loop() {
			for i := range keys {
				n := strconv.AppendInt(nil, int64(i), 10)
				x.runAnywhere([][]byte{[]byte("SET"), append([]byte("key:"), n...), n}, out)
			}
		}
	})
}
