package command

import (
	"runtime"
	"sync"
	"testing"

	"slotbench/server/internal/store"
)

// TestChangeDuringARetryWakesTheClient changes a client's second key while another
// event loop runs its command again for the first, in vain.
func TestChangeDuringARetryWakesTheClient(t *testing.T) {
	var duringRetry func()
	awaitB := func(c *Context) {
		if c.mode == Retried {
			if string(c.Candidates(c.Args[1:])[0]) == "b" {
				c.Int(1)
				return
			}
			duringRetry()
		}
		c.Host.Block(store.String, 0, c.Args[1:], "")
	}
	command := Command{Name: "awaitb", Arity: 3, Flags: Write | Blocking, First: 1, Last: 2, Step: 1, KeySpec: "RW", Run: awaitB}
	w := &testClients{newTestContext(t, nil, command), map[string]*Client{}, map[string]string{}}
	otherLoop := &testContext{t, w.NewContext(w.NewStats())}
	otherLoop.Client = w.client("writer")

	var writing sync.WaitGroup
	duringRetry = func() {
		started := make(chan struct{})
		writing.Go(func() {
			close(started)
			otherLoop.run("SET b 1")
		})
		<-started
		for range 10_000 { // every order is right; this makes the critical one likely
			runtime.Gosched()
		}
	}
	w.expectReply("reader", "AWAITB a b", "")
	w.expectReply("toucher", "SET a 1", "+OK\r\n")
	writing.Wait()
	w.expectReceived("reader", ":1\r\n")
}
