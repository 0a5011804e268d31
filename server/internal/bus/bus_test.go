package bus

import (
	"net"
	"strings"
	"testing"
)

// listen opens the listeners of a bus, closes them, and returns the port.
func listen(t *testing.T, bind string, port, clusterPort int) (busPort int, err error) {
	t.Helper()
	listeners, busPort, err := Listen(strings.Fields(bind), port, clusterPort)
	for _, l := range listeners {
		if got := l.Addr().(*net.TCPAddr).Port; got != busPort {
			t.Errorf("port %d, want %d", got, busPort)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
	return busPort, err
}

func TestListen(t *testing.T) {
	taken, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	port := taken.Addr().(*net.TCPAddr).Port

	// If the default bus port is in use or out of range, Listen must choose a
	// different port.
	for _, clients := range []int{port - busOffset, maxPort - busOffset + 1, 0} {
		if got, err := listen(t, "127.0.0.1 -::1", clients, 0); err != nil || got == port || got == 0 {
			t.Errorf("client port %d: got bus port %d, %v; want a free port", clients, got, err)
		}
	}
	if _, err := listen(t, "127.0.0.1", 7000, port); err == nil || !strings.HasSuffix(err.Error(), "choose another port with --cluster-port") {
		t.Errorf("Listen on a configured port that is in use: got %v, want an error that suggests --cluster-port", err)
	}
	if _, err := listen(t, "203.0.113.1 -203.0.113.2", 0, 0); err == nil {
		t.Error("Listen succeeded on another machine's address; want an error")
	}
	if _, err := listen(t, "-203.0.113.2", 0, 0); err == nil {
		t.Error("Listen succeeded without a usable address; want an error")
	}

	// Listen must choose the default port if it is free. Another process may
	// take that port between the two calls, so try several times.
	for range freeTries {
		free, err := listen(t, "127.0.0.1", 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := listen(t, "localhost -203.0.113.2", free-busOffset, 0); err == nil && got == free {
			return
		}
	}
	t.Error("Listen never chose the client port plus 10000")
}
