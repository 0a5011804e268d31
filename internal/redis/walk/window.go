package walk

import (
	"cmp"
	"context"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/redisclient"
)

// maxReplyBytes in flight keep a link of 1 Gbit/s busy for 30 ms.
const maxReplyBytes = 4 << 20

// ReplyBytes returns how many bytes of replies a walk may ask of a server at once. The server
// holds them in memory until they are sent.
func ReplyBytes(r memoryfit.Room) int {
	return int(min(maxReplyBytes, r.ForReplies()))
}

// slowStart is the factor by which pipelines of replies with unknown sizes grow.
const slowStart = 8

// Window bounds the bytes of the replies to one pipeline. The zero value is ready.
type Window struct {
	seen    int // replies
	largest int // of the recent ones
}

// Take returns how many of the next replies fit into limit, and at least one. A size of 0 is
// unknown, and counts like the largest recent reply.
func (w *Window) Take(limit int, sizes []int) (n int) {
	guesses := slowStart * w.seen
	for ; n < len(sizes); n++ {
		if sizes[n] == 0 {
			guesses--
		}
		if limit -= cmp.Or(sizes[n], w.largest); (limit < 0 || guesses < 0) && n > 0 {
			break
		}
	}
	w.largest -= w.largest / 4 // one giant must not slow the whole walk down
	return n
}

// Saw notes the size of a reply.
func (w *Window) Saw(bytes int) {
	w.seen++
	w.largest = max(w.largest, bytes)
}

// Fetch is Send for commands that return values: it divides the batch by the server's room.
// sizes has the expected size of each reply as for [Window.Take], or is nil.
func (w *Walker) Fetch(ctx context.Context, batch redisclient.Batch, sizes []int) error {
	if sizes == nil {
		sizes = make([]int, len(batch))
	}
	for len(batch) > 0 {
		if err := w.check(ctx); err != nil {
			return err
		}
		n := w.values.Take(w.replyBytes, sizes)
		if err := w.Send(ctx, batch[:n]); err != nil {
			return err
		}
		for _, reply := range batch[:n] {
			value, _ := reply.Result()
			w.values.Saw(sizeOf(value))
		}
		batch = batch[n:]
		sizes = sizes[n:]
	}
	return nil
}

// frameBytes is about what the protocol adds to a string.
const frameBytes = 8

func sizeOf(value any) int {
	if elements, is := value.([]any); is {
		return lists.SumOf(elements, sizeOf)
	}
	text, _ := value.(string)
	return frameBytes + len(text)
}

// PageKeys returns how many names fit into limit, if they are like those of the last page.
// Before the first page, names count as 1 KiB.
func PageKeys(limit int, last []string) int {
	if len(last) == 0 {
		return max(1, limit>>10)
	}
	return max(1, limit/(frameBytes+lists.SumOf(last, func(name string) int { return len(name) })/len(last)))
}
