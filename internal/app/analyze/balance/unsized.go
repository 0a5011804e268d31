package balance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/text/human"
)

// A user who may read only some keys sees the names of the others, but not their sizes.

// ErrNoSizes means that the servers have refused to tell the sizes of keys.
var ErrNoSizes = errors.New("the servers do not answer MEMORY USAGE")

// sizesError returns an error if unknown sizes have chosen the moves, or have to settle the
// doubts of a plan file.
func (o *Options) sizesError(r *Report) error {
	decide := o.Plan == nil || (len(o.Plan.Doubts) > 0 && !o.AcceptDoubts)
	if r.unsized == 0 || !decide || !slices.Contains(r.BalancedBy, plan.Bytes.String()) {
		return nil
	}
	return fmt.Errorf("%w for %s, so the slot skew by bytes is not known: let the user read all keys", ErrNoSizes, human.Counted(r.unsized, "key"))
}

// checkRoomForUnsized returns an error if it depends on unknown sizes whether the moves fit.
// A destination gets at most all that its sources hold.
func (w *planExecutor) checkRoomForUnsized(ctx context.Context, x *Execution) error {
	if w.report.unsized == 0 || w.o.Limits.AnyRoom {
		return nil
	}
	stats, err := w.nodes.Stats(ctx)
	if err != nil {
		return err
	}
	room, err := x.room(stats, w.left)
	if err != nil {
		return err
	}
	counted := map[[2]int]bool{}
	for _, m := range w.left {
		if pair := [2]int{m.From, m.To}; !counted[pair] {
			counted[pair] = true
			room[m.To] -= float64(stats[x.Index[m.From]].UsedBytes)
		}
		if room[m.To] < 0 {
			return fmt.Errorf("%w for %s, so the slots may not fit on %s: let the user read all keys, or add --headroom off if you know that they fit",
				ErrNoSizes, human.Counted(w.report.unsized, "key"), stats[x.Index[m.To]].Addr)
		}
	}
	return nil
}
