package resp

import (
	"bytes"
	"fmt"
	"net"
	"testing"
	"time"
)

// TestConnReturnsWholeReplies sends replies byte by byte and in one piece,
// including one reply that is larger than the buffer.
func TestConnReturnsWholeReplies(t *testing.T) {
	large := bytes.Repeat([]byte("x"), 10_000)
	stream := AppendBulk([]byte("+OK\r\n:12\r\n"), large)
	stream = append(stream, "-ERR no\r\n"...)
	for _, piece := range []int{1, 7, len(stream)} {
		client, server := net.Pipe()
		go func() {
			for rest := stream; len(rest) > 0; rest = rest[min(piece, len(rest)):] {
				if _, err := server.Write(rest[:min(piece, len(rest))]); err != nil {
					return
				}
			}
			_ = server.Close()
		}()
		c := Conn{Conn: client, ReadBytes: 64}
		for _, want := range []string{"OK", "12", string(large), "ERR no"} {
			if reply, err := c.Next(); err != nil || string(reply.Text) != want {
				t.Errorf("pieces of %d: %.20q, %v; want %.20q", piece, reply.Text, err, want)
			}
		}
		if _, err := c.Next(); err == nil || c.Buffered() != 0 {
			t.Errorf("after the last reply: error %v, %d bytes buffered; want an error and 0 bytes", err, c.Buffered())
		}
	}
}

// countedReads is a connection that delivers prepared bytes and counts the reads.
type countedReads struct {
	net.Conn
	from  *bytes.Reader
	reads int
}

func (c *countedReads) Read(p []byte) (int, error) {
	c.reads++
	return c.from.Read(p)
}

// TestConnBufferGrowsGeometrically reads an array that is much longer than the
// buffer that a Conn keeps. Each read fills the buffer, so the number of reads
// shows how often the buffer was copied.
func TestConnBufferGrowsGeometrically(t *testing.T) {
	const elementBytes = 1000
	const elements = 3 * keptBytes / elementBytes
	stream := fmt.Appendf(nil, "*%d\r\n", elements)
	stream = append(stream, bytes.Repeat(AppendBulk(nil, make([]byte, elementBytes)), elements)...)
	server := &countedReads{from: bytes.NewReader(stream)}
	c := Conn{Conn: server}
	if _, err := c.Next(); err != nil || server.reads > 20 {
		t.Errorf("%d reads, want at most 20; %v", server.reads, err)
	}
}

// deadlines is a connection that answers each read with OK, and notes whether it had a deadline.
type deadlines struct {
	net.Conn
	deadline time.Time
	limited  bool
}

func (d *deadlines) SetReadDeadline(t time.Time) error {
	d.deadline = t
	return nil
}

func (d *deadlines) Read(p []byte) (int, error) {
	d.limited = !d.deadline.IsZero()
	return copy(p, "+OK\r\n"), nil
}

// TestReadTimeoutCanBeLifted reads as a subscriber does: with a limit only for its login.
func TestReadTimeoutCanBeLifted(t *testing.T) {
	socket := &deadlines{}
	c := Conn{Conn: socket}
	for _, c.ReadTimeout = range []time.Duration{time.Second, 0} {
		if _, err := c.Next(); err != nil || socket.limited != (c.ReadTimeout > 0) {
			t.Errorf("timeout %v: the read had a deadline: %t; error: %v", c.ReadTimeout, socket.limited, err)
		}
	}
}
