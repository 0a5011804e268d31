package node

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"regexp"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// fewer returns a fifth of n under go test -short, and n otherwise. Tests with
// the race detector use -short, since they are slow. A data race needs to occur
// only once to be detected.
func fewer(n int) int {
	if testing.Short() {
		return n / 5
	}
	return n
}

// testConfig returns the configuration of a node on a free loopback port. The
// node has its own folder, since clients can make it write files. It sends its
// data to a new replica at once.
func testConfig(t testing.TB) server.Config {
	config := server.DefaultConfig(1)
	config.Bind, config.Port, config.Dir = []string{"127.0.0.1"}, 0, t.TempDir()
	config.Primary.DelaySeconds = 0
	return config
}

// startNode runs a node in this process until the test ends, and returns its
// address. If change is not nil, it is applied to the configuration.
func startNode(t testing.TB, change func(*server.Config)) string {
	t.Helper()
	return startLogged(t, change, nil)
}

// startLogged is like startNode, but gives the node a logger.
func startLogged(t testing.TB, change func(*server.Config), log *slog.Logger) string {
	t.Helper()
	config := testConfig(t)
	if change != nil {
		change(&config)
	}
	return startConfigured(t, Config{Server: config, Log: log})
}

// startConfigured runs a node with the given configuration until the test ends,
// and returns its address.
func startConfigured(t testing.TB, c Config) string {
	t.Helper()
	n := newNode(t, c)
	peer.Run(t, n.Run)
	return n.Addr()
}

var lockedByAnother = regexp.MustCompile("another node uses this file|another server writes")

// newNode opens a node, once its ports and its files are free. While a parallel test starts
// a process, the child holds copies of all descriptors, and so keeps a closed listener or lock alive.
func newNode(t testing.TB, c Config) (n *Node) {
	t.Helper()
	testkit.Eventually(t, func() (err error) {
		n, err = New(c)
		if err != nil && !errors.Is(err, syscall.EADDRINUSE) && !lockedByAnother.MatchString(err.Error()) {
			t.Fatal(err)
		}
		return err
	})
	return n
}

// client is a test's connection to a server.
type client struct {
	t      testing.TB
	conn   resp.Conn
	redial func() // replaces conn; nil: the server has no reason to close it
}

func dial(t testing.TB, addr string) *client {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	c := &client{t: t, conn: resp.Conn{Conn: conn}}
	c.renewDeadline()
	return c
}

// renewDeadline gives the next exchange its own time. So a poll gives up before its
// connection does, and says what it has waited for.
func (c *client) renewDeadline() {
	_ = c.conn.SetDeadline(time.Now().Add(testkit.Timeout)) // on a closed connection, the exchange fails too
}

// closeWrite closes the sending direction of the connection.
func (c *client) closeWrite() {
	if half, ok := c.conn.Conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
}

func (c *client) send(raw []byte) {
	c.t.Helper()
	c.renewDeadline()
	if _, err := c.conn.Write(raw); err != nil {
		c.t.Fatalf("write: %v", err)
	}
}

// reply returns the next reply as the server has sent it. It returns "" if the
// server has closed the connection.
func (c *client) reply() string {
	c.t.Helper()
	reply, err := c.conn.Next()
	broken, onNetwork := errors.AsType[net.Error](err)
	switch {
	case err == nil:
		return string(reply.Raw)
	case errors.Is(err, io.EOF), onNetwork && !broken.Timeout():
		return ""
	}
	c.t.Fatalf("no reply: %v", err)
	return ""
}

// do splits line into the words of a command, sends the command, and returns
// the raw reply.
func (c *client) do(line string) string {
	c.t.Helper()
	words, ok := resp.SplitWords([]byte(line), nil)
	if !ok {
		c.t.Fatalf("unbalanced quotes: %s", line)
	}
	c.send(resp.AppendCommand(nil, words...))
	return c.reply()
}

// expect sends a command, and fails if the raw reply differs from want.
func (c *client) expect(line, want string) {
	c.t.Helper()
	if got := c.do(line); got != want {
		c.t.Fatalf("%s: %q, want %q", line, got, want)
	}
}

// bulk returns s as a raw bulk string.
func bulk(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }
