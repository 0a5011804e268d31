package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// valkeyPair returns two nodes, and the moves that empty the first.
func valkeyPair(t *testing.T, password string) (n *nodes.Nodes, moves []targets.Move) {
	testkit.Long(t)
	t.Parallel()
	launched := redistest.LaunchWith(t, redis.LaunchOptions{Product: "valkey", Nodes: 2})
	for node := range 2 {
		if _, err := launched.Command(t.Context(), node, "CONFIG", "SET", "requirepass", password, "cluster-allow-replica-migration", "yes"); err != nil {
			t.Fatal(err)
		}
	}
	n, err := redis.Connect(t.Context(), "redis://:"+password+"@"+launched.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	owners, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return n, targets.PlanBetween(owners, []int{0}, []int{1}, owners.Slots(0))
}

// moveAll lets a balancer make moves, and returns the strategies of its steps.
func moveAll(t *testing.T, n *nodes.Nodes, strategy targets.Strategy, moves []targets.Move) (b *Balancer, steps string, err error) {
	b, ctx, err := BeginBalance(t.Context(), n, BalanceOptions{Strategy: strategy, Say: func(string) {}, Keep: func(l *MoveLine) error {
		if l.Event == EventMove {
			steps += fmt.Sprint(l.How, " ")
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	for len(moves) > 0 && err == nil {
		var moved []targets.Moved
		moved, err = b.Move(ctx, &Step{Moves: moves, Bytes: func(slot.Slot) int64 { return 0 }})
		done := map[targets.Move]bool{}
		for _, m := range moved {
			done[m.Move] = true
		}
		moves = slices.DeleteFunc(moves, func(m targets.Move) bool { return done[m] })
	}
	return b, steps, errors.Join(err, b.End(ctx, err))
}

func TestAtomicScaleInKeepsThePrimary(t *testing.T) {
	n, moves := valkeyPair(t, "")
	if _, steps, err := moveAll(t, n, targets.Atomic, moves); err != nil || steps != "atomic key-by-key " {
		t.Fatalf("steps %q, %v", steps, err)
	}
	if view, err := n.View(t.Context(), 0); err != nil || view.IsReplica() {
		t.Errorf("the emptied node is no primary: %v", err)
	}
}

func TestWithoutPrimaryAuthSlotsMoveKeyByKey(t *testing.T) {
	n, moves := valkeyPair(t, "example")
	if _, _, err := moveAll(t, n, targets.Atomic, moves[:3]); !errors.Is(err, nodes.ErrNoPrimaryAuth) {
		t.Errorf("with a chosen strategy: %v", err)
	}
	if b, steps, err := moveAll(t, n, "", moves[:3]); err != nil || steps != "atomic key-by-key " || !b.Notices().Has(atomicRefused) {
		t.Errorf("steps %q, %v, %v", steps, b.Notices(), err)
	}
}

func TestLagHoldsNoOpenSlot(t *testing.T) {
	b := clusterThrottle{throttle: NewThrottle(ThrottleLimits{}, nil, time.Now())}
	b.throttle.Obstruct("a replica is behind")
	ended, end := context.WithCancel(t.Context()) // any wait fails
	end()
	if open, closed := b.pace(ended, 1), b.admit(ended, 0); open != nil || closed == nil {
		t.Errorf("an open slot got %v, and the next %v", open, closed)
	}
	b.full = "the memory is full"
	if b.pace(ended, 1) == nil {
		t.Error("keys go to a full node")
	}
}
