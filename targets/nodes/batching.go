package nodes

import (
	"context"
	"time"
)

// The number of keys in one MIGRATE, if the caller does not set it. Redis and
// Valkey serve no other command during a MIGRATE. For them the number is always
// targets.DefaultBatch.
//
// The reference server serves other commands during a MIGRATE. Its number of
// keys is adapted so that a MIGRATE takes about batchBudget. With such a
// number, the time between two commands hardly matters.
const (
	batchBudget    = 20 * time.Millisecond
	maxBudgetBatch = 1000 // largest number of keys that a server reads and copies at once
)

// batching holds the number of keys for the next MIGRATE of one source.
type batching struct {
	keys   int
	adapts bool // the number of keys may be adapted
}

// batchingOf returns the batching of a source.
func (m *mover) batchingOf(ctx context.Context, source int) *batching {
	b, known := m.batches[source]
	if !known {
		b = &batching{keys: m.how.Batch}
		if m.batches != nil {
			b.adapts = m.nodes[source].servesMeanwhile(ctx)
			m.batches[source] = b
		}
	}
	return b
}

// servesMeanwhile reports whether a node serves other commands during a
// MIGRATE.
func (n node) servesMeanwhile(ctx context.Context) bool {
	info, err := n.fields(ctx, "INFO")
	if err != nil {
		return false
	}
	product, _ := info.Product()
	return product == "slotbench"
}

// learn adapts the number of keys to the time that the last MIGRATE took. It
// limits the growth, because the first keys may not be typical.
func (b *batching) learn(keys int, took time.Duration) {
	const growth = 4
	if !b.adapts || keys == 0 || took <= 0 {
		return
	}
	fitting := int(int64(keys) * int64(batchBudget) / int64(took))
	b.keys = max(1, min(fitting, growth*keys, maxBudgetBatch))
}

// fitBatch returns as many keys from the start of a batch as one MIGRATE may
// move. Before it returns, it waits as long as m.how.Pace requires.
func (m *mover) fitBatch(ctx context.Context, from node, batch []string) ([]string, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	bytes := int64(0)
	if m.how.BatchBytes > 0 {
		answers, err := from.memoryOf(ctx, batch)
		if err != nil {
			return nil, err
		}
		for i, answer := range answers {
			size, _ := answer.Int64() // 0 if the key is gone or MEMORY USAGE is not allowed
			if i > 0 && bytes+size > m.how.BatchBytes {
				batch = batch[:i]
				break
			}
			bytes += size
		}
	}
	if m.how.Pace == nil {
		return batch, nil
	}
	return batch, m.how.Pace(ctx, bytes)
}
