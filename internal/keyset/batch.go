package keyset

import (
	"context"
	"sync"

	"slotbench/internal/rdb"
)

// One goroutine reads a sequential input and fills batches with keys. The
// workers count the keys, and return the empty batches. These are the sizes of
// batches.
const (
	batchItems     = 1024
	batchTextBytes = 64 << 10 // a batch is full when its keys have this total length
	batchesEach    = 4        // the number of batches per worker
)

// batch holds keys with their properties.
type batch struct {
	text  []byte // the keys, one after the other
	items []item
	long  []*longLine // keys that are too long for text

	nowMillis int64 // the time from which times to live are calculated
}

// item is one key of a batch.
type item struct {
	end      int // the end of the key in text
	bytes    uint64
	elements uint64
	kind     rdb.Kind
	encoding rdb.Encoding
	db       int32
	idle     uint32 // 1 + the seconds since the last use; 0: unknown

	expireMillis int64 // Unix time in milliseconds; 0: never
}

// conveyor passes full batches from a reader to the workers, and empty ones
// back.
type conveyor struct {
	full, free chan *batch
	group      sync.WaitGroup
	at         *batch // the batch that the reader fills
}

// convey starts the workers. They call the function count for each batch.
func convey(workers []*worker, count func(*worker, *batch)) *conveyor {
	c := &conveyor{
		full: make(chan *batch, batchesEach*len(workers)),
		free: make(chan *batch, batchesEach*len(workers)),
	}
	for range cap(c.free) {
		c.free <- &batch{items: make([]item, 0, batchItems)}
	}
	c.at = <-c.free
	for _, w := range workers {
		c.group.Go(func() {
			for b := range c.full {
				count(w, b)
				b.text, b.items, b.long = b.text[:0], b.items[:0], nil
				c.free <- b
			}
		})
	}
	return c
}

// pass sends the current batch to the workers if it is full.
func (c *conveyor) pass(ctx context.Context) error {
	if b := c.at; len(b.items) < batchItems && len(b.text) < batchTextBytes && len(b.long) == 0 {
		return nil
	}
	c.full <- c.at
	c.at = <-c.free
	return ctx.Err()
}

// end sends the last batch, and waits until the workers have counted all
// batches.
func (c *conveyor) end() {
	c.full <- c.at
	close(c.full)
	c.group.Wait()
}

// addBatch adds a batch of keys with values.
func (w *worker) addBatch(b *batch) {
	from := 0
	e := &w.current
	*e = Key{HasBytes: true, HasKind: true, HasTTL: true, HasDB: true}
	for i := range b.items {
		it := &b.items[i]
		e.Text = b.text[from:it.end]
		e.Bytes, e.Elements, e.Kind, e.Encoding, e.DB, e.idle = it.bytes, it.elements, it.kind, it.encoding, int(it.db), it.idle
		e.setExpiry(it.expireMillis, b.nowMillis)
		from = it.end
		w.addEntry(e)
	}
}
