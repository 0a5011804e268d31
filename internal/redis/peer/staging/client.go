package staging

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"slotbench/internal/redis/resp"
)

// maxRedirects is the default of ioredis and redis-py.
const maxRedirects = 16

// client is the application's cluster client. It follows redirects, and repeats nothing else, so
// that the account has every error. It keeps no map of slots, and starts where a key was at first.
type client struct {
	addrs    []string       // a node of each shard
	sent     []atomic.Int64 // requests by shard
	readOnly bool           // its connections send READONLY
	conns    map[string]*resp.Client
}

// do sends commands to the node that has a key, and returns the last reply or the first error.
func (c *client) do(key string, commands ...[]string) (resp.Value, error) {
	shard := shardOf(key, len(c.addrs))
	c.sent[shard].Add(1)
	addr := c.addrs[shard]
	var asking [][]string
	for range maxRedirects {
		reply, err := c.send(addr, slices.Concat(asking, commands))
		if err == nil {
			return reply, nil
		}
		words := strings.Fields(err.Error())
		switch words[0] {
		case "MOVED":
			asking = nil
		case "ASK":
			asking = [][]string{{"ASKING"}}
		default:
			return reply, err
		}
		addr = words[2]
	}
	return resp.Value{}, errors.New("REDIRECTS without end")
}

func (c *client) send(addr string, commands [][]string) (last resp.Value, err error) {
	conn := c.conns[addr]
	if conn == nil {
		if conn, err = resp.Dial(addr); err != nil {
			return last, fmt.Errorf("CONNECTION %w", err)
		}
		c.conns[addr] = conn
		conn.Ask("AUTH", adminPassword)
		if c.readOnly {
			conn.Ask("READONLY")
		}
	}
	replies := conn.Send(commands...)
	if conn.Err != nil {
		_ = conn.Close()
		delete(c.conns, addr)
		return last, fmt.Errorf("CONNECTION %w", conn.Err)
	}
	for _, last = range replies {
		if last.Err() != nil {
			break
		}
	}
	return last, last.Err()
}

func (c *client) close() {
	for _, conn := range c.conns {
		_ = conn.Close()
	}
}
