// Package peer starts real servers, so that tests can compare slotbench with
// them. If none is installed, it skips the test. It also generates commands for
// such tests, and runs slotbench's own servers within the test process.
//
// A test of what differs between servers runs on all of [Servers], with [Each].
//
// It shows the servers' logs when a test fails, forms clusters ([Cluster]), and repeats a manual
// failover (Promote). Keep the default node timeout, or take [DetectionMillis] if the test waits
// for a failure to be detected.
package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/busport"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// startLimit is how long a server may take to start, to accept a connection or
// to reply. It is generous, to allow for a busy machine.
const startLimit = testkit.Timeout

// StartTwemproxy starts twemproxy before some servers, until the test ends. It skips
// the test if the program is not installed.
func StartTwemproxy(t testing.TB, servers ...string) (addr string) {
	t.Helper()
	binary := findDaemon(t, "nutcracker")
	return startOnFreePort(t, binary, func(port int) []string {
		pool := fmt.Sprintf("pool:\n  listen: 127.0.0.1:%d\n  redis: true\n  servers:\n", port)
		for _, server := range servers {
			pool += "    - " + server + ":1\n"
		}
		path := filepath.Join(t.TempDir(), "nutcracker.yml")
		if err := os.WriteFile(path, []byte(pool), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"--conf-file", path, "--stats-addr", "127.0.0.1", "--stats-port", strconv.Itoa(testkit.Port(t))}
	})
}

// StartHAProxy starts HAProxy before a server, until the test ends. It skips the test if
// the program is not installed.
func StartHAProxy(t testing.TB, server string) (addr string) {
	t.Helper()
	return startOnFreePort(t, findDaemon(t, "haproxy"), func(port int) []string {
		const config = "global\n maxconn 200\n nbthread 1\nlisten redis\n bind 127.0.0.1:%d\n" +
			" timeout connect 1m\n timeout client 1m\n timeout server 1m\n server one %s\n"
		path := filepath.Join(t.TempDir(), "haproxy.cfg")
		if err := os.WriteFile(path, fmt.Appendf(nil, config, port, server), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"-db", "-f", path}
	})
}

// StartKvrocks is like Start but starts Kvrocks. It skips the test if the program is not
// installed.
func StartKvrocks(t testing.TB) (addr string) {
	t.Helper()
	return startOnFreePort(t, findDaemon(t, "kvrocks"), func(port int) []string {
		return []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", t.TempDir(), "--workers", "1"}
	})
}

// findDaemon returns the path of a program. If it is not installed, it skips the test.
func findDaemon(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + name) // Debian's place, which is not in every user's PATH
	}
	if err != nil {
		t.Skipf("%s not found: %v; install it with scripts/peers", name, err)
	}
	return path
}

func start(t testing.TB, command []string, args []string) (addr string) {
	t.Helper()
	return startOnFreePort(t, command[0], func(port int) []string {
		own := []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir", t.TempDir(),
			// With the default, everysec, a server on a busy disk answers up to two seconds
			// before it writes, and a test that reads its append-only file misses changes.
			"--appendfsync", "no"}
		return slices.Concat(command[1:], own, args)
	})
}

// StartCommand is like [Server.Start], for a command line that takes the options of redis-server.
func StartCommand(t testing.TB, command ...string) (addr string) {
	t.Helper()
	return start(t, command, nil)
}

// startOnFreePort starts a program with the arguments for a port, and waits until it
// listens there.
func startOnFreePort(t testing.TB, binary string, args func(port int) []string) (addr string) {
	t.Helper()
	var waiver []string
	for range 5 { // another process may take the port first
		port := testkit.Port(t)
		addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
		cmd := exec.Command(binary, append(args(port), waiver...)...)
		var output bytes.Buffer
		cmd.Stdout, cmd.Stderr = &output, &output
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		ended := make(chan struct{})
		go func() {
			_ = cmd.Wait() // the exit code does not matter
			close(ended)
		}()
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			<-ended
			if t.Failed() {
				t.Logf("the log of %s ends:\n%s", addr, lastLines(output.String()))
			}
		})
		if awaitListening(addr, ended) {
			return addr
		}
		t.Logf("%s on port %d: %s", binary, port, output.String())
		waiver = append(waiver, busport.Waiver(cmd.Args, output.String())...)
	}
	t.Fatalf("%s failed to start", binary)
	return ""
}

// loggedLines is how much of a server's log a failed test shows.
const loggedLines = 12

// lastLines returns the end of a server's log.
func lastLines(log string) string {
	lines := slices.Collect(strings.Lines(log))
	return strings.Join(lines[max(0, len(lines)-loggedLines):], "")
}

// serves reports whether a server closes a connection that its client has ended. That it
// listens is not enough: a cluster node exits afterwards if the port of its bus is taken.
// A PING would show in the server's statistics.
func serves(addr string) bool {
	conn, err := net.DialTimeout("tcp", addr, time.Second)
	if err != nil {
		return false
	}
	defer conn.Close()
	err = errors.Join(conn.SetDeadline(time.Now().Add(startLimit)), conn.(*net.TCPConn).CloseWrite())
	if err == nil {
		_, err = io.Copy(io.Discard, conn)
	}
	return err == nil
}

// awaitListening waits until the server serves connections. It returns false if
// the server exits first or startLimit passes.
func awaitListening(addr string, ended <-chan struct{}) bool {
	limit := time.After(startLimit)
	for {
		if serves(addr) {
			return true
		}
		select {
		case <-ended:
			return false
		case <-limit:
			return false
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Conn is a connection to a server.
type Conn struct {
	t    testing.TB
	conn resp.Conn

	frames []byte
	last   []string // the last command that was sent, for messages
}

// Dial connects to a server. The connection is closed at the end of the test.
func Dial(t testing.TB, addr string) *Conn {
	t.Helper()
	conn, err := net.DialTimeout("tcp", addr, startLimit)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &Conn{t: t, conn: resp.Conn{Conn: conn}}
}

// Do sends a command and returns its raw reply.
func (c *Conn) Do(args ...string) []byte {
	c.t.Helper()
	c.Send(args)
	return c.Receive()
}

// Send sends commands without waiting. Call Receive once for each of them.
func (c *Conn) Send(commands ...[]string) {
	c.t.Helper()
	if err := c.conn.SetDeadline(time.Now().Add(startLimit)); err != nil {
		c.t.Fatal(err)
	}
	c.frames = c.frames[:0]
	for _, args := range commands {
		c.frames = resp.AppendCommand(c.frames, args...)
	}
	c.last = commands[len(commands)-1]
	if _, err := c.conn.Write(c.frames); err != nil {
		c.t.Fatalf("%q: %v", c.last, err)
	}
}

// Receive returns the next raw reply to the commands passed to Send.
func (c *Conn) Receive() []byte {
	c.t.Helper()
	reply, err := c.conn.Next()
	if err != nil {
		c.t.Fatalf("reading a reply (last command sent: %q): %v", c.last, err)
	}
	return bytes.Clone(reply.Raw)
}

// AwaitClosed waits until the server closes the connection, without a further reply.
func (c *Conn) AwaitClosed() {
	c.t.Helper()
	if reply, err := c.conn.Next(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		c.t.Fatalf("after %q: got %q, %v; want a closed connection", c.last, reply.Raw, err)
	}
}

// Value sends a command and returns its reply as a tree.
func (c *Conn) Value(args ...string) resp.Value {
	c.t.Helper()
	v, err := resp.Decode(c.Do(args...))
	if err != nil {
		c.t.Fatalf("%q: %v", args, err)
	}
	return v
}

// Text returns the text of the reply to a command. The test fails if the reply
// is an error.
func (c *Conn) Text(args ...string) string {
	c.t.Helper()
	v := c.Value(args...)
	if err := v.Err(); err != nil {
		c.t.Fatalf("%q: %v", args, err)
	}
	return v.Text
}

// endLimit is how long an in-process server may take to
// stop.
const endLimit = time.Minute

// Run runs a server in the test process until the returned function is called
// or the test ends. The run function must return nil soon after its context is
// canceled.
func Run(t testing.TB, run func(context.Context) error) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx) }()
	end = sync.OnceFunc(func() {
		cancel()
		select {
		case err := <-ended:
			if err != nil {
				t.Errorf("the server ended with %v", err)
			}
		case <-time.After(endLimit):
			t.Error("the server did not stop after its context was canceled")
		}
	})
	t.Cleanup(end)
	return end
}

// Await repeats a command until its raw reply contains text, and returns that
// reply. It fails the test after testkit.Timeout.
func (c *Conn) Await(text string, args ...string) (reply string) {
	c.t.Helper()
	testkit.Eventually(c.t, func() error {
		if reply = string(c.Do(args...)); !strings.Contains(reply, text) {
			return fmt.Errorf("%q still answers %.2000q, want %q", args, reply, text)
		}
		return nil
	})
	return reply
}

// AwaitChange repeats a command while its raw reply begins with prefix, and
// returns the first other reply. It fails the test after testkit.Timeout.
func (c *Conn) AwaitChange(prefix string, args ...string) (reply string) {
	c.t.Helper()
	testkit.Until(c.t, fmt.Sprintf("%q no longer answers %q", args, prefix), func() bool {
		reply = string(c.Do(args...))
		return !strings.HasPrefix(reply, prefix)
	})
	return reply
}
