package plane

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/server/internal/gossip"
)

// recorder is a Handler that records the events.
type recorder struct {
	t      testing.TB
	events chan string
	stall  chan struct{} // if set, Receive waits until this channel is closed

	mu   sync.Mutex
	last gossip.Link
}

func (r *recorder) number() gossip.Link {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	return r.last
}

func (r *recorder) Accepted(remote, local string) gossip.Link {
	n := r.number()
	r.events <- fmt.Sprintf("%d accepted from %s at %s", n, remote, local)
	return n
}
func (r *recorder) Linked(n gossip.Link, local string) {
	r.events <- fmt.Sprintf("%d linked at %s", n, local)
}
func (r *recorder) Unlinked(n gossip.Link) { r.events <- fmt.Sprintf("%d unlinked", n) }
func (r *recorder) Receive(n gossip.Link, m *gossip.Message) {
	if r.stall != nil {
		<-r.stall
	}
	r.events <- fmt.Sprintf("%d received %s", n, m.Payload)
}

// expect waits for the next event, and checks that it is the wanted one.
func (r *recorder) expect(want string) {
	r.t.Helper()
	select {
	case got := <-r.events:
		if got != want {
			r.t.Fatalf("%s, want %s", got, want)
		}
	case <-time.After(testkit.Timeout):
		r.t.Fatalf("timed out waiting for an event, want %s", want)
	}
}

// open opens a bus on a free port until the end of the test. It returns the
// port.
func open(t testing.TB, r *recorder) (*Links, int) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r.t, r.events = t, make(chan string, 1000)
	links := OpenLinks([]net.Listener{l}, r, slog.New(slog.NewTextHandler(io.Discard, nil)))
	t.Cleanup(links.Close)
	return links, l.Addr().(*net.TCPAddr).Port
}

func publication(text string) *gossip.Message {
	return &gossip.Message{Type: gossip.Publish, Sender: ids[0], Channel: []byte("c"), Payload: []byte(text)}
}

func send(links *Links, m *gossip.Message, to ...gossip.Link) {
	var e gossip.Effects
	for _, link := range to {
		e.Send = append(e.Send, gossip.Send{Link: link, Message: m})
	}
	links.Do(&e)
}

func TestLinks(t *testing.T) {
	var a, b recorder
	atA, _ := open(t, &a)
	atB, port := open(t, &b)
	one, two := a.number(), a.number()
	atA.Do(&gossip.Effects{Dial: []gossip.Dial{{Link: one, Host: "127.0.0.1", Port: port}}})
	a.expect("1 linked at 127.0.0.1")
	b.expect("1 accepted from 127.0.0.1 at 127.0.0.1")
	atA.Do(&gossip.Effects{Dial: []gossip.Dial{{Link: two, Host: "127.0.0.1", Port: port}}})
	a.expect("2 linked at 127.0.0.1")
	b.expect("2 accepted from 127.0.0.1 at 127.0.0.1")

	large := strings.Repeat("x", 1<<20)
	for _, text := range []string{"first", large, "last"} {
		send(atA, publication(text), one)
		b.expect("1 received " + text)
	}
	send(atB, publication("back"), 1, 2)
	for range 2 { // the two messages may arrive in any order
		if got := <-a.events; got != "1 received back" && got != "2 received back" {
			t.Errorf("unexpected event %q", got)
		}
	}
	if sent, received := atA.Traffic(), atB.Traffic(); sent.Sent != 3 || received.Received != 3 || received.BytesReceived < 1<<20 || sent.BytesSent != received.BytesReceived {
		t.Errorf("sent %+v, received %+v", sent, received)
	}

	// A node that closes a link gets no more events for it. The other node gets
	// one event.
	atA.Do(&gossip.Effects{Close: []gossip.Link{one}, Send: []gossip.Send{{Link: one, Message: publication("late")}}})
	b.expect("1 unlinked")
	atB.Close()
	a.expect("2 unlinked")
	atA.Do(&gossip.Effects{Dial: []gossip.Dial{{Link: 3, Host: "127.0.0.1", Port: port}, {Link: 4, Host: "", Port: port}}})
	for range 2 {
		if got := <-a.events; got != "3 unlinked" && got != "4 unlinked" {
			t.Errorf("unexpected event %q", got)
		}
	}
	atA.Close()
	if len(a.events)+len(b.events) > 0 {
		t.Errorf("got %d and %d extra events, want none", len(a.events), len(b.events))
	}
}

// TestBrokenLink sends malformed data. A message with a wrong version must be
// skipped, but bytes that are not a message must close the link.
func TestBrokenLink(t *testing.T) {
	var a recorder
	links, port := open(t, &a)
	conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	a.expect("1 accepted from 127.0.0.1 at 127.0.0.1")
	broken := AppendMessage(nil, publication("broken"))
	broken[atVersion] = 9
	for _, frame := range [][]byte{broken, AppendMessage(nil, publication("good")), []byte("PING\r\nPING\r\n")} {
		if _, err := conn.Write(frame); err != nil {
			t.Fatal(err)
		}
	}
	a.expect("1 received good")
	a.expect("1 unlinked")
	if got := links.Traffic().Refused; got != 2 {
		t.Errorf("%d messages refused, want 2", got)
	}
}

// TestSlowNode checks that the link to a node that does not read is closed when
// its send queue overflows.
func TestSlowNode(t *testing.T) {
	var a recorder
	slow := recorder{stall: make(chan struct{})}
	atA, _ := open(t, &a)
	_, port := open(t, &slow)
	defer close(slow.stall)
	atA.LimitQueues(1 << 20)
	atA.Do(&gossip.Effects{Dial: []gossip.Dial{{Link: 1, Host: "127.0.0.1", Port: port}}})
	a.expect("1 linked at 127.0.0.1")
	m := publication(strings.Repeat("x", 200<<10))
	for atA.Traffic().Overflowed == 0 {
		send(atA, m, 1)
		runtime.Gosched()
	}
	a.expect("1 unlinked")
}

// In TestClosedWhileAccepted, the machine closes a link while the handler's
// Accepted method is still running. The connection must be closed, too.
func TestClosedWhileAccepted(t *testing.T) {
	var links *Links
	ready := make(chan struct{})
	h := &closesAtOnce{ready: ready, do: func(e *gossip.Effects) { links.Do(e) }}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	links = OpenLinks([]net.Listener{l}, h, slog.New(slog.NewTextHandler(io.Discard, nil)))
	close(ready)
	defer links.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if err := conn.SetDeadline(time.Now().Add(testkit.Timeout)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("Read returned %v, want EOF from a closed link", err)
	}
}

type closesAtOnce struct {
	recorder
	ready <-chan struct{}
	do    func(*gossip.Effects)
}

func (h *closesAtOnce) Accepted(string, string) gossip.Link {
	<-h.ready
	h.do(&gossip.Effects{Close: []gossip.Link{1}})
	return 1
}
