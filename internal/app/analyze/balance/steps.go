package balance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// The balancer moves the slots of a plan in steps. It updates its log and its
// lock once per step. These constants limit what each source sends in a step.
const (
	maxStepBytes   = 64 << 20
	maxStepSlots   = 500
	maxStepSources = 4       // more only queue at their destination
	lightSlotBytes = 1 << 20 // slots below this size need not move before others

	// An atomic step costs a fork and some tenths of a second, whatever its size.
	atomicStepBytes      = 256 << 20
	leastAtomicStepBytes = 2 << 20
	atomicStepsPerNode   = 32
	// A replica's lag can pause only the next atomic step, so a step has at most this multiple
	// of the permitted lag. By default, the two stay below the 256 MB at which Redis drops a replica.
	atomicStepLags = 2
)

// stepLimits returns the size of a plan's steps. The servers control the speed within an
// atomic step, so that a limit on the rate or the latency needs small ones. But a fork takes
// longer the more memory a source has, and so these grow with the fullest node.
func stepLimits(strategy targets.Strategy, l admin.BalanceLimits, planned *plan.Report, replicated bool) rebalance.Limits {
	limits := rebalance.Limits{Bytes: maxStepBytes, Slots: maxStepSlots, Sources: maxStepSources, Light: lightSlotBytes}
	if strategy == targets.Pushed { // one migration at a time, which is atomic too
		limits.Sources = 1
		strategy = targets.Atomic
	}
	if strategy == targets.Atomic && replicated && l.LagBytes > 0 {
		limits.Total = max(atomicStepLags*float64(l.LagBytes), leastAtomicStepBytes)
	}
	switch {
	case strategy != targets.Atomic:
	case l.Latency == 0 && l.LatencyFactor == 0 && l.BytesPerSecond == 0:
		limits.Bytes = atomicStepBytes
		limits.Slots = 0
	default:
		fullest := 0.0
		for _, n := range planned.Nodes {
			fullest = max(fullest, n.BytesBefore)
		}
		limits.Bytes = min(max(fullest/atomicStepsPerNode, leastAtomicStepBytes), maxStepBytes)
		limits.Sources = 1
	}
	return limits
}

// CountSteps returns the number of steps that a plan takes with the default limits, if there is room.
func CountSteps(strategy targets.Strategy, planned *plan.Report, replicated bool, size func(slot.Slot) float64) (steps int) {
	limits := stepLimits(strategy, DefaultLimits(), planned, replicated)
	limits.Room = slices.Repeat([]float64{math.Inf(1)}, len(planned.File.Nodes))
	for left := slices.Collect(planned.File.Slots()); len(left) > 0; steps++ {
		left = without(left, lists.Map(rebalance.NextStep(left, size, limits), func(m rebalance.SlotMove) slot.Slot { return m.Slot }))
	}
	return steps
}

// without returns the moves of other slots than the given ones.
func without(moves []rebalance.SlotMove, slots []slot.Slot) []rebalance.SlotMove {
	slices.Sort(slots)
	return slices.DeleteFunc(slices.Clone(moves), func(m rebalance.SlotMove) bool {
		_, found := slices.BinarySearch(slots, m.Slot)
		return found
	})
}

// Execution makes the moves of a plan, for analyze balance and for its rehearsal.
type Execution struct {
	Balancer *admin.Balancer
	Plan     *plan.Report
	Index    []int // the balancer's index of each node of the moves
	Size     func(slot.Slot) float64

	mayEvict []int    // the new nodes of a full cache
	joining  []string // ids of all new nodes
}

// ErrNoRoom means that none of the slots that are left fits on its destination.
var ErrNoRoom = errors.New("no destination node has room for them below its maxmemory or memory limit")

// Run makes moves step by step, and returns those that are left. After each step it calls
// arrived with the slots that have moved, if any have. Nodes are numbered as in the moves.
func (x *Execution) Run(ctx context.Context, left []rebalance.SlotMove, arrived func([]targets.Moved)) (_ []rebalance.SlotMove, err error) {
	// Moves may begin to go key by key after the first step.
	checkKeys := sync.OnceValue(func() error { return x.Balancer.CheckKeysAllowed(ctx, lists.Map(left, x.move)) })
	for len(left) > 0 && err == nil {
		if err := context.Cause(ctx); err != nil {
			return left, err
		}
		var limits rebalance.Limits
		if limits, err = x.limits(ctx, left); err != nil {
			return left, err
		}
		next := rebalance.NextStep(left, x.Size, limits)
		if len(next) == 0 {
			return left, ErrNoRoom
		}
		if x.Balancer.Strategy() == targets.KeyByKey {
			if err := checkKeys(); err != nil {
				return left, err
			}
			owners, err := x.Balancer.Topology(ctx)
			if err != nil {
				return left, err
			}
			if to := next[0].To; owners.Slots(x.Index[to]) == 0 {
				next = firstStep(left, to, x.Size)
			}
		}
		var moved []targets.Moved
		moved, err = x.Balancer.Move(ctx, &admin.Step{
			Moves:    lists.Map(next, x.move),
			Bytes:    func(s slot.Slot) int64 { return int64(x.Size(s)) },
			MayEvict: slices.Contains(x.mayEvict, next[0].To),
			Joining:  x.joining,
		})
		left = without(left, lists.Map(moved, func(m targets.Moved) slot.Slot { return m.Slot }))
		for i, m := range moved {
			moved[i].From = slices.Index(x.Index, m.From)
			moved[i].To = slices.Index(x.Index, m.To)
		}
		if len(moved) > 0 {
			arrived(moved)
		}
	}
	return left, err
}

// firstStep returns the step for a node without slots: its smallest slot alone. No replica
// replaces such a node, so the keys that reach it are lost if it dies before it owns a slot.
func firstStep(left []rebalance.SlotMove, to int, size func(slot.Slot) float64) []rebalance.SlotMove {
	own := slices.DeleteFunc(slices.Clone(left), func(m rebalance.SlotMove) bool { return m.To != to })
	return []rebalance.SlotMove{slices.MinFunc(own, func(a, b rebalance.SlotMove) int { return cmp.Compare(size(a.Slot), size(b.Slot)) })}
}

// move returns a move with the balancer's indexes of its nodes.
func (x *Execution) move(m rebalance.SlotMove) targets.Move {
	return targets.Move{Slot: m.Slot, From: x.Index[m.From], To: x.Index[m.To]}
}

// limits returns the limits of the next step.
func (x *Execution) limits(ctx context.Context, left []rebalance.SlotMove) (rebalance.Limits, error) {
	stats, err := x.Balancer.Stats(ctx)
	if err != nil {
		return rebalance.Limits{}, err
	}
	replicated := slices.ContainsFunc(stats, func(n serverinfo.Stats) bool { return n.Copies > 0 })
	limits := stepLimits(x.Balancer.Strategy(), x.Balancer.Limits(), x.Plan, replicated)
	limits.Room, err = x.room(stats, left)
	return limits, err
}

// room returns the number of bytes that each node can still receive.
func (x *Execution) room(stats []serverinfo.Stats, left []rebalance.SlotMove) (bytes []float64, err error) {
	bytes = make([]float64, len(x.Index))
	for i, at := range x.Index {
		receives := slices.ContainsFunc(left, func(m rebalance.SlotMove) bool { return m.To == i })
		node := stats[at]
		if memoryfit.Sharers(node, stats) > 1 { // what it takes, another node frees; each step is still checked
			node.OSLimitBytes = 0
		}
		if slices.Contains(x.mayEvict, i) {
			node.LimitBytes = 0
		}
		if bytes[i], err = x.Balancer.Limits().Room(node).Get(); err != nil && receives {
			return nil, fmt.Errorf("%w, so it might evict keys: if you know that it has room, add --headroom off", err)
		}
	}
	return bytes, nil
}
