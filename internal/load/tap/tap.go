// Package tap reads MONITOR for every command, and opens the connections for PSYNC. Their replies
// are streams, which the client library cannot read. It changes no setting of a server.
//
// Reading costs a server memory too, so this is the only reader of MONITOR, and ends it before its
// output buffer evicts keys. internal/redis/impact reports what a server lost meanwhile.
package tap

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
)

// Dial connects, logs in, and checks which node answers.
func Dial(ctx context.Context, options redisclient.Options) (*resp.Conn, error) {
	raw, err := options.Dial(ctx, &net.Dialer{Timeout: inspect.Timeout}, options.Addr)
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer release()
	conn := &resp.Conn{Conn: raw, ReadTimeout: inspect.Timeout}
	if err := logIn(conn, options); err != nil {
		_ = conn.Close()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return conn, nil
}

func logIn(conn *resp.Conn, options redisclient.Options) error {
	if auth := options.Auth(); auth != nil {
		replies, err := conn.Exchange(auth)
		if err = cmp.Or(err, replies[0].Err()); err != nil {
			return fmt.Errorf("AUTH: %w", err)
		}
	}
	return options.Node.Prove(conn.Exchange)
}

// maxSilence ends a wait for a snapshot. A server that prepares one sends a newline every
// second, except while it forks.
const maxSilence = 2 * time.Minute

// Reader reads a snapshot, and fails only after a long silence.
type Reader struct {
	Conn  net.Conn
	Bytes *atomic.Int64 // counts what is read; may be nil
}

// Read implements io.Reader.
func (r Reader) Read(p []byte) (int, error) {
	if err := r.Conn.SetReadDeadline(time.Now().Add(maxSilence)); err != nil {
		return 0, err
	}
	n, err := r.Conn.Read(p)
	if r.Bytes != nil {
		r.Bytes.Add(int64(n))
	}
	return n, err
}
