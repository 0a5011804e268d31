package server

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

// ask sends an inline command and returns the lines of its answer.
func (c *testClient) ask(line string, lines int) []string {
	c.t.Helper()
	c.send(line + "\r\n")
	got := make([]string, lines)
	for i := range got {
		text, err := c.in.ReadString('\n')
		if err != nil {
			c.t.Errorf("%s: %v", line, err)
			return got
		}
		got[i] = strings.TrimSuffix(text, "\r\n")
		if strings.HasPrefix(got[i], "*-1") || got[i] == "_" {
			return got[:i+1]
		}
	}
	return got
}

// spread activates n event loops and distributes the connections among them.
func (s *Server) spread(n int) {
	s.activate(n)
	s.EachClient(func(*command.Client) bool { return false })
}

// transactionsAreAtomic moves money between accounts in several slots, in
// transactions on several loops. Meanwhile, other clients read all accounts in
// one transaction. The sum must always be right. One of the readers runs on a
// goroutine outside the event loops.
func transactionsAreAtomic(t *testing.T, start starter) {
	s := start(t, 3, command.Config{})
	const accounts, writers, readers, rounds = 8, 4, 3, 60
	setup := s.connect(t)
	for i := range accounts {
		setup.ask(fmt.Sprintf("SET account:%d 1000", i), 1)
	}
	var conns []*testClient
	for range writers + readers {
		conns = append(conns, s.connect(t))
		conns[len(conns)-1].ask("PING", 1)
	}
	s.spread(3)
	var working sync.WaitGroup
	for w, c := range conns[:writers] {
		random := rand.New(rand.NewPCG(uint64(w), 1))
		working.Go(func() {
			for range rounds {
				from, to, n := random.IntN(accounts), random.IntN(accounts), random.IntN(50)
				c.send(fmt.Sprintf("MULTI\r\nDECRBY account:%d %d\r\nINCRBY account:%d %d\r\nEXEC\r\n", from, n, to, n))
				c.ask("PING", 7) // replies: OK, QUEUED twice, the array header, two numbers, PONG
			}
		})
	}
	for r, c := range conns[writers:] {
		working.Go(func() {
			for range rounds {
				c.send("MULTI\r\n")
				lines := 1 + accounts + 1 + 2*accounts
				for i := range accounts {
					c.send(fmt.Sprintf("GET account:%d\r\n", i))
				}
				if r == 0 {
					c.send("KEYS none\r\n")
					lines += 2
				}
				got := c.ask("EXEC", lines)
				sum := 0
				for i := range accounts {
					at := len(got) - 2*accounts + 2*i + 1
					if r == 0 {
						at--
					}
					n, err := strconv.Atoi(got[at])
					if err != nil {
						t.Errorf("line %d of %q is not a number", at, got)
						return
					}
					sum += n
				}
				if sum != accounts*1000 {
					t.Errorf("a reader sees a sum of %d, want %d", sum, accounts*1000)
					return
				}
			}
		})
	}
	working.Wait()
}

// watchedIncrementsAreNotLost increments a counter by GET and SET under
// WATCH, on several connections and loops.
func watchedIncrementsAreNotLost(t *testing.T, start starter) {
	s := start(t, 3, command.Config{})
	const clients, rounds = 6, 60
	var conns []*testClient
	for range clients {
		conns = append(conns, s.connect(t))
		conns[len(conns)-1].ask("PING", 1)
	}
	conns[0].ask("SET counter 0", 1)
	s.spread(3)
	var working sync.WaitGroup
	for _, c := range conns {
		working.Go(func() {
			for range rounds {
				for done := false; !done; {
					c.ask("WATCH counter", 1)
					n, _ := strconv.Atoi(c.ask("GET counter", 2)[1])
					c.ask("MULTI", 1)
					c.ask(fmt.Sprintf("SET counter %d", n+1), 1)
					done = len(c.ask("EXEC", 2)) == 2
				}
			}
		})
	}
	working.Wait()
	if got := conns[0].ask("GET counter", 2)[1]; got != strconv.Itoa(clients*rounds) {
		t.Errorf("the counter is %s, want %d", got, clients*rounds)
	}
}

// queuesBetweenLoops passes elements through blocked clients on several loops.
// Each element must be received once.
func queuesBetweenLoops(t *testing.T, start starter) {
	s := start(t, 3, command.Config{})
	const consumers, producers, each = 5, 3, 100
	var conns []*testClient
	for range consumers + producers {
		conns = append(conns, s.connect(t))
		conns[len(conns)-1].ask("PING", 1)
	}
	s.spread(3)
	var mu sync.Mutex
	seen := map[string]int{}
	var producing, consuming sync.WaitGroup
	for _, c := range conns[:consumers] {
		consuming.Go(func() {
			for {
				got := c.ask("BLPOP queue other 0", 5)
				if got[4] == "end" || got[4] == "" {
					return
				}
				mu.Lock()
				seen[got[4]]++
				mu.Unlock()
			}
		})
	}
	for p, c := range conns[consumers:] {
		producing.Go(func() {
			for i := range each {
				c.ask(fmt.Sprintf("RPUSH %s %d-%d", []string{"queue", "other"}[i%2], p, i), 1)
			}
		})
	}
	producing.Wait()
	for range consumers {
		conns[consumers].ask("RPUSH other end", 1) // the last element for each consumer
	}
	consuming.Wait()
	if len(seen) != producers*each {
		t.Errorf("%d elements were received, want %d", len(seen), producers*each)
	}
	for element, times := range seen {
		if times != 1 {
			t.Errorf("%s was received %d times, want once", element, times)
		}
	}
}

// blockedClientsHangUp closes many connections that wait for keys.
func blockedClientsHangUp(t *testing.T, start starter) {
	s := start(t, 2, command.Config{})
	const clients = 1000
	control := s.connect(t)
	var conns []net.Conn
	for i := range clients {
		c := s.connect(t)
		c.send(fmt.Sprintf("BLPOP all own:%d 0\r\n", i))
		conns = append(conns, c.conn)
	}
	blocked := func() string {
		control.ask("INFO clients", 1)
		for {
			line, err := control.in.ReadString('\n')
			if err != nil || strings.HasPrefix(line, "blocked_clients:") {
				for end := ""; end != "\r\n"; end, err = control.in.ReadString('\n') {
					if err != nil {
						t.Fatal(err)
					}
				}
				return strings.TrimSpace(strings.TrimPrefix(line, "blocked_clients:"))
			}
		}
	}
	testkit.Until(t, "all clients are blocked", func() bool { return blocked() == strconv.Itoa(clients) })
	for _, c := range conns {
		c.Close()
	}
	testkit.Until(t, "the blocked clients are gone", func() bool { return blocked() == "0" && s.clients.Load() == 1 })
	if got := control.ask("RPUSH all x", 1)[0]; got != ":1" {
		t.Errorf("RPUSH = %s, want :1", got)
	}
	if got := control.ask("LLEN all", 1)[0]; got != ":1" {
		t.Errorf("LLEN = %s, want :1; a disconnected client must not pop the element", got)
	}
}

// subscriberThatNeverReads checks that the server disconnects a subscriber with
// too much pending output, and that the other subscribers receive all messages
// in order.
func subscriberThatNeverReads(t *testing.T, start starter) {
	s := start(t, 2, command.Config{})
	control := s.connect(t)
	control.ask(`CONFIG SET client-output-buffer-limit "pubsub 1mb 0 0"`, 1)
	stalled, listener, publisher := s.connect(t), s.connect(t), s.connect(t)
	stalled.ask("SUBSCRIBE c", 6)
	listener.ask("SUBSCRIBE c", 6)
	if tcp, ok := stalled.conn.(*net.TCPConn); ok {
		_ = tcp.SetReadBuffer(4096)
	}
	s.spread(2)
	payload := strings.Repeat("x", 8000)
	heard := 0
	for n := 0; s.outputLimitHits.Load() == 0; n++ {
		if n == 20_000 {
			t.Fatal("the server did not disconnect a subscriber that never reads")
		}
		publisher.ask(fmt.Sprintf("PUBLISH c %d-%s", n, payload), 1)
		got := listener.ask("", 7)
		if !strings.HasPrefix(got[6], fmt.Sprintf("%d-", n)) {
			t.Fatalf("message %d = %.20q, want it to begin with its number", n, got[6])
		}
		heard++
	}
	if got := publisher.ask("PUBLISH c last", 1)[0]; got != ":1" && got != ":2" {
		t.Errorf("PUBLISH = %s, want :1 or :2", got)
	}
	if n := s.outputLimitHits.Load(); n != 1 || heard == 0 {
		t.Errorf("%d clients were closed after %d messages, want one", n, heard)
	}
}

// queuedCommandsAreBounded checks that a client is closed when its transaction
// keeps growing.
func queuedCommandsAreBounded(t *testing.T, start starter) {
	s := start(t, 1, command.Config{})
	c := s.connect(t)
	c.ask("CONFIG SET client-query-buffer-limit 1mb", 1)
	c.ask("MULTI", 1)
	line := "SET k " + strings.Repeat("x", 60_000) + "\r\n"
	_ = c.conn.SetWriteDeadline(time.Now().Add(testkit.Timeout))
	for range 1000 {
		if _, err := c.conn.Write([]byte(line)); err != nil {
			break
		}
	}
	testkit.Until(t, "the client is disconnected", func() bool { return s.clients.Load() == 0 })
	if n := s.queryLimitHits.Load(); n != 1 {
		t.Errorf("%d clients were disconnected at the query buffer limit, want 1", n)
	}
}
