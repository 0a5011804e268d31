package ranges

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"

	"slotbench/internal/redis/resp"
)

// TestInboxLosesNothing passes commands of many sizes through an inbox, in
// pieces of random sizes. The reader must get them unchanged.
func TestInboxLosesNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	var sent [][]byte
	var stream []byte
	for _, most := range []int{10, 100 << 10, 2 << 20, 100, 70 << 10, 300 << 10} {
		for range 20 {
			value := make([]byte, random.IntN(most))
			for i := 0; i < len(value); i += 1 + i/16 {
				value[i] = byte(random.Uint32())
			}
			sent = append(sent, value)
			stream = resp.AppendCommand(stream, "SET", string(value))
		}
	}
	room := make(chan struct{}, 1)
	b := newInbox(func() { room <- struct{}{} })
	var receiving sync.WaitGroup
	defer func() {
		b.abandon() // so that the goroutine below ends even if the test fails
		receiving.Wait()
	}()
	receiving.Go(func() { // this goroutine does the work of the event loop
		for len(stream) > 0 {
			n := min(1+random.IntN(1<<(1+random.IntN(18))), len(stream))
			n = copy(b.room(), stream[:n])
			stream = stream[n:]
			b.room() // the event loop may call room again without receiving anything
			if !b.filled(n) {
				<-room
			}
		}
		b.end()
	})
	var reader resp.CommandReader
	var p []byte
	for at := 0; ; {
		var ok bool
		if p, ok = b.next(p, reader.Need()); !ok {
			if at != len(sent) || b.held != 0 {
				t.Fatalf("%d of %d commands arrived, and %d bytes are left", at, len(sent), b.held)
			}
			return
		}
		for {
			args, size, err := reader.Next(p, nil)
			if err != nil {
				t.Fatalf("command %d: %v", at, err)
			}
			if size == 0 {
				break
			}
			if !bytes.Equal(args[1], sent[at]) {
				t.Fatalf("command %d has %d bytes, which differ from the %d bytes sent", at, len(args[1]), len(sent[at]))
			}
			p = p[size:]
			at++
		}
	}
}

// In TestInboxIsBounded, the source sends faster than the data is read. The
// inbox must stop the event loop, and resume it later.
func TestInboxIsBounded(t *testing.T) {
	resumed := 0
	b := newInbox(func() { resumed++ })
	n := 0
	for more := true; more; n++ {
		b.room()
		more = b.filled(1 << 10)
	}
	if n != fullInboxBytes>>10 || len(b.chunks) > fullInboxBytes/(chunkBytes-leastRoom)+1 {
		t.Errorf("the inbox accepted %d KB in %d chunks, want %d KB", n, len(b.chunks), fullInboxBytes>>10)
	}
	for b.held > roomInboxBytes {
		if resumed > 0 {
			t.Fatalf("the loop was resumed too early, with %d bytes still unread", b.held)
		}
		b.next(nil, 0)
	}
	if resumed != 1 {
		t.Errorf("the loop was resumed %d times, want once", resumed)
	}
	b.abandon()
	b.room()
	if !b.filled(10) || resumed != 2 {
		t.Error("the loop is still stopped after abandon; want it to keep reading until the connection is closed")
	}
}
