package server

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"slotbench/internal/base/spare"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

func TestBacklogKeepsTheOrderAndCountsWhatWaits(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	sizes := rand.New(random)
	var c conn
	var account command.ReplyAccount
	spares := spare.Pool{LimitBytes: spareBytes}
	var made, read []byte
	for turn := 0; turn < 200 || c.pending() > 0; turn++ {
		if turn < 200 {
			reply := make([]byte, sizes.IntN(2*keepBytes))
			_, _ = random.Read(reply)
			made, c.out = append(made, reply...), append(c.out, reply...)
		}
		n := min(len(c.next()), sizes.IntN(keepBytes))
		read = append(read, c.next()[:n]...)
		c.written(n, &account, &spares)
		c.shelve(&account, &spares)
		waiting := len(made) - len(read)
		if uncounted := waiting - int(account.Waiting()); c.pending() != waiting || uncounted < 0 || uncounted > keepBytes {
			t.Fatalf("turn %d: %d bytes wait, %d are pending, %d are counted", turn, waiting, c.pending(), account.Waiting())
		}
	}
	if !bytes.Equal(read, made) || len(c.backlog.blocks) > 0 || cap(c.out) > keepBytes {
		t.Errorf("the replies have changed, or memory stays: %d blocks, %d bytes", len(c.backlog.blocks), cap(c.out))
	}
	c.out = made
	c.shelve(&account, &spares)
	if c.backlog.discard(&account, &spares); account.Waiting() != 0 {
		t.Errorf("%d bytes count after the client has left", account.Waiting())
	}
}

// unreadRepliesLeaveWithTheirClient checks that a reply counts for maxmemory only while
// its client is connected.
func unreadRepliesLeaveWithTheirClient(t *testing.T, start starter) {
	const valueBytes = 16 << 20 // far more than the sockets hold
	s := start(t, 1, command.Config{})
	c := s.connect(t)
	if tcp, ok := c.conn.(*net.TCPConn); ok {
		_ = tcp.SetReadBuffer(4096)
	}
	c.send(fmt.Sprintf("SETRANGE k %d x\r\nGET k\r\n", valueBytes-1))
	account := s.dispatcher.Replies()
	testkit.Until(t, "the reply waits", func() bool { return account.Waiting() > 0 })
	c.conn.Close()
	testkit.Until(t, "the client is gone", func() bool { return s.clients.Load() == 0 })
	if waiting := account.Waiting(); waiting != 0 {
		t.Errorf("%d bytes count for maxmemory after their client has left, want 0", waiting)
	}
}
