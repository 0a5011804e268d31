package nodes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/targets"
)

// Small slots are opened, checked and handed over in groups, with one write for all of
// them. Otherwise the dozen round trips of a slot would take longer than moving its keys.
// Without Migration.MaxBlock, only a source that serves during a MIGRATE gets groups.
const (
	// MaxOpenSlots is the largest number of slots that one source has open.
	MaxOpenSlots  = 32
	maxGroupBytes = 512 << 10 // of the keys and values in these slots
	// The destination tells every node of each slot that it takes, and these read all such
	// messages before they serve a client again: for 3 ms after 32 slots. Smaller groups lower the
	// clients' p99 and take longer; gentleSlots is a little faster than redis-cli (scripts/trials movers).
	gentleSlots = 12
)

// movingSlot is a slot that is moving.
type movingSlot struct {
	targets.Move
	keys   int64    // number of keys that have moved
	batch  []string // the keys of the MIGRATE under way
	listed []string // the keys to move after these
	sizes  []int64  // of listed; empty until they are needed
	// replace makes MIGRATE overwrite keys at the destination. After an
	// interruption, keys may exist on both nodes.
	replace bool
	// busy is true if the destination has a key that the source did not
	// send.
	busy         bool
	broken, idle int  // consecutive MIGRATEs that failed (broken) or found no key (idle)
	completed    bool // the destination owns the slot
}

// crew is what the lanes of one migration share.
type crew struct {
	opened  sync.Map     // the slots that they have opened, which are no sign of another tool
	working atomic.Int32 // how many of them are moving a group
	room    sync.Mutex   // held for a group whose destination has limited room, so that none is spent twice
	sending sync.RWMutex // see awaitTurn
}

// awaitTurn waits until a lane may send a MIGRATE. A long one goes alone: other sources would
// wait for their destination meanwhile, and serve no clients either.
func (c *crew) awaitTurn(long bool) (done func()) {
	if long {
		c.sending.Lock()
		return c.sending.Unlock
	}
	c.sending.RLock()
	return c.sending.RUnlock
}

// group holds slots that move together between two nodes.
type group struct {
	moves   []targets.Move
	slots   []*movingSlot
	timing  targets.Moved // what its slots have in common
	failure error         // why its slots were left open
	failed  int           // index of the slot that failure is about
}

// nextGroup returns the longest prefix of moves that may be open at the same time.
func (m *mover) nextGroup(ctx context.Context, moves []targets.Move) []targets.Move {
	first := moves[0]
	bytes := m.bytes[first.Slot]
	if bytes < 0 || len(moves) == 1 || (m.how.MaxBlock <= 0 && !m.batchingOf(ctx, first.From).adapts) {
		return moves[:1]
	}
	most := min(len(moves), MaxOpenSlots)
	if m.how.Share > 0 {
		most = min(most, gentleSlots)
	}
	if m.how.KeepPrimary { // see releaseLastSlot
		most = min(most, m.owned[first.From]-1)
	}
	n := 1
	for n < most && moves[n].From == first.From && moves[n].To == first.To {
		size, known := m.bytes[moves[n].Slot]
		bytes += size
		if !known || size < 0 || bytes > maxGroupBytes {
			break
		}
		n++
	}
	return moves[:n]
}

// errEvicting stops the lanes; intakes.evictions has the message.
var errEvicting = errors.New("a destination evicts keys")

// moveLane moves one group after the other. After an error, m.broken may hold a group
// that the caller must close.
func (m *mover) moveLane(ctx context.Context, moves []targets.Move) error {
	for len(moves) > 0 {
		next := m.nextGroup(ctx, moves)
		moves = moves[len(next):]
		if err := m.moveGroup(ctx, next); err != nil {
			return err
		}
		if len(moves) > 0 && m.intakes[next[0].To].evictions() != nil {
			return errEvicting
		}
	}
	return nil
}

// moveGroup moves slots between two nodes at the same time.
func (m *mover) moveGroup(ctx context.Context, moves []targets.Move) error {
	in, err := m.intakes.of(ctx, m.all, moves[0], m.how)
	if err != nil {
		return fmt.Errorf("migrate: slot %d stays where it is: %w", moves[0].Slot, err)
	}
	if in.limited() {
		m.crew.room.Lock()
		defer m.crew.room.Unlock()
	}
	m.crew.working.Add(1)
	defer m.crew.working.Add(-1)
	if err := m.rest(ctx); err != nil {
		return fmt.Errorf("migration ended before slot %d: %w", moves[0].Slot, err)
	}
	if err := m.checkGroup(ctx, moves); err != nil {
		return err
	}
	g := &group{moves: moves, slots: lists.Map(moves, func(move targets.Move) *movingSlot { return &movingSlot{Move: move} })}
	for _, move := range moves {
		m.crew.opened.Store(move.Slot, true)
		if m.how.Begin != nil {
			m.how.Begin(move)
		}
	}
	if g.failed, err = m.transfer(ctx, g); err != nil {
		g.failure = fmt.Errorf("migrate slot %d from %s to %s: %w",
			moves[g.failed].Slot, m.nodes[moves[0].From].Addr(), m.nodes[moves[0].To].Addr(), err)
		m.broken = g
		return g.failure
	}
	m.record(g)
	return nil
}

// checkGroup returns an error if slots must not be opened.
func (m *mover) checkGroup(ctx context.Context, moves []targets.Move) error {
	counts, err := m.count(ctx, m.nodes[moves[0].To], moves)
	if err != nil {
		return err
	}
	if err := m.all.refuseLeftovers(ctx, moves, counts, true); err != nil {
		return err
	}
	if err = m.checkDisks(ctx, moves[0]); err == nil {
		err = m.expect(ctx, moves)
	}
	if err != nil {
		return fmt.Errorf("migrate: slot %d stays where it is: %w", moves[0].Slot, err)
	}
	from := m.nodes[moves[0].From]
	view, err := from.view(ctx) // last, so that it still holds when the slots are opened
	if err != nil {
		return fmt.Errorf("migrate: slot %d: %w; nothing was touched", moves[0].Slot, err)
	}
	if failed, err := checkUnmoved(from, view, moves, ""); err != nil {
		return fmt.Errorf("migrate: slot %d: %w; nothing was touched", moves[failed].Slot, err)
	}
	return nil
}

// transfer opens the slots of a group, moves their keys, and hands them over.
func (m *mover) transfer(ctx context.Context, g *group) (failed int, err error) {
	m.largest = 0
	g.timing.Started = time.Now()
	if failed, err := m.open(ctx, g.slots); err != nil {
		return failed, err
	}
	began := time.Now()
	failed, err = m.drain(ctx, g.slots)
	g.timing.Phases.Snapshot = targets.Phase{Began: began, Took: time.Since(began)}
	if err != nil {
		return failed, err
	}
	if failed, err := m.handOver(ctx, g.moves); err != nil {
		return failed, err
	}
	g.timing.Phases.Takeover = targets.Phase{Began: m.takeover, Took: time.Since(m.takeover)}
	return 0, nil
}

// record adds the slots of a group that have reached their destination to m.moved.
func (m *mover) record(g *group) {
	one := g.timing
	one.Took = time.Since(one.Started)
	one.Batch = m.largest
	for i, p := range g.slots {
		if g.failure != nil && !p.completed {
			continue
		}
		one.Move = g.moves[i]
		one.Keys = p.keys
		one.Bytes = m.bytes[p.Slot]
		m.moved = append(m.moved, one)
		if m.how.End != nil {
			m.how.End(one)
		}
	}
}

// expect returns an error if the destination would evict keys to take what the
// source has of the slots.
func (m *mover) expect(ctx context.Context, moves []targets.Move) error {
	in, err := m.intakes.of(ctx, m.all, moves[0], m.how)
	if err != nil {
		return err
	}
	return in.expect(ctx, Batch{Moves: moves}.slots())
}
