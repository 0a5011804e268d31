// A Balancer moves slots of a running cluster, step by step. A lock on the
// cluster prevents other programs from doing so at the same time. If a balancer
// was killed while slots were moving, the next one first completes or undoes
// these moves. A balancer does not decide which slots move, and writes no
// files: its caller stores the log.

package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/dragonfly"
	"slotbench/targets/nodes"
)

// BalanceOptions configures a balancer.
type BalanceOptions struct {
	// Strategy selects how slots move. If it is "", they move atomically if
	// all servers support that, and otherwise key by key. Dragonfly has only targets.Pushed.
	Strategy targets.Strategy
	// AdminOffset is as in dragonfly.Over.
	AdminOffset int
	// Keep stores a line of the log. The balancer calls Keep before it does
	// what the line announces. If Keep returns an error, the balancer moves
	// nothing.
	Keep func(*MoveLine) error
	// Say prints a message for the user.
	Say func(string)
	// Left holds the unfinished steps of the last run, as read from that run's
	// log.
	Left LeftOpen
	// Why is the reason for the moves, which the log records.
	Why string
	// Limits bounds the effect of the moves on the cluster.
	Limits BalanceLimits
}

// Balancer moves slots while it holds the lock on a cluster.
type Balancer struct {
	nodes     *nodes.Nodes
	pushed    *dragonfly.Steps // nil unless the nodes are Dragonfly
	options   BalanceOptions
	lock      *Lock
	stop      func()           // ends the context of Begin
	throttle  *clusterThrottle // nil until the first step
	meter     nodes.Meter
	keeping   sync.Mutex // held while a line of a step is stored
	step      int
	chosen    bool // the user has chosen the strategy
	notices   notice.List
	allClosed bool // every slot whose move this balancer began is on one node again
}

// BeginBalance takes the lock and writes the first line of the log. If a killed
// balancer left slots half moved, it completes or undoes their moves. The
// returned context ends if the lock is lost; the caller must then stop moving
// slots. The caller must call End.
func BeginBalance(ctx context.Context, n *nodes.Nodes, o BalanceOptions) (*Balancer, context.Context, error) {
	pushed, err := pushedSteps(ctx, n, o)
	if err != nil {
		return nil, nil, err
	}
	if pushed != nil {
		o.Strategy = targets.Pushed
	}
	n.TellOfWaits(o.Say)
	own := NewHolder("analyze balance")
	lock, dead, err := Take(ctx, n.Access(), Options{Own: own, Before: o.Left.Run, Say: o.Say})
	if err != nil {
		return nil, nil, err
	}
	b := &Balancer{nodes: n, pushed: pushed, options: o, lock: lock, allClosed: true, chosen: o.Strategy != ""}
	held, stop := lock.Under(ctx)
	b.stop = stop
	if err := b.begin(held, own, dead); err != nil {
		return nil, nil, errors.Join(err, b.End(ctx, err))
	}
	return b, held, nil
}

// stamp formats a timestamp for the log.
func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Strategy reports how slots move.
func (b *Balancer) Strategy() targets.Strategy { return b.options.Strategy }

// Limits returns the limits of the moves.
func (b *Balancer) Limits() BalanceLimits { return b.options.Limits }

// Stats returns the statistics of the nodes.
func (b *Balancer) Stats(ctx context.Context) ([]serverinfo.Stats, error) { return b.nodes.Stats(ctx) }

// Topology returns the present owners of the slots.
func (b *Balancer) Topology(ctx context.Context) (*slot.Topology, error) {
	return b.nodes.Topology(ctx)
}

// CheckKeysAllowed returns an error if a key-by-key move would stop at a key that the user may not move.
func (b *Balancer) CheckKeysAllowed(ctx context.Context, moves []targets.Move) error {
	return b.nodes.CheckKeysAllowed(ctx, moves)
}

// Cost returns what the steps have waited for so far.
func (b *Balancer) Cost() nodes.Cost { return b.meter.Cost() }

// begin writes the first line of the log. It also completes or undoes the moves
// that the last run or a dead program left unfinished. The argument own
// describes this process; dead describes the holder of an expired lock.
func (b *Balancer) begin(ctx context.Context, own, dead Holder) (err error) {
	if b.options.Strategy == "" {
		if b.options.Strategy, err = bestStrategy(ctx, b.nodes); err != nil {
			return err
		}
	}
	line := &MoveLine{Event: EventBegin, Schema: MoveLogSchema, Time: own.Since, Run: own.Run, By: own.By, Why: b.options.Why}
	members, err := b.nodes.Members(ctx)
	if err != nil {
		return err
	}
	line.Servers = lists.Map(members, serverBefore)
	if err := b.options.Keep(line); err != nil {
		return err
	}
	left := b.options.Left
	if len(left.Steps) == 0 && len(dead.Slots) > 0 && dead.Run != left.Run {
		left = LeftOpen{Run: dead.Run, Servers: line.Servers, Steps: dead.steps()}
	}
	if len(left.Steps) > 0 {
		if err := b.closeLeft(ctx, left); err != nil {
			b.allClosed = false
			return err
		}
		// A node that was importing a slot from a dead node has
		// reported the cluster as down. It takes a while before the
		// lock can be written there.
		for end := time.Now().Add(servingTimeout); !b.lock.Stored() && time.Now().Before(end); {
			if err := errors.Join(b.lock.Note(ctx, func(*Holder) {}), await.Pause(ctx, taskPoll)); err != nil {
				return err
			}
		}
		if err := b.checkRestart(ctx, left); err != nil {
			return err
		}
	}
	return b.checkNothingMoves(ctx)
}

// servingTimeout is the longest wait until a node serves requests again after
// an unfinished move has ended.
const servingTimeout = 10 * time.Second

// checkNothingMoves returns an error if any slot is moving, which means that
// another program is moving it.
func (b *Balancer) checkNothingMoves(ctx context.Context) error {
	if b.pushed != nil {
		return b.pushed.CheckClosed(ctx)
	}
	transits, err := b.nodes.Transits(ctx)
	if err != nil || len(transits) == 0 {
		return err
	}
	t := transits[0]
	if t.Task != "" {
		return fmt.Errorf("slots %s are moving from %s to %s by atomic migration %s, which this balancer did not start: start again when it has ended",
			slot.Text(t.Slots), b.nodes.Name(t.From), b.nodes.Name(t.To), t.Task)
	}
	return fmt.Errorf("slot %s is open between %s and %s, and this balancer did not open it: another program is moving it, or has left it half moved; "+
		"if no program is moving it, close it: %s", t.Slots[0], b.nodes.Name(t.From), b.nodes.Name(t.To), b.nodes.FixCommand(ctx, t.From, t.To))
}

// Step holds slots that move to one node. Their sources work at the same time, and each
// has a step of its own in the log.
type Step struct {
	Moves []targets.Move
	Bytes func(slot.Slot) int64
	// MayEvict lets the destination evict keys, and fill its headroom.
	MayEvict bool
	Joining  []string // for the log, as in MoveLine
}

// pacedBlock is how long the keys of one MIGRATE should block their source if the moves are
// paced: about what a request takes within a data centre, so that clients hardly notice. From
// a distance, the mover allows more.
const pacedBlock = 500 * time.Microsecond

// Move moves the slots of a step, and returns the moves that were completed. Even without an
// error, it may leave some for a later step (strategy.go).
// When ctx ends, Move first completes or undoes the unfinished moves of slots.
// If that fails, the error wraps ErrSlotsOpen.
func (b *Balancer) Move(ctx context.Context, s *Step) ([]targets.Moved, error) {
	if b.options.Strategy == targets.Atomic {
		return b.moveAtomically(ctx, *s)
	}
	return b.moveBy(ctx, s, b.options.Strategy)
}

// moveBy logs a step, and moves all of its slots with one strategy.
func (b *Balancer) moveBy(ctx context.Context, s *Step, strategy targets.Strategy) (moved []targets.Moved, err error) {
	if b.throttle == nil {
		if b.throttle, err = startClusterThrottle(ctx, b.nodes, b.options.Limits, b.keep, b.options.Say); err != nil {
			return nil, err
		}
	}
	ctx = nodes.WithMeter(ctx, &b.meter)
	slices.SortFunc(s.Moves, func(a, b targets.Move) int { return cmp.Compare(a.Slot, b.Slot) }) // halfMoved relies on this order
	b.throttle.watchStep(s)
	b.throttle.checkNodes(ctx)        // a whole step can pass between two periodic checks
	if strategy != targets.KeyByKey { // the servers determine the speed of an atomic migration
		if err := b.throttle.admit(ctx, lists.SumOf(s.Moves, func(m targets.Move) int64 { return s.Bytes(m.Slot) })); err != nil {
			return nil, err
		}
	}
	if err := b.checkNothingMoves(ctx); err != nil {
		return nil, err
	}
	if err := b.nodes.CheckDestinations(ctx, s.Moves); err != nil {
		return nil, err
	}
	sources := s.sources()
	lines := lists.Map(sources, func(from int) *MoveLine { return b.moveLine(s, from, strategy) })
	if err := b.lock.Note(ctx, func(h *Holder) { h.setSteps(lines) }); err != nil {
		return nil, err
	}
	for _, line := range lines {
		if err := b.keep(line); err != nil {
			return nil, err
		}
	}
	var maxBlock time.Duration
	if b.options.Limits.Share > 0 {
		maxBlock = pacedBlock
	}
	begun := time.Now()
	logErrs := make([]error, len(lines))
	var unconfirmed [slot.DefaultCount]bool // lanes write it at the same time, each for its own slots
	moved, err = b.migrate(ctx, s.Moves, targets.Migration{
		Strategy: strategy, KeepPrimary: true, MayEvict: s.MayEvict, Sizes: s.Bytes,
		Parallel: true, MaxBlock: maxBlock, Share: b.options.Limits.Share, Pace: b.throttle.pace,
		Admit: func(ctx context.Context, group []targets.Move) error {
			if !slices.ContainsFunc(group, func(m targets.Move) bool { return s.Bytes(m.Slot) != 0 }) {
				return nil // empty slots need not wait until a big key before them is paid for
			}
			return b.throttle.admit(ctx, 0) // Pace counts the bytes
		},
		Begin: func(m targets.Move) {
			unconfirmed[m.Slot] = strategy == targets.Atomic
			b.throttle.follow(m)
		},
		End: func(m targets.Moved) {
			unconfirmed[m.Slot] = false
			i := slices.Index(sources, m.From)
			logErrs[i] = cmp.Or(logErrs[i], b.keep(&MoveLine{Event: EventMoved, Time: stamp(time.Now()), Step: lines[i].Step,
				Slots: SlotRanges{{First: m.Slot, Last: m.Slot}}, Keys: m.Keys, Bytes: m.Bytes, Seconds: m.Took.Seconds()}))
		},
	})
	for _, n := range b.nodes.TakeEmptied() {
		b.notify(n)
	}
	open := b.leftOpen(context.WithoutCancel(ctx), s, err)
	ordered := slices.DeleteFunc(slices.Clone(s.Moves), func(m targets.Move) bool { return !unconfirmed[m.Slot] })
	if len(ordered) > 0 && (open != nil || b.mayHaveArrived(context.WithoutCancel(ctx), ordered)) {
		open = UnknownOutcomeError{lists.Map(ordered, func(m targets.Move) slot.Slot { return m.Slot })}
	}
	if open != nil {
		b.allClosed = false
		return moved, errors.Join(err, open)
	}
	done := MoveLine{Event: EventDone, Time: stamp(time.Now()), Seconds: time.Since(begun).Seconds(), Latency: b.throttle.latency()}
	if err != nil {
		done.Error = err.Error()
	}
	for _, line := range lines {
		done.Step = line.Step
		logErrs = append(logErrs, b.keep(new(done)))
	}
	return moved, errors.Join(err, cmp.Or(logErrs...))
}

// sources returns the indexes of a step's sources.
func (s *Step) sources() []int {
	from := lists.Map(s.Moves, func(m targets.Move) int { return m.From })
	slices.Sort(from)
	return slices.Compact(from)
}

// moveLine returns the line that announces the moves of one source.
func (b *Balancer) moveLine(s *Step, from int, strategy targets.Strategy) *MoveLine {
	var slots []slot.Slot
	for _, m := range s.Moves {
		if m.From == from {
			slots = append(slots, m.Slot)
		}
	}
	list := b.nodes.List()
	b.step++
	return &MoveLine{Event: EventMove, Time: stamp(time.Now()), Step: b.step, Slots: slot.Ranges(slots), MayEvict: s.MayEvict, Joining: s.Joining,
		From: list[from].ID, To: list[s.Moves[0].To].ID, How: string(strategy), Bytes: lists.SumOf(slots, s.Bytes)}
}

// keep stores a line of the log, for any goroutine.
func (b *Balancer) keep(line *MoveLine) error {
	b.keeping.Lock()
	defer b.keeping.Unlock()
	return b.options.Keep(line)
}

// ErrSlotsOpen means that slots are half moved, with keys on two nodes. The
// next run completes or undoes these moves.
var ErrSlotsOpen = errors.New("slots are left half moved; start the same command again when the servers answer and have room, and it closes them first")

// UnknownOutcomeError means that the balancer has not seen the end of an atomic migration. It
// wraps ErrSlotsOpen, since the next run must wait for that end.
type UnknownOutcomeError struct{ Slots []slot.Slot }

// Unwrap returns ErrSlotsOpen.
func (UnknownOutcomeError) Unwrap() error { return ErrSlotsOpen }

// Error says how to learn the outcome.
func (e UnknownOutcomeError) Error() string {
	return fmt.Sprintf("the outcome for %s is unknown, because the servers complete an atomic migration by themselves; "+
		"CLUSTER NODES shows the owners, and the same command continues from there", ShortSlots(e.Slots))
}

// mayHaveArrived reports whether the destination of a step claims a slot of the moves, or does not tell.
func (b *Balancer) mayHaveArrived(ctx context.Context, moves []targets.Move) bool {
	view, err := b.nodes.View(ctx, moves[0].To)
	return err != nil || slices.ContainsFunc(moves, func(m targets.Move) bool { return view.Claims(m.Slot) })
}

// uncheckedError is ErrSlotsOpen if the servers could not be asked.
type uncheckedError struct{}

func (uncheckedError) Unwrap() error { return ErrSlotsOpen }

func (uncheckedError) Error() string {
	return "cannot tell whether a slot is open; start the same command again when the servers answer, and it checks that first"
}

// leftOpen returns an error if slots of a step are still half moved after the
// step has ended with the given error. A failover may have wiped out the marks of
// an open slot, so their absence is not enough.
func (b *Balancer) leftOpen(ctx context.Context, s *Step, failure error) error {
	switch {
	case failure == nil:
		return nil
	case b.pushed != nil:
		return b.pushedLeftOpen(ctx, failure)
	case errors.Is(failure, nodes.ErrLeftOpen):
		return ErrSlotsOpen
	}
	transits, err := b.nodes.Transits(ctx)
	if err != nil {
		return errors.Join(err, uncheckedError{})
	}
	for _, t := range transits {
		if slices.ContainsFunc(s.Moves, func(m targets.Move) bool { return t.Holds(m.Slot) }) {
			return ErrSlotsOpen
		}
	}
	return nil
}

// End writes the last line of the log, and removes the lock. failure is the
// reason why the balancer stops early, or nil if it has finished.
func (b *Balancer) End(ctx context.Context, failure error) error {
	ctx = context.WithoutCancel(ctx)
	b.stop()
	if b.throttle != nil {
		b.throttle.end()
	}
	var err error
	if b.allClosed {
		line := &MoveLine{Event: EventEnd, Time: stamp(time.Now())}
		if failure != nil {
			line.Error = failure.Error()
		}
		err = b.options.Keep(line)
	}
	return errors.Join(err, b.lock.Release(ctx, b.allClosed))
}
