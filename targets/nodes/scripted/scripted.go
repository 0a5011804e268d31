// Package scripted simulates nodes for tests. A test can provide every reply
// itself, or use simulated Dragonfly nodes, which imitate replies recorded from
// a real server.
package scripted

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// Answer returns the raw reply to a command. The name and subcommand are in
// upper case, the other words unchanged. Only one goroutine at a time calls it.
type Answer func(node int, words []string) []byte

// withSubcommands lists the commands that have subcommands.
var withSubcommands = []string{"CLIENT", "CLUSTER", "CONFIG", "DFLYCLUSTER", "SENTINEL", "XGROUP"}

// Cluster is a set of nodes that listen for connections.
type Cluster struct {
	Nodes []slot.Node

	mu        sync.Mutex
	answer    Answer
	refusal   Answer           // if not nil, the nodes have Dragonfly's transactions; see transaction.reply
	hangUp    string           // the command after whose reply a connection is closed
	conns     map[net.Conn]int // node of each connection; nil: the nodes accept no more connections
	listeners []net.Listener
}

// Start makes each node listen on its own port of the loopback interface, until
// the test ends. The nodes have the ids "node-0", "node-1" …
func Start(t testing.TB, nodes int, answer Answer) *Cluster {
	t.Helper()
	return start(t, nodes, answer, nil)
}

func start(t testing.TB, nodes int, answer, refusal Answer) *Cluster {
	t.Helper()
	c := &Cluster{answer: answer, refusal: refusal, conns: map[net.Conn]int{}}
	for i := range nodes {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		reservePort(t, listener)
		addr := listener.Addr().(*net.TCPAddr)
		c.Nodes = append(c.Nodes, slot.Node{ID: "node-" + strconv.Itoa(i), Host: "127.0.0.1", Port: addr.Port})
		c.listeners = append(c.listeners, listener)
		go c.accept(listener, i)
	}
	t.Cleanup(c.stop)
	return c
}

// reservePort keeps a connection to a listener open until the test ends. While a node is
// away, the system then gives its port to no other test, whose node would answer in its place.
func reservePort(t testing.TB, listener net.Listener) {
	t.Helper()
	dial := func() (net.Conn, error) { return net.Dial("tcp", listener.Addr().String()) }
	for _, open := range []func() (net.Conn, error){dial, listener.Accept} {
		conn, err := open()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
}

// Leave closes a node's connections and makes it refuse new ones.
func (c *Cluster) Leave(node int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.listeners[node].Close()
	for conn, to := range c.conns {
		if to == node {
			_ = conn.Close()
		}
	}
}

// Return makes a node listen on its port again after Leave. reservePort has kept the port.
func (c *Cluster) Return(t testing.TB, node int) {
	t.Helper()
	listener, err := net.Listen("tcp", c.Nodes[node].Addr())
	if err != nil {
		t.Fatalf("the node's port was taken: %v", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.listeners[node] = listener
	go c.accept(listener, node)
}

// Answers replaces the function that returns the replies.
func (c *Cluster) Answers(answer Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answer = answer
}

// HangUpAfter makes the nodes close a connection once they have answered the
// given command on it.
func (c *Cluster) HangUpAfter(command string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hangUp = command
}

// stop closes all connections and refuses new ones.
func (c *Cluster) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, listener := range c.listeners {
		_ = listener.Close()
	}
	for conn := range c.conns {
		_ = conn.Close()
	}
	c.conns = nil
}

func (c *Cluster) accept(listener net.Listener, node int) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		c.mu.Lock()
		if c.conns == nil {
			c.mu.Unlock()
			_ = conn.Close()
			return
		}
		c.conns[conn] = node
		c.mu.Unlock()
		go c.serve(conn, node)
	}
}

// serve answers the commands of one connection in order.
func (c *Cluster) serve(conn net.Conn, node int) {
	defer conn.Close()
	commands := resp.Conn{Conn: conn} // a command has the form of an array reply
	var multi transaction
	for {
		command, err := commands.Next()
		if err != nil || command.Len < 1 {
			return
		}
		var words []string
		for word := range resp.List(command.Raw) {
			words = append(words, string(word.Text))
		}
		words[0] = strings.ToUpper(words[0])
		if len(words) > 1 && slices.Contains(withSubcommands, words[0]) {
			words[1] = strings.ToUpper(words[1])
		}
		c.mu.Lock()
		reply := c.reply(&multi, node, words)
		last := words[0] == c.hangUp
		c.mu.Unlock()
		if _, err := conn.Write(reply); err != nil || last {
			return
		}
	}
}

// reply returns a node's reply to a command on the connection that multi belongs to.
func (c *Cluster) reply(multi *transaction, node int, words []string) []byte {
	run := func(words []string) []byte { return c.answer(node, words) }
	if c.refusal == nil {
		return run(words)
	}
	return multi.reply(words, c.refusal(node, words), run)
}

// Unknown returns the error for an unknown command.
func Unknown(words []string) []byte {
	return resp.AppendError(nil, "ERR unknown command or subcommand '"+strings.Join(words[:min(2, len(words))], " ")+"'")
}

// OK returns the reply +OK.
func OK() []byte { return resp.AppendSimple(nil, "OK") }

// List returns an array reply with the given raw replies.
func List(replies ...[]byte) []byte {
	return append(resp.AppendArray(nil, len(replies)), slices.Concat(replies...)...)
}

// Fields returns an array reply of alternating names and values.
func Fields(texts ...string) []byte { return resp.AppendCommand(nil, texts...) }
