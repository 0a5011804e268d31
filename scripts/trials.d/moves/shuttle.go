package moves

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// slotShuttle moves slots from the first node of a cluster to the second and back.
type slotShuttle struct {
	all      *nodes.Nodes
	strategy targets.Strategy
	addr     string // address of the first node

	moves     atomic.Int64              // number of moves that have ended
	returning atomic.Pointer[time.Time] // start of the running move to the first node, or zero; never nil
	endedAt   time.Time                 // when run returned
}

// nodesOf returns an admin client for the given nodes, of the kind that loadgen
// uses.
func nodesOf(c []*trial.Instance) *nodes.Nodes {
	list := lists.Map(c, func(n *trial.Instance) slot.Node { return n.Node })
	return nodes.New(nodes.Options{Cluster: true}, list)
}

// run moves the slots until a move fails or ctx ends.
func (t *slotShuttle) run(ctx context.Context, _ int) (err error) {
	for from := 0; ctx.Err() == nil && err == nil; from = 1 - from {
		var moves []targets.Move
		for s := range slot.Slot(travelSlots) {
			moves = append(moves, targets.Move{Slot: s, From: from, To: 1 - from})
		}
		t.returning.Store(&time.Time{})
		if from == 1 {
			t.returning.Store(new(time.Now()))
		}
		_, err = t.all.Migrate(ctx, moves, targets.Migration{Strategy: t.strategy, MaxBlock: time.Millisecond, Sizes: small})
		if err == nil && from == 1 {
			err = t.confirm()
		}
		t.moves.Add(1)
	}
	t.endedAt = time.Now()
	return err
}

// small gives every slot a size at which it moves in a group, so that a kill finds several open.
func small(slot.Slot) int64 { return 1 << 10 }

// confirm waits until the replica has all data that the first node has now.
func (t *slotShuttle) confirm() error {
	c, err := resp.Dial(t.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	mark := fmt.Sprintf("{%s}mark", homeTag())
	replies := c.Send([]string{"SET", mark, "1"}, []string{"WAIT", "1", strconv.FormatInt(movesWholeLimit.Milliseconds(), 10)})
	if err := cmp.Or(c.Err, replies[0].Err()); err != nil {
		return err
	}
	if replies[1].Text == "0" {
		return fmt.Errorf("no replica caught up with the primary within %v", movesWholeLimit)
	}
	return nil
}

// homeTag returns a hash tag whose slot does not move.
var homeTag = sync.OnceValue(func() string {
	for i := 0; ; i++ {
		if s := slot.Of([]byte(strconv.Itoa(i))); s >= travelSlots && s < travelSlots+homeSlots {
			return strconv.Itoa(i)
		}
	}
})
