package server

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"slotbench/server/internal/command"
)

// listensElsewhere changes the port and the addresses of a server with clients.
// The clients must stay connected, and new clients must reach the new port. A
// change to a port that is in use must fail and change nothing.
func listensElsewhere(t *testing.T, start starter) {
	s := start(t, 2, command.Config{})
	before, old := s.Port(), s.connect(t)
	old.expectReply(t, "PING", "+PONG")
	for _, line := range []string{"CONFIG SET port 0", "CONFIG SET bind 127.0.0.1 port 0", "CONFIG SET bind 127.0.0.1"} {
		old.expectReply(t, line, "+OK")
		s.connect(t).expectReply(t, "PING", "+PONG")
	}
	if s.Port() == before {
		t.Errorf("the server still listens on port %d", before)
	}
	if conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(before))); err == nil {
		conn.Close()
		t.Errorf("port %d still accepts connections", before)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	now := s.Port()
	_, port, _ := strings.Cut(taken.Addr().String(), ":")
	old.expectReply(t, "CONFIG SET maxclients 77 port "+port,
		"-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port. Check server logs.")
	if s.Port() != now || s.Config().MaxClients == 77 {
		t.Errorf("after the refusal, the server listens on port %d, want %d; maxclients is %d", s.Port(), now, s.Config().MaxClients)
	}
	s.connect(t).expectReply(t, "PING", "+PONG")
	old.expectReply(t, "PING", "+PONG")
}

func (c *testClient) expectReply(t *testing.T, line, want string) {
	t.Helper()
	if got := c.ask(line, 1)[0]; got != want {
		t.Errorf("%s answers %q, want %q", line, got, want)
	}
}
