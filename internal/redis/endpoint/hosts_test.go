package endpoint

import (
	"context"
	"net"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestPreferred parses answers of Redis 7.0 with each
// cluster-preferred-endpoint-type.
func TestPreferred(t *testing.T) {
	slots := func(node ...any) any { return []any{[]any{int64(0), int64(16383), node}} }
	for _, c := range []struct {
		answer any
		want   Hosts
	}{
		{slots("127.0.0.1", int64(7000), "id", []any{"hostname", "a.example"}), Addresses},
		{slots("127.0.0.1", int64(7000), "id", []any{}), Addresses},
		{slots("127.0.0.1", int64(7000), "id"), Addresses}, // before 7.0
		{slots("a.example", int64(7000), "id", []any{"ip", "127.0.0.1"}), Hostnames},
		{slots(nil, int64(7000), "id", []any{"ip", "127.0.0.1", "hostname", "a.example"}), Asked},
		{[]any{}, Addresses},
		{nil, Addresses},
	} {
		if got := Preferred(c.answer); got != c.want {
			t.Errorf("%v: %d, want %d", c.answer, got, c.want)
		}
	}
}

// TestChoose checks which kind of host Choose picks when a node is reachable by
// address, by hostname, by both or by neither.
func TestChoose(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := listener.Addr().(*net.TCPAddr).Port
	const here, nowhere = "127.0.0.1", "127.0.0.9"
	for _, c := range []struct {
		name            string
		host, hostname  string
		preferred, want Hosts
	}{
		{"preferred hostname is reachable", nowhere, here, Hostnames, Hostnames},
		{"hostname is unreachable", here, nowhere, Hostnames, Addresses},
		{"address is unreachable", nowhere, here, Addresses, Hostnames},
		{"both are reachable", here, here, Addresses, Addresses},
		{"neither is reachable", nowhere, "127.0.0.8", Hostnames, Hostnames},
		{"only the initial host is reachable", nowhere, "", Asked, Asked},
	} {
		node := slot.Node{Host: c.host, Hostname: c.hostname, Port: port}
		if got := Choose(context.Background(), c.preferred, []slot.Node{node}, here, nil); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}
