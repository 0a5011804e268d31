package server

import (
	"cmp"
	"slices"
	"time"

	"slotbench/server/internal/command"
)

// acceptsPerRound is the largest number of connections that an event loop
// accepts before it serves its other clients again.
const acceptsPerRound = 64

// These errors are sent to a client whose connection is refused.
const (
	refuseFull   = "-ERR max number of clients reached\r\n"
	refuseRemote = "-DENIED The server is in protected mode: it has no password and serves this machine only. " +
		"Set a password (--requirepass, or CONFIG SET requirepass from this machine), or switch the protection off " +
		"(--protected-mode no) if only trusted clients can connect.\r\n"
)

// arrive accepts or refuses a new connection.
func (l *loop) arrive(k socket) {
	s := l.server
	s.connections.Add(1)
	if s.acceptFailed.Load() {
		s.acceptFailed.Store(false)
	}
	remote, local, number := k.names()
	switch {
	case s.clients.Load() >= int64(l.config.MaxClients):
		s.refuse(k, refuseFull)
		return
	case l.config.ProtectedMode && l.config.Password == "" && !remote.Addr().Unmap().IsLoopback():
		s.refuse(k, refuseRemote)
		return
	}
	k.keepAlive(l.config.KeepAliveSeconds)
	now := l.nowMillis()
	s.placeConnection(&conn{socket: k, client: command.Client{
		ID: s.nextID.Add(1), Addr: remote.String(), LocalAddr: local.String(), FD: number, Proto: 2,
		Authenticated: l.config.Password == "", CreatedMillis: now, ActiveMillis: now,
	}})
}

// cannotAccept logs why accepting a connection failed. Since the
// server keeps trying, later failures are not logged until a connection is
// accepted again.
func (s *Server) cannotAccept(err error) {
	if !s.acceptFailed.Swap(true) {
		s.log.Warn("cannot accept a connection", "error", err)
	}
}

func (s *Server) refuse(k socket, why string) {
	s.rejected.Add(1)
	k.send([]byte(why))
	k.close()
}

// placeConnection gives a connection to the active loop with the fewest
// connections.
func (s *Server) placeConnection(c *conn) {
	s.clients.Add(1)
	c.client.Push = func(frame []byte) { s.push(c, frame) }
	to := slices.MinFunc(s.loops[:s.active.Load()], func(a, b *loop) int { return cmp.Compare(a.count.Load(), b.count.Load()) })
	c.home.Store(to)
	c.client.SendValue = func(value, out []byte) ([]byte, int) { return c.home.Load().sendValue(c, value, out) }
	c.client.Wake = func() { c.post((*loop).woken) }
	c.client.Resume = func() { c.post((*loop).resume) }
	c.client.Deliver = func(reply []byte) {
		home := c.home.Load()
		home.post(func() { home.unblock(c, reply) })
	}
	s.give(c, to)
}

// give passes a connection to a loop. If the loop has ended, give closes the
// connection.
func (s *Server) give(c *conn, to *loop) {
	to.count.Add(1) // at once, or a burst of new connections would all choose the same loop
	if !to.post(func() { to.adopt(c) }) {
		c.closed = true
		s.dispatcher.Leave(&c.client, time.Now().UnixMilli())
		c.socket.close()
		s.clients.Add(-1)
	}
}
