package node

import (
	"net/netip"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"slotbench/internal/testkit"
	"slotbench/server"
)

const (
	idleClients = 2000
	// spareDescriptors is the number of file descriptors reserved for uses
	// other than the connections.
	spareDescriptors = 200
)

// maxIdleBytes is the largest amount of memory that the server may use for an
// idle connection, by I/O engine.
var maxIdleBytes = map[string]int{"epoll": 4 << 10, "portable": 16 << 10}

// TestIdleClients opens thousands of connections and sends one command on each.
// The server runs in its own process, so that its memory can be measured.
func TestIdleClients(t *testing.T) {
	testkit.Long(t)
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	clients := idleClients
	if limit.Cur < idleClients+spareDescriptors {
		clients = int(limit.Cur) - spareDescriptors
		t.Logf("a process may open %d descriptors, so the test uses only %d clients", limit.Cur, clients)
	}
	for _, engine := range server.Engines() {
		t.Run(engine, func(t *testing.T) { testIdleClients(t, engine, clients, maxIdleBytes[engine]) })
	}
}

func testIdleClients(t *testing.T, engine string, clients, most int) {
	_, addr, _ := startChild(t, "--io-engine", engine, "--maxclients", strconv.Itoa(idleClients+spareDescriptors/2), "--bind", "127.0.0.1")
	watcher := dial(t, addr)
	watcher.expect("PING", "+PONG\r\n")
	before := infoField(t, watcher, "used_memory")
	to := netip.MustParseAddrPort(addr)
	for range clients {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer unix.Close(fd)
		if err := unix.Connect(fd, &unix.SockaddrInet4{Port: int(to.Port()), Addr: to.Addr().As4()}); err != nil {
			t.Fatal(err)
		}
		reply := make([]byte, 16)
		if _, err := unix.Write(fd, []byte("PING\r\n")); err != nil {
			t.Fatal(err)
		}
		if n, err := unix.Read(fd, reply); err != nil || string(reply[:n]) != "+PONG\r\n" {
			t.Fatalf("PING = %q (%v), want +PONG", reply[:n], err)
		}
	}
	watcher.expect("SET k v", "+OK\r\n")
	watcher.expect("GET k", "$1\r\nv\r\n")
	if n := infoField(t, watcher, "connected_clients"); n != clients+1 {
		t.Errorf("%d clients are connected, want the idle clients plus one", n)
	}
	watcher.do("MEMORY PURGE") // frees garbage, so that used_memory is only memory in use
	each := (infoField(t, watcher, "used_memory") - before) / clients
	t.Logf("%d bytes per idle connection", each)
	if each > most {
		t.Errorf("an idle connection takes %d bytes, want at most %d", each, most)
	}
}
