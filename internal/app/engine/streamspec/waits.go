package streamspec

import (
	"math/rand/v2"

	"slotbench/internal/base/hash"
	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// waits draws the waits of one client. It has a generator of its own, so a wait time does not
// change which requests the client sends.
type waits struct {
	request.WaitTime
	ops    []workloads.Operation
	random *rand.Rand
}

// newWaits returns the waits of client i of a spec.
func newWaits(w *workloads.Workload, r *Spec, i int) *waits {
	random := rand.New(rand.NewPCG(hash.SplitMix(w.Seed()), hash.SplitMix(uint64(r.First+i))))
	return &waits{WaitTime: r.Wait, ops: w.Ops(), random: random}
}

func (w *waits) draw() int64 { return int64(w.Min) + w.random.Int64N(int64(w.Max-w.Min)+1) }

// First returns what would be left of the client's wait at a random moment of a long run. The
// load then has its lasting rate from the start. Such a moment falls into a long wait more often
// than into a short one, in proportion to its length.
func (w *waits) First() int64 {
	for {
		wait := w.draw()
		if left := w.random.Int64N(int64(w.Max)); left < wait {
			return left
		}
	}
}

// After implements request.Waits. A client does not wait between the steps of an operation.
func (w *waits) After(op request.Op) int64 {
	if w.ops[op].Continues {
		return 0
	}
	return w.draw()
}
