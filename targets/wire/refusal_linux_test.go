package wire

import (
	"net"
	"testing"

	"slotbench/internal/testkit"
)

func TestTryConnectReportsTheLimit(t *testing.T) {
	accepted := 0
	server := serveScriptOver(t, ok, func(conn net.Conn) net.Conn {
		if accepted++; accepted > 3 {
			conn.Close()
		}
		return conn
	})
	d := drive(t, server.access(), nil, Options{Threads: 3, ConnectTimeout: testkit.Timeout})
	if got := d.TryConnect(t.Context(), 3); got != nil {
		t.Fatalf("within the limit: %+v", got)
	}
	if got := d.TryConnect(t.Context(), 200); got == nil || got.Server != server.addr || got.Answered != 3 {
		t.Errorf("got %+v, want a refusal by %s after 3", got, server.addr)
	}
}
