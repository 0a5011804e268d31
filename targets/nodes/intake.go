package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// The limits for watching the destinations of moves.
const (
	cacheWatch    = time.Second // how long a full node is watched for evictions that no move causes
	cacheFullness = 0.95        // share of maxmemory from which a node counts as full
	weighedKeys   = 200         // keys from which the size of a slot is estimated
	// ampleBytes is the room that clients do not fill between two readings: 640 MB a second.
	ampleBytes = 64 << 20
)

// intake keeps moves from making one destination evict keys, or get killed (growth.go).
type intake struct {
	all  *Nodes
	node int
	// exempt is true if the node's evictions are not the move's concern: the caller
	// allows them, or the node is a cache that was evicting before anything was sent.
	exempt bool
	// roomy is true while the current slots fit in any case. Each batch is still measured and
	// charged, but other lanes send at the same time.
	roomy bool

	now      serverinfo.Stats // at the last look
	looked   time.Time
	budget   memoryfit.Budget
	evicted  int64 // since the first look
	from     int   // the node that sends
	expected int64 // bytes that the current slots still have at their source
	sending  int64 // bytes admitted that have not arrived
	unseen   int64 // bytes that have arrived since the last look
}

// intakes holds the intake of each destination, by its index.
type intakes map[int]*intake

// of returns the intake for a move.
func (all intakes) of(ctx context.Context, n *Nodes, move targets.Move, how targets.Migration) (*intake, error) {
	if all[move.To] == nil {
		in := &intake{all: n, node: move.To, exempt: how.MayEvict, budget: memoryfit.Budget{Growth: worstGrowth}}
		if err := in.begin(ctx); err != nil {
			return nil, err
		}
		all[move.To] = in
	}
	all[move.To].from = move.From
	return all[move.To], nil
}

// evictions returns an error that wraps ErrEvicted if a destination has evicted keys.
func (all intakes) evictions(ctx context.Context) (err error) {
	for _, in := range all {
		if memoryfit.Of(in.now).CanEvict() {
			_ = in.look(context.WithoutCancel(ctx)) // the last answer counts for a node that has fallen silent
		}
		err = errors.Join(err, in.evictions())
	}
	return err
}

func (in *intake) evictions() error {
	if in.exempt || in.evicted == 0 {
		return nil
	}
	return fmt.Errorf("%s evicted %s %w: raise its maxmemory", in.now.Addr, human.Counted(in.evicted, "key"), ErrEvicted)
}

// begin takes the first look, and finds out whether the node evicts by itself.
func (in *intake) begin(ctx context.Context) error {
	if err := in.look(ctx); err != nil {
		return err
	}
	r := memoryfit.Of(in.now)
	left, unknown := r.Left(1 - cacheFullness).Get()
	if !r.CanEvict() || in.now.Evicted <= 0 || (unknown == nil && left > float64(in.now.UncountedBytes)) {
		return nil
	}
	for end := time.Now().Add(cacheWatch); in.evicted == 0 && time.Now().Before(end); {
		if err := errors.Join(await.Pause(ctx, memoryfit.ReadEvery), in.look(ctx)); err != nil {
			return err
		}
	}
	in.exempt = in.evicted > 0
	return nil
}

// look reads the node's memory. A node that refuses INFO has unknown room.
func (in *intake) look(ctx context.Context) error {
	if in.exempt {
		return nil
	}
	now, err := in.all.InfoStats(ctx, in.node)
	if err != nil && !IsErrorReply(err) {
		return err
	}
	if !in.looked.IsZero() && in.now.Evicted >= 0 {
		in.evicted += max(0, now.Evicted-in.now.Evicted)
	}
	in.now = now
	in.budget.Renew(memoryfit.Of(now), 0)
	in.looked = time.Now()
	in.sending = 0
	in.unseen = 0
	return nil
}

// refresh looks at the node, but only now and then if its room is ample.
func (in *intake) refresh(ctx context.Context) error {
	if in.sending > 0 || in.isAmple() {
		return nil
	}
	return in.look(ctx)
}

// lookMeanwhile looks at a distant node while a batch is under way, if the next batch would
// otherwise wait a round trip for that. The caller must not use in until it has called wait.
func (in *intake) lookMeanwhile(ctx context.Context, distance time.Duration) (wait func()) {
	if !IsDistant(distance) || in.tight() || time.Since(in.looked) < memoryfit.ReadEvery-2*distance {
		return func() {}
	}
	var looking sync.WaitGroup
	looking.Go(func() {
		sending := in.sending
		if in.look(ctx) == nil { // refresh reports an error
			in.sending = sending // the reading may lack the batch
			in.budget.Spend(sending)
		}
	})
	return looking.Wait
}

// isAmple reports whether the last look is recent, and leaves ampleBytes even if all that
// was sent since has grown by worstGrowth.
func (in *intake) isAmple() bool {
	return time.Since(in.looked) < memoryfit.ReadEvery && (!in.limited() || in.budget.Fitting([]int64{ampleBytes / worstGrowth}) == 1)
}

// limited reports whether the node's room limits the move.
func (in *intake) limited() bool { return !in.exempt && memoryfit.Of(in.now).NeedsBudget() }

// tight reports whether the current slots might not fit.
func (in *intake) tight() bool { return in.limited() && !in.roomy }

// surelyTakes reports whether the last look leaves ampleBytes if each of some lanes sends as
// much as this one has since, and bytes more, and all of it grows by worstGrowth.
func (in *intake) surelyTakes(bytes int64, lanes int) bool {
	return !in.limited() || float64(in.unseen+bytes)*worstGrowth*float64(max(1, lanes))+ampleBytes <= memoryfit.Of(in.now).Spendable()
}

// growth returns what all moves between the two nodes have measured.
func (in *intake) growth() growth {
	measured, _ := in.all.growths.Load([2]int{in.from, in.node})
	g, _ := measured.(growth)
	return g
}

// expect returns errNoRoom unless the keys that the source has in slots fit.
func (in *intake) expect(ctx context.Context, slots []slot.Slot) error {
	in.sending = 0
	in.expected = 0
	look := in.refresh
	if in.tight() { // another lane may have used the room
		look = in.look
	}
	if err := look(ctx); err != nil || !in.tight() {
		return err
	}
	sizes, err := in.all.node(in.from).weighSlots(ctx, slots)
	if in.expected = sum(sizes); err != nil || in.expected == 0 {
		return err
	}
	return checkRoom(in.now, in.expected, in.growth())
}

// fitting returns how many of the keys may be sent at once, by the last look, but at
// least one. A size of 0 is unknown.
func (in *intake) fitting(sizes []int64) int {
	if !in.limited() {
		return len(sizes)
	}
	assumed := lists.Map(sizes, func(size int64) int64 { return cmp.Or(size, unknownKeyBytes) })
	return min(len(sizes), max(1, in.budget.Fitting(assumed)))
}

// admit notes that keys of the given size are about to be sent. It returns
// errNoRoom if they, or the rest of their slots, do not fit.
func (in *intake) admit(bytes int64) error {
	if !in.limited() {
		return nil
	}
	in.sending += bytes
	in.budget.Spend(bytes)
	return checkRoom(in.now, in.unseen+max(in.sending, in.expected), in.growth())
}

// arrived measures what the admitted keys take at the node.
func (in *intake) arrived(ctx context.Context) error {
	if !in.limited() {
		return nil
	}
	in.expected -= in.sending
	in.unseen += in.sending
	in.sending = 0
	if in.roomy || in.isAmple() {
		return nil
	}
	sent, before, evicted := in.unseen, in.now, in.evicted
	if err := in.look(ctx); err != nil {
		return err
	}
	gained := in.now.UsedBytes - in.now.UncountedBytes - (before.UsedBytes - before.UncountedBytes)
	if in.evicted > evicted { // evictions hide the growth
		gained = worstGrowth * sent
	}
	in.all.growths.Store([2]int{in.from, in.node}, in.growth().with(sent, gained))
	return nil
}

func sum(sizes []int64) int64 { return lists.SumOf(sizes, func(size int64) int64 { return size }) }

// migrateInParts moves slots atomically. Nobody can stop such a move in time, so
// a node that can evict gets only as many slots at once as surely fit.
func (n *Nodes) migrateInParts(ctx context.Context, moves []targets.Move, how targets.Migration,
	by RangeMover) (moved []targets.Moved, err error) {
	if _, isValkey := by.(valkeyMover); isValkey {
		if err := n.CheckAtomic(ctx, moves); err != nil {
			return nil, err
		}
	}
	watched := intakes{}
	defer func() { err = errors.Join(err, watched.evictions(ctx)) }()
	for _, b := range batches(moves) {
		if _, err := watched.of(ctx, n, b.Moves[0], how); err != nil {
			return nil, err
		}
	}
	fit := true
	for _, in := range watched {
		fit = fit && in.takesAll(ctx, moves, how.Sizes)
	}
	if fit {
		return n.MigrateRanges(ctx, moves, how, by)
	}
	for _, b := range batches(moves) {
		in := watched[b.To]
		in.from = b.From
		sizes, err := n.node(b.From).weighSlots(ctx, b.slots())
		if err != nil {
			return moved, err
		}
		for left := b.Moves; len(left) > 0; {
			part, err := in.admitSlots(ctx, sizes)
			if err != nil {
				return moved, fmt.Errorf("migrate: slot %d stays where it is: %w", left[0].Slot, err)
			}
			done, err := n.MigrateRanges(ctx, left[:part], how, by)
			moved = append(moved, done...)
			if err != nil {
				return moved, err
			}
			if err := in.arrived(ctx); err != nil || in.evictions() != nil {
				return moved, err
			}
			left = left[part:]
			sizes = sizes[part:]
		}
	}
	return moved, nil
}

// takesAll reports whether the node surely has room for its part of moves. The sizes may be
// old, so all that the sources now hold must fit too.
func (in *intake) takesAll(ctx context.Context, moves []targets.Move, sizes func(slot.Slot) int64) bool {
	if !in.limited() || sizes == nil {
		return !in.limited()
	}
	var bytes, held int64
	for _, b := range batches(moves) {
		if b.To != in.node {
			continue
		}
		source, err := in.all.InfoStats(ctx, b.From)
		if err != nil || source.UsedBytes <= 0 {
			return false
		}
		held += source.UsedBytes
		bytes += lists.SumOf(b.slots(), sizes)
	}
	return in.surelyTakes(max(0, bytes)+held/worstGrowth, 1)
}

// admitSlots returns how many of the slots with the given sizes may move at once.
func (in *intake) admitSlots(ctx context.Context, sizes []int64) (int, error) {
	if err := in.look(ctx); err != nil {
		return 0, err
	}
	part := in.fitting(lists.Map(sizes, func(size int64) int64 { return max(1, size) })) // 0 would mean unknown
	if bytes := sum(sizes[:part]); bytes > 0 {
		return part, in.admit(bytes)
	}
	return part, nil
}
