package testkit

import (
	"bytes"
	"context"
	"io"
	"sync"
	"testing"

	"slotbench/internal/base/tcpproxy"
)

// Capture starts a relay to target that keeps all that passes in either direction. It returns the
// relay's address, and a function that closes the relay and returns what has passed.
func Capture(t testing.TB, target string) (addr string, captured func() []byte) {
	t.Helper()
	var mu sync.Mutex
	var all []byte
	keep := func(_ context.Context, to io.Writer, from io.Reader) {
		var stream bytes.Buffer
		_, _ = io.Copy(to, io.TeeReader(from, &stream)) // an error only ends the connection
		mu.Lock()
		defer mu.Unlock()
		all = append(all, stream.Bytes()...)
	}
	proxy := Proxy(t, target, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Requests = keep
		conn.Replies = keep
		return true
	}})
	return proxy.Addr(), func() []byte {
		proxy.Close()
		return all
	}
}
