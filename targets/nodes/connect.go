package nodes

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"slotbench/internal/resp"
	"slotbench/targets"
)

// Conn is a connection to one server, for pipelines and for messages. Only one
// goroutine may read from it.
type Conn struct {
	resp.Conn
	WriteLimit time.Duration // time limit of Send

	// Unbind reverses Bind. It returns false if the context has already ended.
	Unbind func() bool
}

// Connect connects to the node that announces an address, and logs in. The
// caller must call Bind next.
func Connect(ctx context.Context, access targets.Access, announced string) (*Conn, error) {
	addr := access.Dial(announced)
	ctx, cancel := context.WithTimeout(ctx, targets.DefaultConnectTimeout)
	defer cancel()
	var conn net.Conn
	var err error
	if access.TLS != nil {
		conn, err = (&tls.Dialer{Config: access.TLS}).DialContext(ctx, "tcp", addr)
	} else {
		conn, err = (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	}
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr, err)
	}
	c := &Conn{Conn: resp.Conn{Conn: conn, Patience: targets.DefaultConnectTimeout}, WriteLimit: targets.DefaultConnectTimeout}
	c.Bind(ctx)
	defer c.Unbind()
	if err := c.login(access); err != nil {
		c.Close()
		return nil, fmt.Errorf("log in at %s: %w", addr, err)
	}
	c.Patience = 0
	return c, nil
}

func (c *Conn) login(access targets.Access) error {
	words := []string{"AUTH", access.Username, access.Password}
	switch {
	case access.Username == "" && access.Password == "":
		return nil
	case access.Username == "":
		words = []string{"AUTH", access.Password}
	}
	reply, err := c.Ask(words...)
	if err == nil && reply.IsError() {
		err = fmt.Errorf("%s", reply.Text)
	}
	return err
}

// Bind makes the connection close when ctx ends, so that a waiting read returns.
func (c *Conn) Bind(ctx context.Context) {
	c.Unbind = context.AfterFunc(ctx, func() { _ = c.Conn.Close() })
}

// Send writes complete commands.
func (c *Conn) Send(commands []byte) error {
	if err := c.SetWriteDeadline(time.Now().Add(c.WriteLimit)); err != nil {
		return err
	}
	_, err := c.Write(commands)
	return err
}

// Ask sends one command and returns its reply, which may be an error reply. The
// reply is valid until the next one is read.
func (c *Conn) Ask(args ...string) (resp.Reply, error) {
	if err := c.Send(resp.AppendCommand(nil, args...)); err != nil {
		return resp.Reply{}, err
	}
	return c.Next()
}

// Close closes the connection. It returns no error, because no caller could act
// on one.
func (c *Conn) Close() {
	c.Unbind()
	_ = c.Conn.Close()
}
