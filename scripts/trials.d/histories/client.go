package histories

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// retryPause is the longest pause after a node refused a command without naming
// another node.
const retryPause = 4 * time.Millisecond

// maxAttempts is the number of times that a client sends an operation while no
// node serves the key. It then gives up and moves on to other keys.
const maxAttempts = 20

// answerLimit is how long a client waits before it treats an answer as lost.
const answerLimit = 10 * time.Second

// confirmMillis is how long a replica may take to confirm a write.
const confirmMillis = "1000"

// client sends operations one at a time. It retries an operation only if the
// node definitely did not execute it: a client that retried an INCR after a lost
// answer could count twice.
type client struct {
	id     int
	random *rand.Rand
	began  time.Time // start of the run
	nodes  []string
	conns  map[string]*resp.Client
	owners map[string]string // the node that owns each key, according to MOVED replies
	wait   bool              // wait for a replica to confirm each write
}

func newClient(id int, seed uint64, began time.Time, nodes []string) *client {
	return &client{
		id: id, random: rand.New(rand.NewPCG(seed, uint64(id))), began: began, nodes: nodes,
		conns: map[string]*resp.Client{}, owners: map[string]string{},
	}
}

func (c *client) close() {
	for _, conn := range c.conns {
		_ = conn.Close()
	}
}

// do executes an operation on a key. It returns done = false if no node
// accepted the operation. The operation's call time is the start of the
// accepted attempt. An error means that a server sent an invalid reply.
func (c *client) do(ctx context.Context, key string, o operation) (_ operation, done bool, err error) {
	asked := "" // the node that the last ASK redirect named
	for range maxAttempts {
		if ctx.Err() != nil {
			break
		}
		o.node = cmp.Or(asked, c.owners[key])
		if o.node == "" {
			o.node = c.nodes[c.random.IntN(len(c.nodes))]
		}
		reply, sent, err := c.attempt(key, &o, asked != "")
		asked = ""
		if err != nil {
			c.forgetOwner(key)
			if !sent {
				continue
			}
			o.ret = never // the node may have executed it
			return o, true, nil
		}
		if reply.Kind != resp.Error {
			o.answer, err = number(reply)
			o.answered = err == nil
			return o, true, err
		}
		word, rest, _ := strings.Cut(reply.Text, " ")
		_, node, _ := strings.Cut(rest, " ")
		switch {
		case word == "ASK":
			asked = node
		case word == "MOVED":
			c.owners[key] = node
		case resp.Refuses(word):
			c.forgetOwner(key)
		default:
			return o, true, reply.Err()
		}
	}
	return o, false, nil
}

// forgetOwner forgets the owner of a key, and pauses for a short random time.
func (c *client) forgetOwner(key string) {
	delete(c.owners, key)
	time.Sleep(trial.RandomDuration(c.random, retryPause))
}

// attempt sends an operation to its node, and records its call and return times.
// It returns sent = true if the node may have received the operation.
func (c *client) attempt(key string, o *operation, asking bool) (reply resp.Value, sent bool, err error) {
	conn := c.conns[o.node]
	if conn == nil {
		if conn, err = resp.Dial(o.node); err != nil {
			return reply, false, err
		}
		conn.ReadTimeout = answerLimit
		c.conns[o.node] = conn
	}
	var commands [][]string
	if asking {
		commands = append(commands, []string{"ASKING"})
	}
	commands = append(commands, o.command(key))
	o.call = time.Since(c.began)
	reply = conn.Send(commands...)[len(commands)-1]
	o.ret, err = time.Since(c.began), conn.Err
	o.confirmed = err == nil
	if c.wait && o.kind != get {
		o.confirmed = conn.Ask("WAIT", "1", confirmMillis).Text == "1"
	}
	if conn.Err != nil {
		_ = conn.Close()
		delete(c.conns, o.node)
	}
	return reply, true, err
}

// command returns the Redis command of an operation.
func (o operation) command(key string) []string {
	switch o.kind {
	case set:
		return []string{"SET", key, strconv.FormatInt(o.value, 10), "GET"}
	case incr:
		return []string{"INCR", key}
	}
	return []string{"GET", key}
}

// number returns the number in a reply, or 0 if the key does not exist.
func number(v resp.Value) (int64, error) {
	if v.Kind == resp.Null {
		return 0, nil
	}
	n, ok := v.Int()
	if !ok {
		return 0, fmt.Errorf("the answer is %q, want a number", v.Text)
	}
	return n, nil
}
