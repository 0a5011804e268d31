package command

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// testPops returns two blocking commands for strings. TPOP deletes a key, and
// TMOVE renames it. They let tests exercise blocking without the list commands.
func testPops() []Command {
	tpop := func(c *Context) {
		timeout, ok := c.TimeoutArg(len(c.Args) - 1)
		if !ok {
			return
		}
		keys := c.Args[1 : len(c.Args)-1]
		for _, key := range c.Candidates(keys) {
			value, found, ok := c.String(key)
			if !ok {
				return
			}
			if found {
				c.Array(2)
				c.Bulk(key)
				c.Bulk(value)
				c.TableOf(key).Delete(key)
				return
			}
		}
		if !c.Host.Block(store.String, timeout, keys, "") {
			c.NullArray()
		}
	}
	tmove := func(c *Context) {
		timeout, ok := c.TimeoutArg(3)
		if !ok {
			return
		}
		value, found, ok := c.String(c.Args[1])
		switch {
		case !ok:
		case found:
			c.Bulk(value)
			e, _ := c.TableOf(c.Args[1]).Peek(c.Args[1])
			c.moveEntry(c.Args[1], c.Args[2], e)
		case !c.Host.Block(store.String, timeout, c.Args[1:2], ""):
			c.Null()
		}
	}
	return []Command{
		{Name: "tpop", Arity: -3, Flags: Write | Blocking, First: 1, Last: -2, Step: 1, KeySpec: "RW", Run: tpop},
		{Name: "tmove", Arity: 4, Flags: Write | Blocking, First: 1, Last: 2, Step: 1, KeySpec: "RW", Run: tmove},
	}
}

// testClients holds several clients of the same dispatcher. All their commands
// run in the same Context, one after the other.
type testClients struct {
	*testContext
	clients  map[string]*Client
	received map[string]string // what the clients have received through Deliver and Push, by name
}

func newTestClients(t *testing.T, router Router) *testClients {
	t.Helper()
	return &testClients{newTestContext(t, router, testPops()...), map[string]*Client{}, map[string]string{}}
}

func (w *testClients) client(name string) *Client {
	client := w.clients[name]
	if client == nil {
		client = &Client{ID: int64(len(w.clients) + 1), Proto: 2, Authenticated: true, Resume: func() {}}
		client.Deliver = func(reply []byte) {
			client.Waiter = nil
			w.received[name] += string(reply)
		}
		client.Push = func(frame []byte) { w.received[name] += string(frame) }
		w.clients[name] = client
	}
	return client
}

// expectReply runs a client's command and compares the reply with want. If want
// is "", the command must block.
func (w *testClients) expectReply(name, line, want string) {
	w.t.Helper()
	w.Client = w.client(name)
	outcome := w.run(line)
	if want == "" && outcome == Blocked && len(w.Out) == 0 {
		return
	}
	if want == "" || outcome != Done || string(w.Out) != want {
		w.t.Errorf("%s: %s: outcome %d, %q, want %q", name, line, outcome, w.Out, want)
	}
}

// expectReceived checks the replies that a client has received since the last
// call.
func (w *testClients) expectReceived(name, want string) {
	w.t.Helper()
	if got := w.received[name]; got != want {
		w.t.Errorf("%s receives %q, want %q", name, got, want)
	}
	w.received[name] = ""
}

// expectNoneBlocked checks that no client is blocked.
func (w *testClients) expectNoneBlocked() {
	w.t.Helper()
	if n := w.pending.Load(); n != 0 || len(w.blocked.queues) != 0 || w.blocked.count() != 0 {
		w.t.Errorf("got %d pending keys, %d wait queues and %d blocked clients, want none", n, len(w.blocked.queues), w.blocked.count())
	}
}

func popped(key, value string) string {
	return fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key), key, len(value), value)
}

func TestBlockedClientsAreServedInOrder(t *testing.T) {
	for name, router := range map[string]Router{"standalone": nil, "cluster": scriptedRouter{}} {
		t.Run(name, func(t *testing.T) {
			w := newTestClients(t, router)
			w.expectReply("a", "TPOP k 0", "")
			w.expectReply("b", "TPOP k {k}2 0", "")
			w.expectReply("c", "TPOP {k}2 k 0", "")
			w.expectReply("p", "SET k 1", "+OK\r\n")
			w.expectReceived("a", popped("k", "1"))
			w.expectReply("p", "GET k", "$-1\r\n")
			w.expectReply("p", "SET {k}2 2", "+OK\r\n")
			w.expectReceived("b", popped("{k}2", "2"))
			w.expectReply("p", "SET {k}2 3", "+OK\r\n")
			w.expectReceived("c", popped("{k}2", "3"))
			w.expectReply("p", "SET k 4", "+OK\r\n")
			w.expectReply("a", "TPOP {k}2 k 0", popped("k", "4"))
			w.expectNoneBlocked()
		})
	}
}

func TestBlockedClientsWakeAfterTheTransaction(t *testing.T) {
	w := newTestClients(t, nil)
	w.expectReply("a", "TPOP k 0", "")
	w.expectReply("p", "MULTI", "+OK\r\n")
	w.expectReply("p", "SET k 1", "+QUEUED\r\n")
	w.expectReply("p", "DEL k", "+QUEUED\r\n")
	w.expectReply("p", "TPOP k 0", "+QUEUED\r\n")
	w.expectReply("p", "EXEC", "*3\r\n+OK\r\n:1\r\n*-1\r\n")
	w.expectReceived("a", "")
	w.expectReply("p", "MULTI", "+OK\r\n")
	w.expectReply("p", "SET other 1", "+QUEUED\r\n")
	w.expectReply("p", "SET k 1", "+QUEUED\r\n")
	w.expectReply("p", "GET k", "+QUEUED\r\n")
	w.expectReply("p", "SET k 2", "+QUEUED\r\n")
	w.expectReply("p", "EXEC", "*4\r\n+OK\r\n+OK\r\n$1\r\n1\r\n+OK\r\n")
	w.expectReceived("a", popped("k", "2"))
	w.expectNoneBlocked()
}

func TestChainedWakes(t *testing.T) {
	w := newTestClients(t, nil)
	w.expectReply("a", "TMOVE x y 0", "")
	w.expectReply("b", "TMOVE y z 0", "")
	w.expectReply("c", "TPOP z 0", "")
	w.expectReply("d", "TMOVE z x 0", "")
	w.expectReply("p", "SET x v", "+OK\r\n")
	w.expectReceived("a", "$1\r\nv\r\n")
	w.expectReceived("b", "$1\r\nv\r\n")
	w.expectReceived("c", popped("z", "v"))
	w.expectReceived("d", "")
	w.expectReply("p", "RENAME x z", "-ERR no such key\r\n")
	w.expectReply("p", "SET x v", "+OK\r\n")
	w.expectReply("p", "RENAME x z", "+OK\r\n")
	w.expectReceived("d", "$1\r\nv\r\n")
	w.expectReply("p", "GET x", "$1\r\nv\r\n")
	w.expectNoneBlocked()
}

func TestBlockedClientsIgnoreValuesOfOtherTypes(t *testing.T) {
	w := newTestClients(t, nil)
	w.expectReply("a", "TPOP k {k}2 0", "")
	t1 := w.Store.Lock(w.Store.Count().Of([]byte("k")), w.NowMillis)
	t1.Set([]byte("k"), store.Entry{Type: store.List, Value: []byte("x")})
	w.Store.Unlock(w.Store.Count().Of([]byte("k")))
	w.expectReply("p", "PING", "+PONG\r\n")
	w.expectReceived("a", "")
	w.expectReply("p", "SET {k}2 v", "+OK\r\n")
	w.expectReceived("a", popped("{k}2", "v"))
	w.expectNoneBlocked()
}

// TestBlockingEnds checks three events that end a client's wait: a timeout, a
// closed connection, and a slot that moves to another node.
func TestBlockingEnds(t *testing.T) {
	router := make(scriptedRouter)
	w := newTestClients(t, router)
	w.expectReply("a", "TPOP k 1.5", "")
	if millis := w.client("a").Waiter.TimeoutMillis; millis != 1500 {
		t.Errorf("the client waits for %d ms, want 1500", millis)
	}
	w.client("a").Waiter.TimeOut()
	w.expectReceived("a", "*-1\r\n")
	w.client("a").Proto = 3
	w.expectReply("a", "TPOP k 0", "")
	w.client("a").Waiter.TimeOut()
	w.expectReceived("a", "_\r\n")
	w.expectReply("p", "PING", "+PONG\r\n")
	w.expectNoneBlocked()

	w.expectReply("a", "TPOP k {k}2 0", "")
	w.expectReply("b", "TPOP k 0", "")
	w.Leave(w.client("a"), w.NowMillis)
	w.expectReply("p", "SET k 1", "+OK\r\n")
	w.expectReceived("b", popped("k", "1"))
	w.expectNoneBlocked()

	w.expectReply("a", "TPOP k 0", "")
	w.expectReply("b", "TPOP other 0", "")
	router[slot.Of([]byte("k"))] = topology.Route{Kind: topology.Moved, Addr: "10.0.0.1:1"}
	w.topologyChanged()
	w.expectReply("p", "PING", "+PONG\r\n")
	w.expectReceived("a", fmt.Sprintf("-MOVED %d 10.0.0.1:1\r\n", slot.Of([]byte("k"))))
	w.expectReceived("b", "")
	w.expectReply("p", "SET other 1", "+OK\r\n")
	w.expectReceived("b", popped("other", "1"))
	w.expectNoneBlocked()
}

func TestTimeouts(t *testing.T) {
	w := newTestClients(t, nil)
	const notFloat, negative = "-ERR timeout is not a float or out of range\r\n", "-ERR timeout is negative\r\n"
	for text, want := range map[string]string{
		"x": notFloat, "": notFloat, "1x": notFloat, "nan": notFloat, "1e5000": notFloat,
		"-1": negative, "-0.5": negative, "-inf": negative, "inf": negative, "1e300": negative, "9223372036854776": negative,
	} {
		w.expectReply("a", fmt.Sprintf("TPOP k %q", text), want)
	}
	for text, want := range map[string]int64{"0": 0, "-0.0001": 0, "0.0001": 1, ".5": 500, "1.5": 1500, "2": 2000, "9223372036854775": 9223372036854775000} {
		w.expectReply("a", "TPOP k "+text, "")
		if got := w.client("a").Waiter.TimeoutMillis; got != want {
			t.Errorf("timeout %s was parsed as %d ms, want %d", text, got, want)
		}
		w.client("a").Waiter.TimeOut()
	}
}

// TestStreamLeavesWithItsSlot drops the keys of a moved slot before the blocked clients
// have been redirected.
func TestStreamLeavesWithItsSlot(t *testing.T) {
	router := make(scriptedRouter)
	w := newTestClients(t, router)
	w.expectReply("p", "XGROUP CREATE k g 0 MKSTREAM", "+OK\r\n")
	w.expectReply("a", "XREADGROUP GROUP g r BLOCK 0 STREAMS k >", "")
	s := slot.Of([]byte("k"))
	router[s] = topology.Route{Kind: topology.Moved, Addr: "10.0.0.1:1"}
	w.Store.Lock(s, w.NowMillis).Delete([]byte("k"))
	w.Store.Unlock(s)
	w.expectReply("p", "PING", "+PONG\r\n")
	w.expectReceived("a", fmt.Sprintf("-MOVED %d 10.0.0.1:1\r\n", s))
	w.expectNoneBlocked()
}
