package staging

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"

	"slotbench/internal/testkit"
)

// drop is an outage of one connection.
type drop struct {
	word  []byte
	left  atomic.Int64  // writes with the word, until it begins
	over  chan struct{} // closed when TCP sends again
	ended chan struct{} // closed when the server has run all that it will get
}

// DropAt makes the link drop for the connection that makes the nth write with a word, without TLS.
// As with TCP, its requests arrive later if the program has closed it, but not if it has reset it.
// They do so in deliver, which must be called after the program has ended.
func (c *Cluster) DropAt(word string, nth int64) (deliver func()) {
	d := &drop{word: []byte(word), over: make(chan struct{}), ended: make(chan struct{})}
	d.left.Store(nth)
	c.drop.Store(d)
	return func() {
		c.t.Helper()
		close(d.over)
		if d.left.Load() > 0 {
			c.t.Fatalf("the program has not sent %q %d times", word, nth)
		}
		select {
		case <-d.ended:
		case <-testkit.Context(c.t).Done():
			c.t.Fatal("the dropped connection has not ended")
		}
	}
}

// relayRequests is the tcpproxy.Relay that carries out DropAt.
func (c *Cluster) relayRequests(ctx context.Context, to io.Writer, from io.Reader) {
	buf := make([]byte, 16<<10)
	for {
		n, err := from.Read(buf)
		if d := c.drop.Load(); d != nil && bytes.Contains(buf[:n], d.word) && d.left.Add(-1) == 0 {
			d.hold(ctx, to, io.MultiReader(bytes.NewReader(buf[:n]), from))
			return
		}
		if _, failed := to.Write(buf[:n]); err != nil || failed != nil {
			return
		}
	}
}

func (d *drop) hold(ctx context.Context, to io.Writer, from io.Reader) {
	defer close(d.ended)
	held, err := io.ReadAll(from)
	if err != nil { // a reset
		return
	}
	select {
	case <-d.over:
		_, _ = to.Write(append(held, "QUIT\r\n"...))
		<-ctx.Done()
	case <-ctx.Done():
	}
}
