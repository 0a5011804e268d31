package keycopy

import (
	"context"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keysize"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// worstGrowth is how many bytes of memory one byte of a payload can become. Compression
// saves a factor of up to 90, and a compact encoding, which the target may not use, one
// of about 35.
const worstGrowth = 128

// memoryBudget is the budget of one node, which its writers use in turn.
type memoryBudget struct {
	mu sync.Mutex // held during a write, so that a reading misses none
	memoryfit.Budget
	renewed time.Time
}

// newBudgets returns a budget for each node that could be killed or, on a shared
// target, evict keys.
func newBudgets(stats []serverinfo.Stats, shared bool) map[int]*memoryBudget {
	all := map[int]*memoryBudget{}
	for i, node := range stats {
		if r := memoryfit.Of(node); r.Tight() || (shared && r.NeedsBudget()) {
			all[i] = &memoryBudget{Budget: memoryfit.Budget{Growth: worstGrowth}}
		}
	}
	return all
}

// writeWithinBudget writes a batch to a node in parts that fit in its memory.
func (w *writer) writeWithinBudget(ctx context.Context, node int, budget *memoryBudget, b *batch) error {
	budget.mu.Lock()
	defer budget.mu.Unlock()
	sizes := lists.Map(b.items, func(i item) int64 { // names do not grow
		return int64(len(i.payload) + len(i.key)/worstGrowth + 1)
	})
	for items := b.items; len(items) > 0; {
		n := budget.Fitting(sizes)
		if n < len(items) || time.Since(budget.renewed) > memoryfit.ReadEvery {
			stats, err := w.c.to.all.InfoStats(ctx, node)
			if err != nil {
				return fmt.Errorf("target: %w", err)
			}
			budget.Renew(memoryfit.Of(stats), 0) // checkRoomKnown and guardRoom decide about an unknown room
			budget.renewed = time.Now()
			if n = budget.Fitting(sizes); n == 0 {
				if err := w.checkFits(&items[0], memoryfit.Of(stats)); err != nil {
					return err
				}
				n = 1
			}
		}
		budget.Spend(lists.Sum(sizes[:n]))
		if err := w.batch(&batch{data: b.data, items: items[:n]}); err != nil {
			return err
		}
		items = items[n:]
		sizes = sizes[n:]
	}
	return nil
}

// checkFits returns errFull if an item needs more than a node's room.
func (w *writer) checkFits(i *item, r memoryfit.Room) error {
	bytes := r.Spendable()
	needs := memoryFor(i)
	if needs <= bytes {
		return nil
	}
	reply, err := w.redirecting.ask(i.key, wordExists, i.key)
	if err != nil {
		return err
	}
	if string(reply.Text) == "1" {
		staysTheirs := !w.c.owned.has(i.key) && w.c.OnConflict != Replace
		if staysTheirs || w.c.owned.isUnchanged(i) {
			return nil // it is not written
		}
		if reply, err = w.redirecting.ask(i.key, []byte("MEMORY"), []byte("USAGE"), i.key); err != nil {
			return err
		}
		var freed float64 // stays 0 if the node does not say
		_, _ = fmt.Sscan(string(reply.Text), &freed)
		if needs <= bytes+freed && !needsPieces(i) { // pieces are written beside the old value
			return nil
		}
	}
	return errFull{fmt.Errorf("node %s has %s left of its %s, %s: the writing stopped before key %.200q, which may not fit. %s",
		w.l.addr, human.Bytes(max(0, bytes)), r.Limit(), r.AtLimit(), i.key, adviceFull)}
}

// isUnchanged reports whether an earlier run wrote the same value.
func (o *owned) isUnchanged(i *item) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	e, known := o.earlier[o.hash(i.key)]
	return known && e.sum == i.sum()
}

// memoryFor estimates the memory that a server needs to receive and store an item.
func memoryFor(i *item) float64 {
	bytes := keysize.Restored(len(i.key), kindOf(i), i.payload)
	if !needsPieces(i) {
		bytes += float64(len(i.payload)) // in the buffer of the connection
	}
	return bytes
}
