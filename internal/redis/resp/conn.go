package resp

import (
	"cmp"
	"fmt"
	"net"
	"time"
)

// keptBytes is the size of the largest buffer that a Conn retains. A larger
// buffer is freed once its replies have been returned.
const keptBytes = 8 << 20

// Conn is a client's connection to a server. It returns whole replies. Only one
// goroutine may read from it.
type Conn struct {
	net.Conn
	// ReadTimeout limits the wait for the next bytes of a reply. Zero means no limit.
	ReadTimeout time.Duration
	// ReadBytes is the size of the buffer for ordinary replies. Zero means 64 KB.
	ReadBytes int
	// MaxBytes is the largest size of a reply. Zero means that only ReplyReader's
	// limits apply.
	MaxBytes int

	reader ReplyReader
	buf    []byte // buf[at:] has not been returned yet
	at     int
}

// Next returns the next complete reply. It is valid until the next call.
func (c *Conn) Next() (Reply, error) {
	for {
		if c.at < len(c.buf) {
			reply, size, err := c.reader.Next(c.buf[c.at:])
			if err != nil {
				return reply, err
			}
			if size > 0 {
				c.at += size
				return reply, nil
			}
		}
		if err := c.fill(); err != nil {
			return Reply{}, err
		}
	}
}

// SendCommand writes a command, and does not wait for its reply.
func (c *Conn) SendCommand(command []string) error {
	_, err := c.Write(AppendCommand(nil, command...))
	return err
}

// Buffered returns the number of bytes that were read and not yet returned.
func (c *Conn) Buffered() int { return len(c.buf) - c.at }

// fill reads more bytes into the buffer.
func (c *Conn) fill() error {
	rest := c.buf[c.at:]
	if c.MaxBytes > 0 && max(len(rest), c.reader.Need()) > c.MaxBytes {
		return fmt.Errorf("an answer is longer than %d bytes", c.MaxBytes)
	}
	usual := cmp.Or(c.ReadBytes, 64<<10)
	need := max(c.reader.Need(), len(rest)+usual/2, usual)
	switch {
	case need > cap(c.buf): // doubling keeps the copying linear for an array, whose size is unknown until its end
		c.buf = append(make([]byte, 0, max(need, 2*len(rest), min(2*cap(c.buf), keptBytes))), rest...)
	case cap(c.buf) > keptBytes && need <= keptBytes:
		c.buf = append(make([]byte, 0, keptBytes), rest...)
	default:
		c.buf = c.buf[:copy(c.buf, rest)]
	}
	c.at = 0
	if c.ReadTimeout > 0 {
		if err := c.SetReadDeadline(time.Now().Add(c.ReadTimeout)); err != nil {
			return err
		}
		defer c.SetReadDeadline(time.Time{}) // a deadline stays on the socket, and would end a later read that has no limit
	}
	n, err := c.Read(c.buf[len(c.buf):cap(c.buf)])
	c.buf = c.buf[:len(c.buf)+n]
	if n > 0 {
		return nil
	}
	return err
}
