package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
)

// pipeline encodes commands as arrays, so that they can run in one turn.
func pipeline(lines ...string) string {
	var text []byte
	for _, line := range lines {
		words := strings.Fields(line)
		text = resp.AppendArray(text, len(words))
		for _, word := range words {
			text = resp.AppendBulk(text, word)
		}
	}
	return string(text)
}

// words reads a reply or a message, and returns its elements with spaces
// between them. After an error, it returns "".
func (c *testClient) words() string {
	line, err := c.in.ReadString('\n')
	if err != nil {
		c.t.Errorf("read: %v", err)
		return ""
	}
	line = strings.TrimSuffix(line, "\r\n")
	switch line[0] {
	case '$':
		text, _ := c.in.ReadString('\n')
		return strings.TrimSuffix(text, "\r\n")
	case '*', '>', '%':
		n, _ := strconv.Atoi(line[1:])
		if line[0] == '%' {
			n *= 2
		}
		var elements []string
		for range n {
			elements = append(elements, c.words())
		}
		return strings.Join(elements, " ")
	}
	return line[1:]
}

// messagesPrecedeLaterReplies publishes a message in the round in which its
// subscriber sends a command. If the message followed the end of the
// subscription, the client would take it for its next reply.
func messagesPrecedeLaterReplies(t *testing.T, start starter) {
	deliver := command.Command{Name: "tdeliver", Arity: 1, Flags: command.WhenSubscribed, Run: func(c *command.Context) {
		c.Deliver([]byte("c"), []byte("m"), false)
		c.OK()
	}}
	s := start(t, 1, command.Config{Commands: []command.Command{deliver}})
	for _, test := range []struct{ proto, send, want string }{
		{"2", "TDELIVER, UNSUBSCRIBE", "OK, message c m, unsubscribe c 0"},
		{"2", "TDELIVER, RESET", "OK, message c m, RESET"},
		{"2", "TDELIVER, PING x, UNSUBSCRIBE c", "OK, message c m, pong x, unsubscribe c 0"},
		{"3", "TDELIVER, PUBLISH c own", "OK, message c m, message c own, 1"},
		{"3", "MULTI, TDELIVER, UNSUBSCRIBE, EXEC", "OK, QUEUED, QUEUED, message c m, OK unsubscribe c 0"},
	} {
		c := s.connect(t)
		c.send(pipeline("HELLO "+test.proto, "SUBSCRIBE c"))
		c.words()
		c.words()
		c.send(pipeline(append(strings.Split(test.send, ", "), "RESET")...))
		var got []string
		for range strings.Split(test.want, ", ") {
			got = append(got, c.words())
		}
		if next := c.words(); strings.Join(got, ", ") != test.want || next != "RESET" {
			t.Errorf("%s: got %q, then %q; want %s, then RESET", test.send, got, next, test.want)
		}
	}
}

// keepMoving changes the number of active loops again and again, until stop is
// called.
func (s *Server) keepMoving() (stop func()) {
	var stopped atomic.Bool
	var moving sync.WaitGroup
	moving.Go(func() {
		for active := 1; !stopped.Load(); active = active%len(s.loops) + 1 {
			s.spread(active)
		}
	})
	return func() {
		stopped.Store(true)
		moving.Wait()
	}
}

// subscribersComeAndGo lets clients subscribe and unsubscribe while messages
// are published and connections change their loops. Every delivery that PUBLISH
// counts must arrive, within a subscription.
func subscribersComeAndGo(t *testing.T, start starter) {
	s := start(t, 4, command.Config{})
	const publishers, subscribers, rounds, together = 2, 4, 20, 8
	defer s.keepMoving()()
	var counted, heard atomic.Int64
	var done atomic.Bool
	var publishing, listening sync.WaitGroup
	for range publishers {
		c := s.connect(t)
		publishing.Go(func() {
			for !done.Load() && !t.Failed() {
				c.send(strings.Repeat(pipeline("PUBLISH c m"), together))
				for range together {
					n, _ := strconv.Atoi(c.words())
					counted.Add(int64(n))
				}
			}
		})
	}
	for range subscribers {
		c := s.connect(t)
		reply := func(line string) string {
			c.send(pipeline(line))
			got := c.words()
			for ; line == "UNSUBSCRIBE" && got == "message c m"; got = c.words() {
				heard.Add(1)
			}
			return got
		}
		listening.Go(func() {
			for range rounds {
				got := []string{reply("SUBSCRIBE c"), reply("UNSUBSCRIBE"), reply("PING")}
				if want := []string{"subscribe c 1", "unsubscribe c 0", "PONG"}; !slices.Equal(got, want) {
					t.Errorf("got %q, want %q", got, want)
					return
				}
			}
		})
	}
	listening.Wait()
	done.Store(true)
	publishing.Wait()
	if counted.Load() != heard.Load() {
		t.Errorf("PUBLISH counted %d deliveries, and %d messages arrived", counted.Load(), heard.Load())
	}
}

// subscribersSeeOneOrder publishes on several loops at once. All subscribers
// must get the messages in the same order.
func subscribersSeeOneOrder(t *testing.T, start starter) {
	const loops, subscribers, messages = 4, 8, 500
	s := start(t, loops, command.Config{})
	var listeners, publishers []*testClient
	for range subscribers {
		c := s.connect(t)
		c.ask("SUBSCRIBE c0 c1", 12)
		listeners = append(listeners, c)
	}
	for range loops {
		c := s.connect(t)
		c.ask("PING", 1)
		publishers = append(publishers, c)
	}
	s.spread(loops)
	var working sync.WaitGroup
	for i, c := range publishers {
		var lines []string
		for n := range messages {
			lines = append(lines, fmt.Sprintf("PUBLISH c%d %d.%d", n%2, i, n))
		}
		working.Go(func() { c.send(pipeline(lines...)) })
	}
	working.Wait()
	for n := range loops * messages {
		want := listeners[0].words()
		for _, c := range listeners[1:] {
			if got := c.words(); got != want || got == "" {
				t.Fatalf("message %d is %q for one subscriber and %q for another", n, want, got)
			}
		}
	}
}
