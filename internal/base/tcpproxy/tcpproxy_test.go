package tcpproxy_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/testkit"
)

// serve starts a server that answers each line with its name and the line. It
// closes a connection after the line "quit".
func serve(t *testing.T, name string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	t.Cleanup(func() { _ = listener.Close() })
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer conn.Close()
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if _, err := io.WriteString(conn, name+" "+lines.Text()+"\n"); err != nil || lines.Text() == "quit" {
						return
					}
				}
			})
		}
	})
	return listener.Addr().String()
}

type client struct {
	t *testing.T
	net.Conn
	replies *bufio.Reader
}

func dial(t *testing.T, p *tcpproxy.Proxy) client {
	t.Helper()
	conn, err := net.Dial("tcp", p.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return client{t, conn, bufio.NewReader(conn)}
}

func (c client) send(line string) { _, _ = io.WriteString(c, line+"\n") }

// next returns the next reply, "silent" if none comes in time, or "closed".
func (c client) next(within time.Duration) string {
	_ = c.SetReadDeadline(time.Now().Add(within))
	line, err := c.replies.ReadString('\n')
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "silent"
	case err != nil:
		return "closed"
	}
	return line[:len(line)-1]
}

func (c client) expect(want string) {
	c.t.Helper()
	within := testkit.Timeout
	if want == "silent" {
		within = 30 * time.Millisecond
	}
	if got := c.next(within); got != want {
		c.t.Fatalf("got %q, want %q", got, want)
	}
}

func (c client) ask(line, want string) {
	c.t.Helper()
	c.send(line)
	c.expect(want)
}

func TestLastReplyArrivesBeforeTheClose(t *testing.T) {
	c := dial(t, testkit.Proxy(t, serve(t, "a"), tcpproxy.Options{}))
	c.ask("quit", "a quit")
	c.expect("closed")
}

func TestCutSetTargetAndRefuse(t *testing.T) {
	other := serve(t, "b")
	p := testkit.Proxy(t, serve(t, "a"), tcpproxy.Options{})
	first := dial(t, p)
	first.ask("1", "a 1")
	p.SetTarget(other)
	first.ask("2", "a 2")
	p.Cut()
	first.expect("closed")
	second := dial(t, p)
	second.ask("3", "b 3")
	p.Refuse()
	second.expect("closed")
	dial(t, p).ask("4", "closed")
}

func TestFreezeLosesNothing(t *testing.T) {
	p := testkit.Proxy(t, serve(t, "a"), tcpproxy.Options{})
	c := dial(t, p)
	p.Freeze()
	c.ask("1", "silent")
	c.ask("2", "silent")
	p.Thaw()
	c.expect("a 1")
	c.expect("a 2")

	p.Freeze()
	c.ask("3", "silent")
	p.Close()
	c.expect("closed")
}

func TestCloseEndsADelay(t *testing.T) {
	p := testkit.Proxy(t, serve(t, "a"), tcpproxy.Options{Delay: time.Hour})
	c := dial(t, p)
	c.ask("1", "silent")
	p.Close()
	c.expect("closed")
}

func TestHooks(t *testing.T) {
	admit := make(chan bool, 1)
	release := make(chan struct{})
	p := testkit.Proxy(t, serve(t, "a"), tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Hold = func(ctx context.Context) {
			select {
			case <-release:
			case <-ctx.Done():
			}
		}
		conn.Requests = func(_ context.Context, to io.Writer, from io.Reader) {
			for lines := bufio.NewScanner(from); lines.Scan(); {
				_, _ = to.Write(append(bytes.ToUpper(lines.Bytes()), '\n'))
			}
		}
		return <-admit
	}})
	admit <- false
	dial(t, p).expect("closed")
	admit <- true
	c := dial(t, p)
	c.ask("x", "silent")
	close(release)
	c.expect("a X")
}
