package testkit

import (
	"testing"

	"slotbench/internal/base/tcpproxy"
)

// Proxy starts a TCP proxy for target on a free port. It ends with the test.
func Proxy(t testing.TB, target string, options tcpproxy.Options) *tcpproxy.Proxy {
	t.Helper()
	p, err := tcpproxy.Listen(target, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}
