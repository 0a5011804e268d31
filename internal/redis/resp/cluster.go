package resp

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
)

// Cluster sends commands to the nodes that own their keys. It follows redirects.
// It retries a command only if it is certain that no node has executed it. Only
// one goroutine may use it.
type Cluster struct {
	nodes  []string
	conns  map[string]*Client
	owners map[slot.Slot]string // the owners that redirects have named
}

// NewCluster returns a client for a cluster. nodes contains the addresses of
// some or all of its nodes. Close closes its connections.
func NewCluster(nodes []string) *Cluster {
	return &Cluster{nodes: nodes, conns: map[string]*Client{}, owners: map[slot.Slot]string{}}
}

// ErrUnanswered means that it is unknown whether a command was executed.
var ErrUnanswered = errors.New("the connection ended before the answer")

// refusals lists the error codes that guarantee that a command had no effect.
var refusals = []string{"CLUSTERDOWN", "TRYAGAIN", "LOADING", "MASTERDOWN", "READONLY", "UNBLOCKED"}

// Refuses reports whether an error with this first word means that the command
// had no effect, so that it can be sent again, to any node.
func Refuses(word string) bool { return slices.Contains(refusals, word) }

// longestPause is the maximum delay between two attempts.
const longestPause = 4 * time.Millisecond

// Ask sends a command to the owner of key, retrying until a node executes it,
// and returns the reply. If Ask returns ctx's error, no node has executed the
// command. If the connection breaks, Ask returns ErrUnanswered.
func (c *Cluster) Ask(ctx context.Context, key string, args ...string) (Value, error) {
	replies, err := c.AskTogether(ctx, key, args)
	return replies[0], err
}

// AskTogether is like Ask but sends several commands, such as a write followed
// by WAIT. A single node executes them in order.
func (c *Cluster) AskTogether(ctx context.Context, key string, commands ...[]string) ([]Value, error) {
	none := make([]Value, len(commands))
	at, asking := slot.Of([]byte(key)), ""
	for ctx.Err() == nil {
		addr := cmp.Or(asking, c.owners[at])
		if addr == "" {
			addr = c.nodes[rand.IntN(len(c.nodes))]
		}
		conn := c.conns[addr]
		if conn == nil {
			var err error
			if conn, err = Dial(addr); err != nil {
				asking = ""
				c.pause(at)
				continue
			}
			c.conns[addr] = conn
		}
		sent := commands
		if asking != "" {
			sent = append([][]string{{"ASKING"}}, commands...)
		}
		replies := conn.Send(sent...)
		replies = replies[len(sent)-len(commands):]
		asking = ""
		if conn.Err != nil {
			_ = conn.Close() // the connection is broken
			delete(c.conns, addr)
			c.pause(at)
			return none, ErrUnanswered
		}
		reply := replies[0]
		words := strings.Fields(reply.Text)
		redirect, to := Redirect([]byte(reply.Text), addr)
		switch {
		case reply.Kind != Error || len(words) == 0:
			return replies, nil
		case redirect == "ASK":
			asking = to
		case redirect == "MOVED":
			c.owners[at] = to
		case Refuses(words[0]):
			c.pause(at)
		default:
			return replies, nil
		}
	}
	return none, ctx.Err()
}

// pause forgets the owner of a slot and sleeps briefly.
func (c *Cluster) pause(at slot.Slot) {
	delete(c.owners, at)
	time.Sleep(rand.N(longestPause))
}

// Close closes all connections.
func (c *Cluster) Close() {
	for _, conn := range c.conns {
		_ = conn.Close() // no command is pending
	}
}

// Redirect parses an error that names the node to ask, such as "MOVED 3999
// 127.0.0.1:6381" or "ASK 3999 127.0.0.1:6381". It returns the first word and
// the address. word is "" for any other error.
//
// The from parameter is the address of the node that sent the error. If the
// error contains only a port, the host is taken from that address.
func Redirect(text []byte, from string) (word, addr string) {
	words := strings.Fields(string(text))
	if len(words) < 3 || words[0] != "MOVED" && words[0] != "ASK" {
		return "", ""
	}
	host, port, found := strings.CutLast(words[2], ":") // Redis writes an IPv6 address without brackets
	if !found {
		return "", ""
	}
	host = strings.Trim(host, "[]")
	if host == "" || host == "?" {
		host, _, _ = net.SplitHostPort(from)
	}
	return words[0], net.JoinHostPort(host, port)
}
