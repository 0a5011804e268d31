package plane

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/server/internal/gossip"
)

// TestRealFrames parses the messages that a real server sends after CLUSTER
// MEET. Encoding the results must give the same bytes again.
func TestRealFrames(t *testing.T) {
	addr := peer.Redis7.Start(t, "--cluster-enabled", "yes", "--cluster-announce-hostname", "real.example.org")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	c := peer.Dial(t, addr)
	c.Text("CLUSTER", "ADDSLOTSRANGE", "5", "600")
	busPort := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
	c.Text("CLUSTER", "MEET", "127.0.0.1", "7", busPort)

	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	frame := make([]byte, atVersion)
	if _, err := io.ReadFull(conn, frame); err != nil {
		t.Fatal(err)
	}
	length, err := frameLen(frame)
	if err != nil {
		t.Fatal(err)
	}
	frame = append(frame, make([]byte, length-atVersion)...)
	if _, err := io.ReadFull(conn, frame[atVersion:]); err != nil {
		t.Fatal(err)
	}
	m, err := ParseMessage(frame)
	if err != nil {
		t.Fatal(err)
	}
	newer := len(frame) == headerLen // newer servers send their name only when this node has announced extensions
	if m.Type != gossip.Meet || m.Sender != c.Text("CLUSTER", "MYID") || !newer && m.Hostname != "real.example.org" ||
		!m.Slots.Has(5) || !m.Slots.Has(600) || m.Slots.Has(601) || net.JoinHostPort("127.0.0.1", strconv.Itoa(m.Port)) != addr {
		t.Errorf("got %+v, want a MEET with the real server's id, host name, port and slots", m)
	}
	frame[atFlags] &= byte(knownFlags >> 8)
	ours := AppendMessage(nil, m)
	for i := range min(len(ours), len(frame)) {
		if ours[i] != frame[i] {
			t.Errorf("byte %d is %d, but the real server sent %d", i, ours[i], frame[i])
		}
	}
	if !bytes.Equal(ours, frame) {
		t.Errorf("our encoding (%d bytes) differs from the real server's (%d bytes)", len(ours), len(frame))
	}
}
