package transfer

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/resp"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// answerLimit is the longest wait for a reply. Replies with large values take
// long.
const answerLimit = 2 * time.Minute

// link is a connection that sends commands in pipelines. Only one goroutine may
// use it at a time.
type link struct {
	*nodes.Conn
	addr      string
	announced string          // address that the cluster announces
	ctx       context.Context // context of the copy; waiting reads end with it
	out       []byte          // commands to send

	used bool // the link was used before, and then kept for later use
	old  bool // the server is older than Redis 7.0, and has no PEXPIRETIME
	// sizeless is true if the server does not report the sizes of its
	// values.
	sizeless bool
	throttle *throttle // limits the speed of reading if it delays other clients; nil: no limit
}

// dial connects to a server and logs in. announced is the server's address as
// the cluster announces it.
func dial(ctx context.Context, access targets.Access, announced string) (*link, error) {
	conn, err := nodes.Connect(ctx, access, announced)
	if err != nil {
		return nil, err
	}
	conn.Patience, conn.WriteLimit = answerLimit, answerLimit
	l := &link{Conn: conn, addr: access.Dial(announced), announced: announced}
	l.use(ctx)
	return l, nil
}

// use makes the connection close when ctx ends.
func (l *link) use(ctx context.Context) {
	l.ctx = ctx
	l.Bind(ctx)
}

// queue adds a command to those that send will write.
func (l *link) queue(words ...[]byte) { l.out = resp.AppendCommand(l.out, words...) }

// send sends the commands in l.out.
func (l *link) send() error {
	err := l.Send(l.out)
	l.out = l.out[:0]
	if cap(l.out) > keptBytes {
		l.out = nil
	}
	return l.withAddr(err)
}

// keptBytes is the largest buffer that is kept for later use.
const keptBytes = 8 << 20

// withAddr returns err with the address of the server. If the copy has ended,
// it returns the reason for that instead.
func (l *link) withAddr(err error) error {
	switch {
	case err == nil:
		return nil
	case l.ctx.Err() != nil:
		return context.Cause(l.ctx)
	}
	return fmt.Errorf("node %s: %w", l.addr, err)
}

// serverError is an error reply of a server.
type serverError string

func (e serverError) Error() string { return string(e) }

// ask sends one command and returns the reply. An error reply is returned as an
// error. The reply is valid until the next call.
func (l *link) ask(args ...string) (resp.Reply, error) {
	reply, err := l.Ask(args...)
	if err == nil && reply.IsError() {
		err = fmt.Errorf("%s: %w", args[0], serverError(reply.Text))
	}
	return reply, l.withAddr(err)
}

// next returns the next complete reply. It is valid until the next call.
func (l *link) next() (resp.Reply, error) {
	reply, err := l.Next()
	return reply, l.withAddr(err)
}
