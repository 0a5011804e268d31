package balance

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/report/planning"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/room"
)

// The balancer moves the slots of a plan in steps. It updates its log and its
// lock once per step. These constants limit the size of a step.
const (
	maxStepBytes         = 64 << 20
	leastAtomicStepBytes = 2 << 20
	atomicStepsPerNode   = 32 // see AtomicStepBytes
	maxStepSlots         = 500
	lightSlotBytes       = 1 << 20 // slots below this size need not move before others
)

// AtomicStepBytes returns the size of a plan's atomic steps if latency is limited. The servers
// control the speed within a step, so that the balancer can slow down only between small steps.
// But the source forks for each step, which takes longer the more memory it has. Steps
// therefore grow with the fullest node.
func AtomicStepBytes(plan *planning.Report) float64 {
	fullest := 0.0
	for _, n := range plan.Nodes {
		fullest = max(fullest, n.BytesBefore)
	}
	return min(max(fullest/atomicStepsPerNode, leastAtomicStepBytes), maxStepBytes)
}

// NextStep returns the moves that a balancer makes next, of those that are left. It
// returns nil if no destination has room for any. index holds the balancer's index
// of each node of the moves.
func NextStep(ctx context.Context, b *admin.Balancer, plan *planning.Report, left []rebalance.SlotMove, index []int, size func(slot.Slot) float64) (*admin.Step, error) {
	room, err := roomOf(ctx, b, left, index)
	if err != nil {
		return nil, err
	}
	next := rebalance.NextStep(left, size, rebalance.Limits{Bytes: stepBytes(b, plan), Slots: maxStepSlots, Light: lightSlotBytes, Room: room})
	if len(next) == 0 {
		return nil, nil
	}
	return &admin.Step{
		From:  index[next[0].From],
		To:    index[next[0].To],
		Slots: lists.Map(next, func(m rebalance.SlotMove) slot.Slot { return m.Slot }),
		Bytes: func(s slot.Slot) int64 { return int64(size(s)) },
	}, nil
}

// stepBytes returns the largest number of bytes in a step.
func stepBytes(b *admin.Balancer, plan *planning.Report) float64 {
	if l := b.Limits(); b.Strategy() == targets.Atomic && (l.Latency > 0 || l.LatencyFactor > 0) {
		return AtomicStepBytes(plan)
	}
	return maxStepBytes
}

// roomOf returns the number of bytes that each of the plan's nodes can still
// receive.
func roomOf(ctx context.Context, b *admin.Balancer, left []rebalance.SlotMove, index []int) ([]float64, error) {
	stats, err := b.Stats(ctx)
	if err != nil {
		return nil, err
	}
	bytes := make([]float64, len(index))
	for i, at := range index {
		receives := slices.ContainsFunc(left, func(m rebalance.SlotMove) bool { return m.To == i })
		node := stats[at]
		if room.Sharers(node, stats) > 1 { // what it takes, another node frees; each step is still checked
			node.OSLimitBytes = 0
		}
		if bytes[i], err = b.Limits().Room(node).Get(); err != nil && receives {
			return nil, fmt.Errorf("%w, so it might evict keys: if you know that it has room, add --headroom off", err)
		}
	}
	return bytes, nil
}
