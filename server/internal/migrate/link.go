package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
)

// Limits of the connections to targets.
const (
	// maxIdleLinks is the largest number of idle links that are kept for the
	// next MIGRATE.
	maxIdleLinks = 64
	// idleLimit is how long an idle link is kept.
	idleLimit = 10 * time.Second
	// maxReplyBytes is the largest size of the answer to a RESTORE.
	maxReplyBytes = 64 << 10
	readBytes     = 4 << 10
)

// identity describes the target of a link. A request may use an idle link only
// if all these properties are the same.
type identity struct {
	addr           string
	db             int64
	auth           bool
	user, password string
}

// link is a connection to a target. It is authenticated, and its database is
// selected.
type link struct {
	id      identity
	conn    net.Conn
	answers resp.Conn // reads from conn through a batchedReader
	cached  bool      // the link was idle, and the target has not answered since: it may have closed the link
	expiry  *time.Timer
	release func() bool // stops Mover.Close from closing conn

	expected int // minimum number of bytes that a read waits for; see link.expect
}

// close closes the connection.
func (l *link) close() {
	l.release()
	_ = l.conn.Close()
}

// errSend marks the errors of link.send.
var errSend = errors.New("send")

// send writes commands.
func (l *link) send(frames []byte, timeout time.Duration) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return fmt.Errorf("%w: %w", errSend, err)
	}
	if _, err := l.conn.Write(frames); err != nil {
		return fmt.Errorf("%w: %w", errSend, err)
	}
	return nil
}

// shortestAnswer is the length of "+OK\r\n". An error is longer.
const shortestAnswer = 5

// expect makes the next read wait until the given number of answers has
// arrived, if the system supports this. Otherwise both ends would wake up for
// every few answers, which costs more than the answers themselves.
func (l *link) expect(answers int) {
	if least := max(1, answers*shortestAnswer-l.answers.Buffered()); least != max(1, l.expected) {
		l.expected = least
		wakeAfter(l.conn, least)
	}
}

// receive returns the next answer. It is valid until the next call.
func (l *link) receive(timeout time.Duration) (resp.Reply, error) {
	l.answers.ReadTimeout = timeout
	return l.answers.Next()
}

// batchedReader is the connection of a link. Its reads wait for several
// answers: see link.expect.
type batchedReader struct {
	net.Conn
	link *link
}

// Read reads answers. If fewer answers than expected have arrived by the
// deadline, it returns those that have.
func (w batchedReader) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if w.link.expected > 1 && isTimeout(err) {
		w.link.expected = 1
		wakeAfter(w.Conn, 1)
		if err := w.SetReadDeadline(time.Now().Add(lastLook)); err != nil {
			return 0, err
		}
		return w.Conn.Read(p)
	}
	return n, err
}

// lastLook is the timeout for reading answers that have already arrived.
const lastLook = 10 * time.Millisecond

// holdsMore reports whether any data is buffered beyond the last answer.
func (l *link) holdsMore() bool { return l.answers.Buffered() > 0 }

func isTimeout(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }

// prepare authenticates a new link and selects its database. The text of any
// error is MIGRATE's reply.
func (l *link) prepare(timeout time.Duration) error {
	var commands [][]byte
	if l.id.auth && l.id.user != "" {
		commands = append(commands, resp.AppendCommand(nil, "AUTH", l.id.user, l.id.password))
	} else if l.id.auth {
		commands = append(commands, resp.AppendCommand(nil, "AUTH", l.id.password))
	}
	if l.id.db != 0 {
		commands = append(commands, resp.AppendCommand(nil, "SELECT", fmt.Sprint(l.id.db)))
	}
	if len(commands) > 0 && l.send(slices.Concat(commands...), timeout) != nil {
		return errWriting
	}
	for range commands {
		reply, err := l.receive(timeout)
		if err != nil {
			return errWriting
		}
		if reply.Kind != resp.Simple {
			return errRefused(reply.Text)
		}
	}
	return nil
}

// take returns an idle link to the request's target, or a new one. The text of
// any error is MIGRATE's reply.
func (m *Mover) take(r command.Migration) (*link, error) {
	id := identity{addr: r.Addr, db: r.DB, auth: r.AUTH, user: r.User, password: r.Password}
	if l := m.removeIdle(func(l *link) bool { return l.id == id }); l != nil {
		l.expiry.Stop()
		l.cached = true
		return l, nil
	}
	ctx, cancel := context.WithTimeout(m.open, r.Timeout)
	defer cancel()
	conn, err := m.Dial(ctx, "tcp", r.Addr)
	if err != nil {
		return nil, errWriting
	}
	l := &link{id: id, conn: conn, release: context.AfterFunc(m.open, func() { _ = conn.Close() })}
	l.answers = resp.Conn{Conn: batchedReader{conn, l}, ReadBytes: readBytes, MaxBytes: maxReplyBytes}
	if err := l.prepare(r.Timeout); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// put keeps a link for later requests, for up to idleLimit.
func (m *Mover) put(l *link) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.open.Err() != nil || len(m.idle) == maxIdleLinks || l.holdsMore() {
		l.close()
		return
	}
	m.idle = slices.Insert(m.idle, 0, l)
	l.expiry = time.AfterFunc(idleLimit, func() {
		if m.removeIdle(func(idle *link) bool { return idle == l }) != nil {
			l.close()
		}
	})
}

// removeIdle removes the first idle link that matches, and returns it. It
// returns nil if there is none.
func (m *Mover) removeIdle(matches func(*link) bool) *link {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := slices.IndexFunc(m.idle, matches)
	if at < 0 {
		return nil
	}
	l := m.idle[at]
	m.idle = slices.Delete(m.idle, at, at+1)
	return l
}
