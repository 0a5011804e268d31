package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// startServer returns a server on loopback that runs until the test ends.
func startServer(t *testing.T, loops int, commands command.Config) *Server {
	t.Helper()
	return startOn(t, EngineAuto, loops, commands)
}

// startOn works like startServer, with a given engine.
func startOn(t *testing.T, engine string, loops int, commands command.Config) *Server {
	t.Helper()
	config := DefaultConfig(1)
	config.Engine = engine
	config.Bind, config.Port, config.Loops = []string{"127.0.0.1"}, 0, loops
	s, err := Listen(config, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	s.ungoverned = true
	if commands.Store == nil {
		commands.Store = store.NewArena(slot.DefaultCount, 1)
	}
	peer.Run(t, func(ctx context.Context) error { return s.Run(ctx, commands) })
	testkit.Until(t, "a loop is active, and so all loops exist", func() bool { return s.active.Load() > 0 })
	return s
}

// activate sets the number of active loops, as the governor would.
func (s *Server) activate(active int) { s.rearrange(decision{active, make([]float64, len(s.loops))}) }

// testClient is a connection that sends inline commands.
type testClient struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func (s *Server) connect(t *testing.T) *testClient {
	t.Helper()
	conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port())))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testkit.Timeout))
	return &testClient{t, conn, bufio.NewReader(conn)}
}

func (c *testClient) send(text string) {
	if _, err := io.WriteString(c.conn, text); err != nil {
		c.t.Errorf("write: %v", err)
	}
}

func (c *testClient) expect(lines ...string) (ok bool) {
	c.t.Helper()
	for _, want := range lines {
		got, err := c.in.ReadString('\n')
		if err != nil || got != want+"\r\n" {
			c.t.Errorf("got %q (%v), want %q", got, err, want)
			return false
		}
	}
	return true
}

// connectionsChangeLoops moves connections between loops while they work. No
// reply may be lost, repeated or sent to the wrong client.
func connectionsChangeLoops(t *testing.T, start starter) {
	s := start(t, 3, command.Config{})
	const clients, rounds = 12, 100
	var working sync.WaitGroup
	for i := range clients {
		c := s.connect(t)
		working.Go(func() {
			for round := range rounds {
				key := fmt.Sprintf("k%d", i)
				c.send(fmt.Sprintf("SET %s %d\r\nINCR %s\r\nCLIENT GETNAME\r\nGET %s\r\n", key, round, key, key))
				n := strconv.Itoa(round + 1)
				if !c.expect("+OK", ":"+n, "$-1", "$"+strconv.Itoa(len(n)), n) {
					t.Errorf("client %d stopped in round %d", i, round)
					return
				}
			}
		})
	}
	stop := make(chan struct{})
	moved := make(chan struct{})
	go func() {
		defer close(moved)
		for active := 1; ; active = active%3 + 1 {
			select {
			case <-stop:
				return
			default:
			}
			s.activate(active)
			s.EachClient(func(*command.Client) bool { return false }) // returns after a round of every loop
		}
	}()
	working.Wait()
	close(stop)
	<-moved
	if n := s.clients.Load(); n != clients {
		t.Errorf("the server counts %d connections, want %d", n, clients)
	}
}

// parkedConnection marks a key as being moved to another node. A write to the
// key must wait, and so must all later commands of its connection. Reads and
// other connections must continue.
func parkedConnection(t *testing.T, start starter) {
	flights := new(command.Flights)
	s := start(t, 1, command.Config{Flights: flights})
	writer, reader := s.connect(t), s.connect(t)
	writer.send("SET k 1\r\n")
	writer.expect("+OK")
	keys := [][]byte{[]byte("k")}
	flights.Begin(keys)
	writer.send("GET k\r\nINCR k\r\nGET k\r\nset \"x\\x41\" 5\r\nPING\r\n")
	writer.expect("$1", "1") // reads do not wait
	for s.waiting.Load() != 1 {
		reader.send("GET k\r\n")
		reader.expect("$1", "1")
	}
	writer.send("PING again\r\n")
	reader.send("SET other 1\r\nGET k\r\n")
	reader.expect("+OK", "$1", "1")
	flights.End(keys)
	writer.expect(":2", "$1", "2", "+OK", "+PONG", "$5", "again")
	reader.send("GET xA\r\n")
	reader.expect("$1", "5")

	// A client that only waits for a step of background work does not count as blocked.
	s.dispatcher.Store.Step(slot.Of(keys[0]), 0, func(store.Table) {
		writer.send("PING\r\nINCR k\r\n")
		writer.expect("+PONG") // sent after the turn that has parked INCR
		if n := s.waiting.Load(); n != 0 {
			t.Errorf("%d clients count as blocked", n)
		}
	})
	writer.expect(":3")

	// The client disconnects while its command still waits.
	flights.Begin(keys)
	writer.send("INCR k\r\n")
	for s.waiting.Load() != 1 {
		reader.send("PING\r\n")
		reader.expect("+PONG")
	}
	writer.conn.Close()
	flights.End(keys)
	for s.clients.Load() != 1 {
		reader.send("PING\r\n")
		reader.expect("+PONG")
	}
}

// pausedClientHangsUp disconnects while a pause holds its pop, which must then take nothing.
func pausedClientHangsUp(t *testing.T, start starter) {
	s := start(t, 1, command.Config{})
	admin, gone := s.connect(t), s.connect(t)
	admin.send("RPUSH jobs a\r\nCLIENT PAUSE 3600000 WRITE\r\n")
	admin.expect(":1", "+OK")
	gone.send("BLPOP jobs 0\r\n")
	testkit.Until(t, "the pop is paused", func() bool { return s.waiting.Load() == 1 })
	gone.conn.Close()
	testkit.Until(t, "its client is gone", func() bool { return s.clients.Load() == 1 && s.waiting.Load() == 0 })
	admin.send("CLIENT UNPAUSE\r\n")
	admin.expect("+OK")
	admin.send("LLEN jobs\r\n")
	admin.expect(":1")
	if n := s.waiting.Load(); n != 0 {
		t.Errorf("%d clients count as blocked", n)
	}
}

func TestSoftOutputLimit(t *testing.T) {
	limit := OutputLimit{HardBytes: 100, SoftBytes: 10, SoftSeconds: 2}
	c := &conn{out: make([]byte, 50)}
	for _, step := range []struct {
		nowMillis int64
		bytes     int
		want      bool
	}{{1000, 50, false}, {3000, 50, false}, {3001, 50, true}, {4000, 5, false}, {5000, 50, false}, {7000, 50, false}, {7001, 50, true}, {7002, 101, true}} {
		c.out = make([]byte, step.bytes)
		if got := c.tooSlow(limit, step.nowMillis); got != step.want {
			t.Errorf("tooSlow with %d bytes at %d ms = %v, want the opposite", step.bytes, step.nowMillis, got)
		}
	}
}
