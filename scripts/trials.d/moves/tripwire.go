package moves

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"

	"slotbench/internal/base/tcpproxy"
)

// handoverWords identify the messages of a handover, in their order. The last one is
// the target's report that it has taken the slots.
var handoverWords = []string{"PAUSED", "REQUEST-FAILOVER", grantWord, "taken"}

const grantWord = "FAILOVER-GRANTED"

// tripwire watches the connections of a proxy for a message. A handover takes less
// than a millisecond, so a fault that is aimed by the clock would seldom hit it.
type tripwire struct{ armed atomic.Pointer[trip] }

// trip is a function that runs once, before the message with a word is passed on.
type trip struct {
	word string
	run  func()
}

// watch implements tcpproxy.Options.OnConnect.
func (w *tripwire) watch(_ context.Context, c *tcpproxy.Conn) bool {
	c.Requests = w.relay
	c.Replies = w.relay
	return true
}

func (w *tripwire) relay(_ context.Context, to io.Writer, from io.Reader) {
	buf := make([]byte, 64<<10)
	for granted := false; ; {
		n, readErr := from.Read(buf)
		has := func(word string) bool { return bytes.Contains(buf[:n], []byte(word)) }
		granted = granted || has(grantWord)
		over := granted && readErr != nil // the cluster bus was faster than the last message
		if t := w.armed.Load(); t != nil && (has(t.word) || over) && w.armed.CompareAndSwap(t, nil) {
			t.run()
		}
		if _, err := to.Write(buf[:n]); err != nil || readErr != nil {
			return
		}
	}
}
