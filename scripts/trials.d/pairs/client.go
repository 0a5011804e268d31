package pairs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial/ledger"
)

// errRefused means that a request has failed for a reason that the round's
// features explain. It may have taken effect.
var errRefused = errors.New("refused")

// maxRedirections limits how often a request follows MOVED or ASK. While a slot
// changes its owner, the nodes may point at each other.
const maxRedirections = 4

// session holds a connection to each primary, and follows redirections. Only one
// goroutine may use it at a time.
type session struct {
	*round
	conns map[string]*resp.Client
	addr  string // where the next request goes
}

func (r *round) newSession() *session {
	return &session{round: r, conns: map[string]*resp.Client{}, addr: r.primaries[0].Addr}
}

func (s *session) close() {
	for _, conn := range s.conns {
		_ = conn.Close()
	}
}

// send sends commands to one server in one write, and returns their replies.
func (s *session) send(ctx context.Context, addr string, commands ...[]string) (replies []resp.Value, err error) {
	conn := s.conns[addr]
	if conn == nil {
		if conn, err = resp.Dial(addr); err != nil {
			return nil, s.broken(commands, err)
		}
		s.conns[addr] = conn
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if replies, err = exchange(conn, commands, time.Now().Add(s.stall)); err != nil {
		_ = conn.Close()
		delete(s.conns, addr)
		return nil, s.broken(commands, err)
	}
	s.replies.Add(int64(len(replies)))
	return replies, nil
}

func exchange(conn *resp.Client, commands [][]string, deadline time.Time) ([]resp.Value, error) {
	var frames []byte
	for _, command := range commands {
		frames = resp.AppendCommand(frames, command...)
	}
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if _, err := conn.Write(frames); err != nil {
		return nil, err
	}
	replies := make([]resp.Value, len(commands))
	for i := range replies {
		reply, err := conn.Next()
		if err != nil {
			return nil, err
		}
		if replies[i], err = resp.Decode(reply.Raw); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

// broken judges the failure of a connection.
func (s *session) broken(commands [][]string, err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("stalled: no reply to %.40q within %v", commands, s.stall)
	case s.persists(): // servers are restarted
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	return fmt.Errorf("%.40q: %w", commands, err)
}

// do sends commands for one slot, and returns the last reply. After a redirection
// it repeats all of them, so they must be a transaction or be idempotent.
func (s *session) do(ctx context.Context, commands ...[]string) (resp.Value, error) {
	addr, sent := s.addr, commands
	for range maxRedirections {
		replies, err := s.send(ctx, addr, sent...)
		if err != nil {
			return resp.Value{}, err
		}
		message := firstError(replies)
		switch words := strings.Fields(message); {
		case message == "":
			return replies[len(replies)-1], nil
		case words[0] == "MOVED":
			s.addr = words[2]
			addr, sent = words[2], commands
		case words[0] == "ASK":
			addr, sent = words[2], slices.Concat([][]string{{"ASKING"}}, commands)
		case s.explains(message):
			return resp.Value{}, fmt.Errorf("%w: %s", errRefused, message)
		default:
			return resp.Value{}, fmt.Errorf("%.40q: %s", commands, message)
		}
	}
	return resp.Value{}, fmt.Errorf("%w: too many redirections", errRefused)
}

// ask works like do, for one command.
func (s *session) ask(ctx context.Context, args ...string) (resp.Value, error) {
	return s.do(ctx, args)
}

// insist repeats a command until it is not refused. repeated reports whether it
// may have taken effect more than once.
func (s *session) insist(ctx context.Context, args ...string) (reply resp.Value, repeated bool, err error) {
	errWait := s.await(ctx, func() error {
		reply, err = s.ask(ctx, args...)
		if !errors.Is(err, errRefused) {
			return nil
		}
		repeated = true
		return fmt.Errorf("%.40q: %w", args, err)
	})
	if errWait != nil {
		err = errWait
	}
	return reply, repeated, err
}

// firstError returns the first error among replies and their elements, or "".
func firstError(replies []resp.Value) string {
	for _, reply := range replies {
		if reply.Err() != nil {
			return reply.Text
		}
		if message := firstError(reply.Elems); message != "" {
			return message
		}
	}
	return ""
}

// client runs a feature, and remembers what the servers have confirmed to it.
type client struct {
	*session
	feature *feature
	number  int
	random  *rand.Rand
	steps   int // operations or events that were begun

	counters [2]ledger.Counter
	kept     []string // keys that must exist
	fleeting []fleetingKey
	cached   int // number of confirmed keys that may be evicted
	anyType  *peer.Load
	waiters  []*session // connections for blocking commands
}

func (r *round) newClient(number int, f *feature) *client {
	c := &client{session: r.newSession(), feature: f, number: number, random: rand.New(rand.NewPCG(r.seed, uint64(number)))}
	for i := range c.counters {
		c.counters[i].Key = c.key("counter", i)
	}
	return c
}

func (c *client) close() {
	c.session.close()
	for _, w := range c.waiters {
		w.close()
	}
}

// key returns the name of a key that only this client writes.
func (c *client) key(kind string, i int) string {
	name := fmt.Sprintf("%s:%d:%d", kind, c.number, i)
	if c.clustered() {
		return tagMoving + name
	}
	return name
}

// sharedKeys is the number of keys that all clients read, in different orders.
const sharedKeys = 4

// sharedKey returns the name of a shared key. Without a cluster, each has a slot
// of its own.
func (d draw) sharedKey(i int) string {
	if d.clustered() {
		return fmt.Sprintf("%sshared:%d", tagFirst, i)
	}
	return fmt.Sprintf("shared:%d", i)
}

func (c *client) anySharedKey() string { return c.sharedKey(c.random.IntN(sharedKeys)) }

// readBack checks the client's counters and the keys that must exist.
func (c *client) readBack(ctx context.Context) error {
	for i := range c.counters {
		k := &c.counters[i]
		reply, _, err := c.insist(ctx, "GET", k.Key)
		if err != nil {
			return err
		}
		if err := k.Saw(reply.Text); err != nil {
			return err
		}
	}
	if len(c.kept) == 0 {
		return nil
	}
	reply, _, err := c.insist(ctx, append([]string{"EXISTS"}, c.kept...)...)
	if n, _ := reply.Int(); err == nil && int(n) != len(c.kept) {
		return fmt.Errorf("lost writes: only %d of %d keys such as %s exist", n, len(c.kept), c.kept[0])
	}
	return err
}
