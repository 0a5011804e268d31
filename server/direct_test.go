package server

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
)

// encoded returns a command in the form that the fast path needs.
func encoded(args ...string) string { return string(resp.AppendCommand(nil, args...)) }

func bulkOf(value string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(value), value) }

func randomValue(seed byte, size int) string {
	value := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(value)
	return string(value)
}

// expectBytes reads replies that are too long to be printed.
func (c *testClient) expectBytes(want string) {
	c.t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(c.in, got); err != nil || string(got) != want {
		c.t.Fatalf("wrong replies: got %d of %d bytes (%v)", n, len(want), err)
	}
}

// connectWithValue returns a client that has stored a value under the key k, and
// whose next GET takes the fast path.
func (s *Server) connectWithValue(t *testing.T, value string) *testClient {
	t.Helper()
	c := s.connect(t)
	c.send(encoded("GET", "k") + encoded("SET", "k", value))
	c.expect("$-1", "+OK")
	return c
}

// largeValuesAreRepliedAsRead changes a value after a GET, in the same pipeline and from
// another client, while the reader has read nothing.
func largeValuesAreRepliedAsRead(t *testing.T, start starter) {
	for _, size := range []int{command.LargeValueBytes - 1, command.LargeValueBytes, writeBytesPerTurn - 11, 6 << 20} {
		s := start(t, 1, command.Config{})
		first, second := randomValue(1, size), randomValue(2, size)
		reader, writer := s.connectWithValue(t, first), s.connect(t)
		get := encoded("GET", "k")
		reader.send(get + get + encoded("SETRANGE", "k", "0", "new") + get + encoded("APPEND", "k", "end") + get + encoded("SET", "done", "1"))
		testkit.Until(t, "the pipeline has run", func() bool { return writer.ask("EXISTS done", 1)[0] == ":1" })
		writer.send(encoded("SET", "k", second+"END") + get + encoded("DEL", "k") + encoded("SET", "k", second))
		writer.expectBytes("+OK\r\n" + bulkOf(second+"END") + ":1\r\n+OK\r\n")

		changed := "new" + first[len("new"):]
		reader.expectBytes(bulkOf(first) + bulkOf(first) + fmt.Sprintf(":%d\r\n", size) +
			bulkOf(changed) + fmt.Sprintf(":%d\r\n", size+len("end")) + bulkOf(changed+"end") + "+OK\r\n")
		reader.send(encoded("GET", "done") + get)
		reader.expectBytes(bulkOf("1") + bulkOf(second))
	}
}

// largeValuesWaitForTheirChanges reads a value in the round in which it has changed. No byte of
// it may leave before the change is stored.
func largeValuesWaitForTheirChanges(t *testing.T, start starter) {
	var running atomic.Pointer[Server]
	var sentWhenStored atomic.Int64
	s := start(t, 1, command.Config{
		Journal: journal.New(0, 0),
		Attach:  func(d *command.Dispatcher) { d.RecordChanges(true); d.ReadJournal(true) },
		BeforeReplies: func() error {
			if s := running.Load(); s != nil {
				sentWhenStored.Store(s.loops[0].bytesOut.Load())
			}
			return nil
		},
	})
	running.Store(s)
	value := randomValue(1, command.LargeValueBytes)
	c := s.connectWithValue(t, value)
	c.send(encoded("CLIENT", "REPLY", "SKIP") + encoded("APPEND", "k", "end") + encoded("GET", "k"))
	c.expectBytes(bulkOf(value + "end"))
	if got, want := sentWhenStored.Load(), int64(len("$-1\r\n+OK\r\n")); got != want {
		t.Errorf("%d bytes had been sent when the change was stored, want %d", got, want)
	}
}

// largeValuesCountForTheOutputLimit asks for more than the limit allows, but for less than the socket takes.
func largeValuesCountForTheOutputLimit(t *testing.T, start starter) {
	s := start(t, 1, command.Config{})
	c := s.connectWithValue(t, randomValue(1, 70_000))
	c.expectReply(t, `CONFIG SET client-output-buffer-limit "normal 100000 0 0"`, "+OK")
	c.send(strings.Repeat(encoded("GET", "k"), 2))
	if got, _ := io.ReadAll(c.in); len(got) > 0 || s.outputLimitHits.Load() != 1 {
		t.Errorf("got %d bytes, and %d clients were closed; want 0 and 1", len(got), s.outputLimitHits.Load())
	}
}

func TestALargeValueIsCountedButNotCopied(t *testing.T) {
	testkit.Linux(t, "only the epoll engine sends from the store")
	s := startServer(t, 1, command.Config{Journal: journal.New(0, 0), BeforeReplies: func() error { return nil }})
	if s.engine != "epoll" {
		t.Skip("the system refuses epoll")
	}
	value := randomValue(1, command.LargeValueBytes)
	c := s.connectWithValue(t, value)
	c.send(encoded("GET", "k"))
	c.expectBytes(bulkOf(value))
	want := int64(len("$-1\r\n+OK\r\n" + bulkOf(value)))
	keys := s.dispatcher.Store
	s.onLoops(func(l *loop) {
		if ofLoop, ofSlot := l.bytesOut.Load(), keys.Account(keys.Count().Of([]byte("k"))).BytesOut; ofLoop != want || ofSlot != want {
			t.Errorf("the loop counts %d bytes and the slot %d, want %d", ofLoop, ofSlot, want)
		}
		if buffered := l.conns[0].guess.bytes; buffered >= len(value) {
			t.Errorf("%d bytes went through the connection's buffer", buffered)
		}
	})
}

// narrowSocket takes a limited number of bytes.
type narrowSocket struct {
	socket
	roomBytes int // connEnded: the connection has ended
	got       []byte
}

func (k *narrowSocket) sendParts(parts bulkParts) int {
	if k.roomBytes == connEnded {
		return connEnded
	}
	all := slices.Concat(parts[:]...)
	k.got = all[:min(len(all), k.roomBytes)]
	return len(k.got)
}

// stoppedLoop returns a loop that no goroutine runs, and which may send values early.
func stoppedLoop() *loop {
	d := command.NewDispatcher(command.Config{Store: store.NewArena(slot.DefaultCount, 1), Journal: journal.New(0, 0)})
	return &loop{server: &Server{dispatcher: d}, config: new(DefaultConfig(1)), context: new(command.Context)}
}

func TestTheUnsentRestOfAValueIsCopied(t *testing.T) {
	const reply = "$10\r\n0123456789\r\n"
	l := stoppedLoop()
	for roomBytes := 1; roomBytes <= len(reply); roomBytes++ {
		socket, value := &narrowSocket{roomBytes: roomBytes}, []byte("0123456789")
		c := &conn{socket: socket}
		out, sentBytes := l.sendValue(c, value, nil)
		clear(value)
		if string(socket.got)+string(out) != reply || sentBytes != roomBytes || c.repliedBytes != roomBytes || !c.dirty {
			t.Errorf("room for %d bytes: sent %q, kept %q; counted %d and %d, dirty %v", roomBytes, socket.got, out, sentBytes, c.repliedBytes, c.dirty)
		}
	}
}

func TestWhenAValueIsNotSentEarly(t *testing.T) {
	for name, prepare := range map[string]func(*loop, *conn){
		"the socket is full":        func(_ *loop, c *conn) { c.socket = &narrowSocket{} },
		"the connection has ended":  func(_ *loop, c *conn) { c.socket = &narrowSocket{roomBytes: connEnded} },
		"a reply is in the buffer":  func(_ *loop, c *conn) { c.out = []byte("+OK\r\n") },
		"a reply is in the backlog": func(_ *loop, c *conn) { c.backlog.bytes = 1 },
		"two loops are active":      func(l *loop, _ *conn) { l.server.active.Store(2) },
		"the node needs a lease":    func(l *loop, _ *conn) { l.server.dispatcher.Lease = func(time.Time) bool { return true } },
		"the soft limit is low":     func(l *loop, _ *conn) { l.config.Output.SoftBytes = 100_000 },
		"storing has failed":        func(l *loop, _ *conn) { l.failure = io.ErrShortWrite },
		"a replica lacks a change": func(l *loop, _ *conn) {
			l.server.feeders.Store(&[]*loop{l})
			l.server.dispatcher.Journal.Append([]byte("change"))
		},
	} {
		l, socket := stoppedLoop(), &narrowSocket{roomBytes: 100}
		c := &conn{socket: socket}
		prepare(l, c)
		out, sentBytes := l.sendValue(c, []byte("value"), c.out)
		if sentBytes != 0 || socket.got != nil || !bytes.Equal(out, c.out) || c.closed {
			t.Errorf("%s: sent %q, kept %q, counted %d, closed %v", name, socket.got, out, sentBytes, c.closed)
		}
	}
}
