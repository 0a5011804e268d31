package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// keysOf returns a slot that the node owns, and the given number of key names
// in that slot.
func keysOf(t *slot.Topology, node, number int) (slot.Slot, []string) {
	for i := 0; ; i++ {
		tag := fmt.Sprintf("{%d}", i)
		if s := slot.Of([]byte(tag)); t.Owner(s) == node && s != LockSlot() {
			keys := make([]string, number)
			for k := range keys {
				keys[k] = fmt.Sprintf("%s:%d", tag, k)
			}
			return s, keys
		}
	}
}

// journal stores the lines of a balancer's log in memory.
type journal struct{ lines []MoveLine }

func (j *journal) keep(l *MoveLine) error {
	j.lines = append(j.lines, *l)
	return nil
}

func (j *journal) left(t *testing.T) LeftOpen {
	t.Helper()
	var text []byte
	for i := range j.lines {
		text = j.lines[i].Append(text)
	}
	left, _, err := ReadMoveLog(strings.NewReader(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	return left
}

func (j *journal) events() (events []MoveEvent) {
	for _, l := range j.lines {
		events = append(events, l.Event)
	}
	return events
}

func TestBalancer(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	launched := redistest.Launch(t, 3)
	url := "redis://" + launched.Access().Addrs[0]
	n, err := redis.Connect(ctx, url, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	topology, err := n.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	do := func(node int, words ...any) any {
		t.Helper()
		answer, err := n.Do(ctx, node, words...)
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	s, keys := keysOf(topology, 0, 60)
	for _, key := range keys {
		do(0, "SET", key, strings.Repeat("x", 1000))
	}
	ids := n.List()
	log := &journal{}
	options := BalanceOptions{Keep: log.keep, Say: func(text string) { t.Log(text) }}
	size := func(slot.Slot) int64 { return 60_000 }

	// Another program has begun to move the slot, and has moved some of its
	// keys.
	do(1, "CLUSTER", "SETSLOT", int(s), "IMPORTING", ids[0].ID)
	do(0, "CLUSTER", "SETSLOT", int(s), "MIGRATING", ids[1].ID)
	do(0, append([]any{"MIGRATE", ids[1].Host, ids[1].Port, "", 0, 5000, "KEYS"}, words(keys[:20])...)...)
	if _, _, err := BeginBalance(ctx, n, options); err == nil || !strings.Contains(err.Error(), "is open between") {
		t.Fatalf("BeginBalance while another program is moving a slot: got %v, want a refusal", err)
	}
	if answer := do(topology.Owner(LockSlot()), "EXISTS", LockKey); answer != any(int64(0)) {
		t.Error("the lock still exists after BeginBalance failed")
	}

	// The balancer cleans up an unfinished move only if its own log, or the
	// lock of a dead balancer, shows that a balancer began the move.
	for _, l := range []*MoveLine{
		{Event: EventBegin, Schema: MoveLogSchema, Run: "dead"},
		{Event: EventMove, Step: 1, Slots: SlotRanges{{First: s, Last: s}}, From: ids[0].ID, To: ids[1].ID},
	} {
		_ = log.keep(l)
	}
	do(topology.Owner(LockSlot()), "SET", LockKey, `{"run":"dead","by":"nobody","since":""}`, "PX", 60_000)
	options.Left = log.left(t)
	b, held, err := BeginBalance(ctx, n, options)
	if err != nil {
		t.Fatal(err)
	}
	if left := log.left(t); len(left.Steps) > 0 {
		t.Errorf("the log still lists slots %v as unfinished", left.Slots())
	}
	if at := owner(t, n, s); at != 1 || held.Err() != nil {
		t.Fatalf("slot %d belongs to node %d, context error %v; want node 1 and no error", s, at, context.Cause(held))
	}

	// A second balancer must detect that the first one renews its lock.
	busy := options
	busy.Say = func(string) { do(topology.Owner(LockSlot()), "PEXPIRE", LockKey, 90_000) }
	if _, _, err := BeginBalance(ctx, n, busy); err == nil || !strings.Contains(err.Error(), "moves slots of this cluster since") {
		t.Errorf("second BeginBalance: got %v, want an error that the cluster is locked", err)
	}

	step := &Step{Moves: []targets.Move{{Slot: s, From: 1, To: 2}}, Bytes: size}
	moved, err := b.Move(held, step)
	if err != nil || len(moved) != 1 || moved[0].Keys != 60 || moved[0].Bytes != 60_000 {
		t.Fatalf("Move = %+v, %v; want one slot with 60 keys and 60000 bytes", moved, err)
	}
	// A balancer that is stopped while a slot moves must complete or undo
	// that move.
	broken, stop := context.WithCancel(held)
	b.throttle.mu.Lock()
	b.throttle.throttle.Obstruct("a replica is behind")
	b.throttle.mu.Unlock()
	go func() {
		for { // wait until the slot is moving; the speed limit delays its keys
			if transits, err := n.Transits(ctx); err != nil || len(transits) > 0 {
				stop()
				return
			}
		}
	}()
	step.Moves[0] = targets.Move{Slot: s, From: 2, To: 0}
	if _, err := b.Move(broken, step); err == nil || errors.Is(err, ErrSlotsOpen) {
		t.Errorf("interrupted Move: got %v, want an error other than ErrSlotsOpen", err)
	}
	if transits, err := n.Transits(ctx); err != nil || len(transits) > 0 {
		t.Errorf("Transits = %v, %v; want none", transits, err)
	}
	b.throttle.mu.Lock()
	b.throttle.throttle.Obstruct("")
	b.throttle.mu.Unlock()
	lockAt := topology.Owner(LockSlot())
	value := do(lockAt, "GET", LockKey)
	do(lockAt, "SET", LockKey, `{"run":"another","by":"somebody else","since":"now"}`, "PX", 60_000)
	step.Moves[0].From = owner(t, n, s)
	step.Moves[0].To = (step.Moves[0].From + 1) % 3
	if _, err := b.Move(held, step); !errors.Is(err, ErrLockLost) || !strings.Contains(err.Error(), "somebody else") {
		t.Errorf("Move after another program took the lock: got %v, want ErrLockLost naming the holder", err)
	}
	do(lockAt, "SET", LockKey, value, "PX", 60_000)
	if err := b.End(ctx, nil); err != nil {
		t.Error(err)
	}
	at := owner(t, n, s)
	counts, err := n.CountKeys(ctx, at, []slot.Slot{s})
	if err != nil || counts[0] != 60 {
		t.Errorf("node %d has %v of 60 keys, %v", at, counts, err)
	}
	if answer := do(topology.Owner(LockSlot()), "EXISTS", LockKey); answer != any(int64(0)) {
		t.Error("the lock still exists after End")
	}
	want := []MoveEvent{EventBegin, EventEnd, EventBegin, EventMove, EventBegin, EventClosed, EventMove, EventMoved, EventDone, EventMove}
	if got := log.events(); len(got) < len(want) || !slices.Equal(got[:len(want)], want) || got[len(got)-1] != EventEnd {
		t.Errorf("logged events %v, want %v first and EventEnd last", got, want)
	}
}

func words(keys []string) []any {
	list := make([]any, len(keys))
	for i, key := range keys {
		list[i] = key
	}
	return list
}

// owner waits until all nodes agree on the owner of a slot, and returns that
// node.
func owner(t *testing.T, n *nodes.Nodes, s slot.Slot) int {
	t.Helper()
	for {
		seen := map[int]bool{}
		last := 0
		for i := range n.List() {
			topology, err := n.TopologyOf(t.Context(), i)
			if err != nil {
				t.Fatal(err)
			}
			last = topology.Owner(s)
			seen[last] = true
		}
		if len(seen) == 1 {
			return last
		}
		if err := await.Pause(t.Context(), 10*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
}

// A connection that breaks during the count of leftovers leaves a slot importing.
func TestBalancerClosesASlotOfAnAtomicStep(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	n, err := redis.Connect(ctx, "redis://"+redistest.Launch(t, 2).Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	from := owner(t, n, 7)
	ids := n.List()
	if _, err := n.Do(ctx, 1-from, "CLUSTER", "SETSLOT", 7, "IMPORTING", ids[from].ID); err != nil {
		t.Fatal(err)
	}
	log := &journal{[]MoveLine{
		{Event: EventBegin, Schema: MoveLogSchema, Run: "dead"},
		{Event: EventMove, Step: 1, Slots: SlotRanges{{First: 0, Last: 9}}, From: ids[from].ID, To: ids[1-from].ID, How: string(targets.Atomic)},
	}}
	b, _, err := BeginBalance(ctx, n, BalanceOptions{Keep: log.keep, Say: func(string) {}, Left: log.left(t)})
	if err != nil { // it refuses to begin while a slot is open
		t.Fatal(err)
	}
	if err := b.End(ctx, nil); err != nil || owner(t, n, 7) != from {
		t.Errorf("the slot has moved, or: %v", err)
	}
}
