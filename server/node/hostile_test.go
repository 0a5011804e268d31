package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// testLog holds the log of a node, so that a test can search it.
type testLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *testLog) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// until blocks until the log contains the given text.
func (l *testLog) until(t *testing.T, text string) {
	t.Helper()
	testkit.Until(t, fmt.Sprintf("the log says %q", text), func() bool { return l.count(text) > 0 })
}

// count returns how often the given text occurs in the log.
func (l *testLog) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// flood describes a client that sends more and more data and reads no replies,
// until the server closes its connection.
type flood struct {
	name   string
	change func(*server.Config)
	first  []byte                 // sent once, at the beginning
	next   func(round int) []byte // returns the data to send in a round; rounds continue until the server closes the connection
	// others runs commands on another connection after each round. It may be
	// nil.
	others  func(c *client)
	counter string // field in INFO that counts clients closed for this reason
	reason  string // text in the log that gives this reason
}

var floods = []flood{
	{
		name: "commands between MULTI and EXEC", change: limitQuery, first: raw("MULTI"),
		next:    func(round int) []byte { return raw("SET", fmt.Sprint(round), strings.Repeat("x", 32<<10)) },
		counter: "client_query_buffer_limit_disconnections", reason: "client-query-buffer-limit",
	},
	{
		name: "many small commands between MULTI and EXEC", change: limitQuery, first: raw("MULTI"),
		next:    func(int) []byte { return bytes.Repeat(raw("PING"), 500) },
		counter: "client_query_buffer_limit_disconnections", reason: "client-query-buffer-limit",
	},
	{
		name: "watched keys", change: limitQuery,
		next:    func(round int) []byte { return rawNames("WATCH", round, 500) },
		counter: "client_query_buffer_limit_disconnections", reason: "client-query-buffer-limit",
	},
	{
		name: "subscriptions", change: limitQuery,
		next:    func(round int) []byte { return rawNames("SUBSCRIBE", round, 500) },
		counter: "client_query_buffer_limit_disconnections", reason: "client-query-buffer-limit",
	},
	{
		name: "an inline command without an end", change: limitQuery,
		next:    func(int) []byte { return []byte(strings.Repeat("x", 1<<10)) },
		counter: "", reason: "too big inline request",
	},
	{
		name: "an argument beyond the limit", change: limitQuery, first: []byte("*2\r\n$4\r\nECHO\r\n$100000000\r\n"),
		next:    func(int) []byte { return []byte(strings.Repeat("x", 64<<10)) },
		counter: "client_query_buffer_limit_disconnections", reason: "client-query-buffer-limit",
	},
	{
		name: "replies that it does not read", change: limitOutput, first: raw("SET", "k", strings.Repeat("x", 100<<10)),
		next:    func(int) []byte { return bytes.Repeat(raw("GET", "k"), 10) },
		counter: "client_output_buffer_limit_disconnections", reason: "client-output-buffer-limit",
	},
	{
		name: "messages that it does not read", change: limitOutput, first: raw("SUBSCRIBE", "c"),
		next:    func(int) []byte { return nil },
		others:  func(c *client) { c.do("PUBLISH c " + strings.Repeat("x", 100<<10)) },
		counter: "client_output_buffer_limit_disconnections", reason: "client-output-buffer-limit",
	},
}

func limitQuery(c *server.Config)  { c.QueryLimitBytes = 1 << 20 }
func limitOutput(c *server.Config) { c.Output.HardBytes, c.PubsubOutput.HardBytes = 4<<20, 4<<20 }

// rawNames returns a command with n names that are new in each round.
func rawNames(command string, round, n int) []byte {
	words := []string{command}
	for i := range n {
		words = append(words, fmt.Sprintf("name:%d:%d", round, i))
	}
	return raw(words...)
}

// testFloods runs each client in the floods table. Meanwhile, the server must
// serve other clients. It must close the connection of the flooding client, and
// give the reason in the log once.
func testFloods(t *testing.T, start starter) {
	for _, f := range floods {
		t.Run(f.name, func(t *testing.T) {
			var log testLog
			addr := start(t, f.change, log.logger())
			hostile, other := dial(t, addr), dial(t, addr)
			_, _ = hostile.conn.Write(f.first)
			for round := 0; log.count(f.reason) == 0; round++ {
				_, _ = hostile.conn.Write(f.next(round)) // fails when the server has closed the connection
				if f.others != nil {
					f.others(other)
				}
				other.expect("PING", "+PONG\r\n")
			}
			testkit.Until(t, "the client is closed", func() bool { return infoField(t, other, "connected_clients") == 1 })
			if f.counter != "" {
				if n := infoField(t, other, f.counter); n != 1 {
					t.Errorf("%s is %d, want 1", f.counter, n)
				}
			}
			other.expect("SET k v", "+OK\r\n")
			if n := log.count(f.reason); n != 1 {
				t.Errorf("the log gives the reason %d times, want once", n)
			}
		})
	}
}

// bombs holds scripts that would use all memory or the whole stack, or would
// never end.
var bombs = []struct{ text, want string }{
	{"local t = {} for i = 1, 100000 do t = {t} end return cjson.encode(t)", "-ERR"},
	{"return cjson.decode(string.rep('[', 1000000))", "-ERR"},
	{"local t = {} for i = 1, 100000 do t = {t} end return #cmsgpack.pack(t)", ""},
	{"return cmsgpack.unpack(string.rep('\\145', 1000000))", ""},
	{"local t = {} for i = 1, 100000 do t = {t} end return t", ""},
	{"local function f() return 1 + f() end return f()", "-"},
	{"return #string.rep('x', 1e10)", "-"},
	{"local s = 'x' while true do s = s .. s end", "-"},
	{"return string.format('%1000000000d', 1)", "-"},
	{"local t = {} for i = 1, 1e9 do t[i] = t end", "-"},
	{"while true do end", "-ERR Script killed by user"},
	{"return string.find(string.rep('a', 100000), string.rep('a*', 50) .. 'b')", "-"},
}

// TestScriptBombs runs each script in the bombs table while another client is
// being served. It kills scripts that do not end by themselves.
func TestScriptBombs(t *testing.T) {
	testkit.Long(t)
	addr := startNode(t, func(c *server.Config) { c.BusyMillis = 0 }) // allow SCRIPT KILL at once, even on a slow machine
	for _, bomb := range bombs {
		runner, other := dial(t, addr), dial(t, addr)
		runner.send(raw("EVAL", bomb.text, "0"))
		replied := make(chan string, 1)
		go func() { replied <- runner.reply() }()
		var got string
		for round := 0; got == ""; round++ {
			other.expect("SET other v", "+OK\r\n")
			if round > 30 { // the script seems to run for ever
				other.do("SCRIPT KILL")
			}
			select {
			case got = <-replied:
			case <-time.After(time.Millisecond):
			}
		}
		if !strings.HasPrefix(got, bomb.want) {
			t.Errorf("%s: unexpected reply %.100q", bomb.text, got)
		}
		runner.conn.Close()
		other.conn.Close()
	}
}

// TestMillionArguments sends commands with up to a million arguments.
// While such a command runs, other clients must be served.
func TestMillionArguments(t *testing.T) {
	testkit.Long(t)
	for _, cluster := range []bool{false, true} {
		addr := startNode(t, func(c *server.Config) { c.ClusterEnabled = cluster })
		giant, other := dial(t, addr), dial(t, addr)
		tag, keys := "", 250_000
		if cluster {
			other.expect("CLUSTER ADDSLOTSRANGE 0 16383", "+OK\r\n")
			tag, keys = "{t}", 20_000
		}
		mset, del, watch := []string{"MSET"}, []string{"DEL"}, []string{"WATCH"}
		for i := range keys {
			key := fmt.Sprintf("%sk%d", tag, i)
			mset = append(mset, key, "v")
			del = append(del, key, key+"x", key, key)
			watch = append(watch, key)
		}
		for _, step := range []struct {
			words []string
			want  string
		}{{mset, "+OK\r\n"}, {watch, "+OK\r\n"}, {del, fmt.Sprintf(":%d\r\n", keys)}} {
			command := resp.AppendCommand(nil, step.words...)
			go func() { _, _ = giant.conn.Write(command) }()
			replied := make(chan string, 1)
			go func() { replied <- giant.reply() }()
			for got := ""; got == ""; {
				other.expect("SET other v", "+OK\r\n")
				select {
				case got = <-replied:
				case <-time.After(time.Millisecond):
				}
				if got != "" && got != step.want {
					t.Errorf("%s with %d arguments: unexpected reply %.100q", step.words[0], len(step.words), got)
				}
			}
		}
		giant.expect("MULTI", "+OK\r\n")
		giant.expect("PING", "+QUEUED\r\n")
		giant.expect("EXEC", "*-1\r\n")
	}
}
