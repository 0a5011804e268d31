package server

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"testing"

	"slotbench/internal/base/spare"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

// mixedExchange returns a pipeline that stores a value and reads it back in several ways,
// and the replies that it must get.
func mixedExchange(key, value string) (requests, replies []byte) {
	requests = resp.AppendCommand(requests, "SET", key, value)
	requests = resp.AppendCommand(requests, "GET", key)
	requests = resp.AppendCommand(requests, "EVAL", "return ARGV[1]", "0", value)
	requests = resp.AppendCommand(requests, "MGET", key, key)
	bulk := resp.AppendBulk(nil, value)
	return requests, bytes.Join([][]byte{[]byte("+OK\r\n"), bulk, bulk, []byte("*2\r\n"), bulk, bulk}, nil)
}

// repliesHoldOnlyTheirOwnBytes lets clients with values of mixed sizes share the spare buffers,
// while their connections change loops, and others leave in the middle of long messages.
func repliesHoldOnlyTheirOwnBytes(t *testing.T, start starter) {
	const clients, rounds = 6, 12
	sizes := []int{1, 3000, readBytes, keepBytes - 100, keepBytes, 150_000, 400_000}
	s := start(t, 2, command.Config{})
	var working sync.WaitGroup
	for i := range clients {
		c := s.connect(t)
		working.Go(func() {
			source := rand.NewChaCha8([32]byte{byte(i)})
			random := rand.New(source)
			for round := range rounds {
				value := make([]byte, sizes[random.IntN(len(sizes))]+random.IntN(100))
				_, _ = source.Read(value)
				requests, want := mixedExchange(fmt.Sprint("k", i), string(value))
				c.send(string(requests))
				got := make([]byte, len(want))
				if _, err := io.ReadFull(c.in, got); err != nil || !bytes.Equal(got, want) {
					t.Errorf("client %d, round %d: wrong replies for a value of %d bytes (%v)", i, round, len(value), err)
					return
				}
			}
		})
	}
	requests, _ := mixedExchange("leaver", string(make([]byte, 400_000)))
	for round := range rounds {
		s.activate(1 + round%2)
		leaver := s.connect(t)
		leaver.send(string(requests[:len(requests)*(round+1)/rounds]))
		leaver.conn.Close()
	}
	working.Wait()
}

func TestAnIdleLoopDropsItsSpares(t *testing.T) {
	const valueBytes = 300_000
	s := startServer(t, 1, command.Config{})
	c := s.connect(t)
	c.send(fmt.Sprintf("SETRANGE k %d x\r\nGET k\r\nQUIT\r\n", valueBytes-1))
	if _, err := io.Copy(io.Discard, c.in); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the client is gone", func() bool { return s.clients.Load() == 0 })
	s.onLoops(func(l *loop) {
		if counted := int64(l.counted.peakBytes) + l.counted.droppedBytes; counted < valueBytes {
			t.Errorf("the account knows of %d bytes, want at least %d", counted, valueBytes)
		}
		for l.housekeep(l.nowMillis()); !l.noHousekeeping; {
			l.housekeep(l.nowMillis())
		}
		if l.spares.Bytes() != 0 || l.counted.peakBytes != 0 || l.counted.droppedBytes < valueBytes {
			t.Errorf("the loop rests with %d spare bytes, and has counted %+v", l.spares.Bytes(), l.counted)
		}
	})
}

func TestASlowReaderReturnsAnOversizedBuffer(t *testing.T) {
	const borrowedBytes = 1 << 20
	for _, replyBytes := range []int{10, 2 * keepBytes} {
		spares := spare.Pool{LimitBytes: spareBytes}
		reply := bytes.Repeat([]byte("ab"), replyBytes/2)
		c := conn{out: append(make([]byte, 0, borrowedBytes), reply...), sent: 3}
		c.shelve(new(command.ReplyAccount), &spares)
		if spares.Bytes() != borrowedBytes || !bytes.Equal(c.next(), reply[3:]) {
			t.Errorf("a reply of %d bytes: %d bytes are spare, and %d wait", replyBytes, spares.Bytes(), c.pending())
		}
	}
}
