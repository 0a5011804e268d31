package histories

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// maxOperations limits the memory of the histories to about a gigabyte.
const maxOperations = 8_000_000

// keyOf returns the name of a key, and reports whether the key is a counter.
func keyOf(i int) (name string, counter bool) {
	if i%2 == 1 {
		return fmt.Sprint("counter", i/2), true
	}
	return fmt.Sprint("register", i/2), false
}

// slotOfKey returns the slot of a key.
func slotOfKey(i int) slot.Slot {
	name, _ := keyOf(i)
	return slot.Of([]byte(name))
}

// runClients runs the clients until ctx ends, a client gets an invalid
// reply, or maxOperations is reached. It returns the history of each key.
func (opts historiesOptions) runClients(ctx context.Context, began time.Time, nodes []string) ([][]operation, error) {
	var started atomic.Int64 // the number of started operations, which is also the value that a set writes
	byClient := make([][][]operation, opts.clients)
	err := trial.Go(ctx, opts.clients, func(ctx context.Context, id int) error {
		c := newClient(id, opts.seed, began, nodes)
		defer c.close()
		c.wait, byClient[id] = opts.wait, make([][]operation, opts.keys)
		return opts.work(ctx, c, &started, byClient[id])
	}).Wait()
	histories := make([][]operation, opts.keys)
	for _, own := range byClient {
		for i, h := range own {
			histories[i] = append(histories[i], h...)
		}
	}
	return histories, err
}

// readAll reads each key once more, so that the last writes are checked too.
func (opts historiesOptions) readAll(ctx context.Context, began time.Time, nodes []string, histories [][]operation) error {
	c := newClient(opts.clients, opts.seed, began, nodes)
	defer c.close()
	for i := range histories {
		key, _ := keyOf(i)
		var read operation
		for !read.answered {
			var err error
			read, _, err = c.do(ctx, key, operation{client: c.id})
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return fmt.Errorf("read %s: %w", key, err)
			}
		}
		histories[i] = append(histories[i], read)
	}
	return nil
}

// work sends the operations of one client, half of which are reads.
func (opts historiesOptions) work(ctx context.Context, c *client, started *atomic.Int64, own [][]operation) error {
	for ctx.Err() == nil {
		number := started.Add(1)
		if number > maxOperations {
			return nil
		}
		i := c.random.IntN(opts.keys)
		key, counter := keyOf(i)
		o := operation{client: c.id}
		switch {
		case c.random.IntN(2) == 0:
		case counter:
			o.kind = incr
		default:
			o.kind, o.value = set, number
		}
		o, done, err := c.do(ctx, key, o)
		if err != nil {
			return fmt.Errorf("%s\n%s: %w", o, key, err)
		}
		if done {
			own[i] = append(own[i], o)
		}
	}
	return nil
}
