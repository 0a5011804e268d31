package wire

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
)

// endingConn reports how the client has ended a connection.
type endingConn struct {
	net.Conn
	ended chan<- error
}

func (c endingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		c.ended <- err
	}
	return n, err
}

func TestOnlyUnansweredConnectionsAreReset(t *testing.T) {
	for reply, want := range map[string]error{"+OK\r\n": io.EOF, "": syscall.ECONNRESET} {
		for _, portable := range []bool{false, true} {
			ctx, giveUp := context.WithCancel(t.Context())
			ended := make(chan error, 1)
			server := serveScriptOver(t, func(map[string]string, []string) ([]byte, bool) {
				if reply == "" {
					giveUp()
				}
				return []byte(reply), false
			}, func(conn net.Conn) net.Conn { return endingConn{conn, ended} })
			d := drive(t, server.access(), nil, Options{Threads: 1, Portable: portable})
			load := closedLoad(1, 1, 1)
			load.Sink = &outcomeLog{}
			if reply == "" {
				load.DrainNanos = 1
			}
			_, _ = d.Run(ctx, load)
			if reply != "" { // otherwise the end of the phase must reset it, before any clean-up
				_ = d.Close()
			}
			if err := <-ended; !errors.Is(err, want) {
				t.Errorf("reply %q, portable %t: the server sees %v, want %v", reply, portable, err, want)
			}
			giveUp()
		}
	}
}
