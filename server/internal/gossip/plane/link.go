package plane

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"

	"slotbench/server/internal/bus"
	"slotbench/server/internal/gossip"
)

const (
	// readBytes is the initial size of a link's buffer. It fits a ping in a
	// cluster of up to a hundred nodes.
	readBytes = 4 << 10
	// keepBytes is the largest size of an empty buffer that is kept for reuse.
	keepBytes = 64 << 10
)

// link is a connection to another node's bus. One goroutine connects and reads.
// The sender of a message writes as many bytes as the connection accepts
// without waiting. A second goroutine writes the rest.
type link struct {
	number   gossip.Link
	all      *Links
	dialling context.Context // cancelling it aborts the dial; only for a link that this node opens
	abandon  context.CancelFunc
	parser   MessageParser
	warned   bool // an unreadable message was logged, so do not log the next one

	mu      sync.Mutex
	conn    net.Conn // nil: not connected yet
	raw     *rawConn // set with conn
	closed  bool
	writing bool
	queue   []*encodedMessage
	queued  int64 // bytes in the queue and in the message that is being written
}

// dial connects, and then reads until the link breaks.
func (k *link) dial(host string, port int) {
	addr, err := address(host, port)
	var conn net.Conn
	if err == nil {
		conn, err = (&net.Dialer{LocalAddr: k.all.source}).DialContext(k.dialling, "tcp", addr)
	}
	k.abandon()
	if err != nil {
		k.all.broken(k)
		return
	}
	k.mu.Lock()
	k.setConn(conn)
	closed := k.closed
	k.mu.Unlock()
	if closed {
		_ = conn.Close()
		return
	}
	k.all.handler.Linked(k.number, bus.HostOf(conn.LocalAddr()))
	k.serve()
}

// setConn sets the connection. The caller must hold k.mu, or be the only user
// of the link.
func (k *link) setConn(conn net.Conn) { k.conn, k.raw = conn, newRawConn(conn) }

// serve reads until the link breaks.
func (k *link) serve() {
	err := k.read()
	_ = k.conn.Close()
	if !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		k.all.log.Debug("a node's link broke", "node", k.conn.RemoteAddr(), "error", err)
	}
	k.all.broken(k)
}

// read passes each received message to the handler until the link breaks. It
// returns the reason.
func (k *link) read() error {
	buf := make([]byte, 0, readBytes)
	for {
		n, err := k.raw.read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		k.all.traffic.bytesReceived.Add(uint64(n))
		used, failed := k.receive(buf)
		if failed != nil {
			return failed
		}
		if err != nil {
			return err
		}
		rest := buf[used:]
		switch {
		case len(rest) == cap(buf): // double the buffer only when it is full: a wrong length in a message must not cost memory
			buf = append(make([]byte, 0, 2*cap(buf)), rest...)
		case len(rest) == 0 && cap(buf) > keepBytes:
			buf = make([]byte, 0, readBytes)
		default:
			buf = buf[:copy(buf, rest)]
		}
	}
}

// receive passes the complete messages at the beginning of buf to the handler,
// and returns their total length. After an error, the rest of buf is useless,
// since the beginning of the next message is unknown.
func (k *link) receive(buf []byte) (used int, err error) {
	for {
		rest := buf[used:]
		if len(rest) < atVersion {
			return used, nil
		}
		length, err := frameLen(rest)
		if err != nil {
			k.all.traffic.refused.Add(1)
			k.all.log.Warn("a node's link is closed", "node", k.conn.RemoteAddr(), "error", err)
			return used, err
		}
		if len(rest) < length {
			return used, nil
		}
		used += length
		m, err := k.parser.Parse(rest[:length])
		if err != nil {
			k.all.traffic.refused.Add(1)
			if !k.warned {
				k.warned = true
				k.all.log.Warn("a node's message cannot be read and is dropped", "node", k.conn.RemoteAddr(), "error", err)
			}
			continue
		}
		k.all.traffic.received.Add(1)
		k.all.handler.Receive(k.number, m)
	}
}

// send sends a message. If atOnce is set and no other message is queued, it
// writes the message itself. Otherwise it queues the message. It drops the
// message if the link is closed or not connected yet.
func (k *link) send(p *encodedMessage, atOnce bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed || k.conn == nil {
		return
	}
	if k.queued+int64(len(p.bytes)) > k.all.limit.Load() {
		k.all.traffic.overflowed.Add(1)
		k.all.log.Warn("a node's link is closed, as the node reads too slowly", "node", k.conn.RemoteAddr(), "bytes", k.queued)
		k.closeLocked()
		return
	}
	k.all.traffic.sent.Add(1)
	k.all.traffic.bytesSent.Add(uint64(len(p.bytes)))
	if atOnce && !k.writing {
		switch n := k.raw.send(p.bytes); n {
		case len(p.bytes):
			return
		case 0:
			p.share()
		default:
			p = remainderOf(p, n)
		}
	} else {
		p.share()
	}
	k.queue = append(k.queue, p)
	k.queued += int64(len(p.bytes))
	if !k.writing {
		k.writing = true
		k.all.running.Go(k.write)
	}
}

// write writes the queued messages, and returns when the queue is empty.
func (k *link) write() {
	var batch []*encodedMessage
	var buffers net.Buffers
	for {
		k.mu.Lock()
		for i, p := range batch {
			k.queued -= int64(len(p.bytes))
			p.release()
			batch[i] = nil
		}
		if len(k.queue) == 0 || k.closed {
			k.writing, k.queue = false, batch[:0]
			k.mu.Unlock()
			return
		}
		batch, k.queue = k.queue, batch[:0]
		k.mu.Unlock()

		var err error
		if len(batch) == 1 {
			_, err = k.conn.Write(batch[0].bytes)
		} else {
			buffers = buffers[:0]
			for _, p := range batch {
				buffers = append(buffers, p.bytes)
			}
			left := buffers // WriteTo changes the slice, so give it a copy
			_, err = left.WriteTo(k.conn)
		}
		if err != nil { // the next iteration releases the batch and returns
			k.close()
		}
	}
}

// close closes the link.
func (k *link) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.closeLocked()
}

// closeLocked closes the link. The caller must hold k.mu.
func (k *link) closeLocked() {
	k.closed = true
	if k.abandon != nil {
		k.abandon()
	}
	if k.conn != nil {
		_ = k.conn.Close()
	}
	for _, p := range k.queue {
		p.release()
	}
	k.queue = nil
}
