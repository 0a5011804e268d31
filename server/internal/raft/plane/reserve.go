package plane

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"time"
)

// A node takes part in one creation at a time. The creator reserves it with a connection
// to its bus whose hello has Reserve set. The node answers when it is free, and stays
// reserved until the connection ends. So a creator that dies leaves nothing behind.

// refreshPatience is how long a reserved node waits for its cluster's latest decisions.
// The cluster may have no leader.
const refreshPatience = 2 * time.Second

// reserveSelf waits until this node is free, and shows what the previous creation has made
// of it. The node then stays reserved until held ends. ctx limits the wait.
func (p *Plane) reserveSelf(ctx, held context.Context) error {
	select {
	case p.reserved <- struct{}{}:
		context.AfterFunc(held, func() { <-p.reserved })
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, refreshPatience)
	defer cancel()
	_ = p.Refresh(ctx) // the creator's survey reports a missing leader
	return nil
}

// reserve is like reserveSelf, for any node.
func (p *Plane) reserve(ctx, held context.Context, n Contact) error {
	if n.Bus == "" { // this node, whose id changes if an earlier creation is undone meanwhile
		return p.reserveSelf(ctx, held)
	}
	conn, err := (&net.Dialer{LocalAddr: p.config.Source}).DialContext(ctx, "tcp", n.Bus)
	if err != nil {
		return err
	}
	hangUp := func() { _ = conn.Close() }
	context.AfterFunc(held, hangUp)
	defer context.AfterFunc(ctx, hangUp)()
	h := p.links.introduction()
	h.Reserve = true
	if err := p.sayHello(conn, h); err != nil {
		return err
	}
	if _, _, err := readFrame(bufio.NewReader(conn)); err != nil {
		return fmt.Errorf("its cluster bus does not answer: %w", err)
	}
	return nil
}

// serveReservation keeps this node reserved for the creator at the other end of conn.
func (p *Plane) serveReservation(conn net.Conn) {
	held, release := context.WithTimeout(p.ctx, createTimeout)
	defer release()
	_ = conn.SetDeadline(time.Now().Add(createTimeout))
	if p.reserveSelf(held, held) != nil {
		return
	}
	if _, err := conn.Write(p.links.introduction().frame()); err == nil {
		_, _ = conn.Read(make([]byte, 1)) // returns when the creator hangs up
	}
}
