package redis_test

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis/redistest"
)

// otherTool simulates redis-cli or another tool that uses no lock. It moves a
// slot from node 0 or 1 to node 2.
type otherTool struct {
	t    testing.TB
	c    targets.Cluster
	s    slot.Slot
	from int
}

func (a otherTool) do(node int, words ...string) string {
	a.t.Helper()
	answer, err := a.c.Command(context.Background(), node, words...)
	if err != nil {
		a.t.Fatal(err)
	}
	return answer
}

func (a otherTool) ids() (from, to string) {
	return a.do(a.from, "CLUSTER", "MYID"), a.do(2, "CLUSTER", "MYID")
}

// begin marks the slot as moving at both nodes.
func (a otherTool) begin() {
	a.t.Helper()
	from, to := a.ids()
	number := strconv.Itoa(int(a.s))
	a.do(2, "CLUSTER", "SETSLOT", number, "IMPORTING", from)
	a.do(a.from, "CLUSTER", "SETSLOT", number, "MIGRATING", to)
}

// moveKeys moves at most the given number of keys.
func (a otherTool) moveKeys(keys int) {
	a.t.Helper()
	_, port, _ := strings.Cut(a.c.Access().Addrs[2], ":")
	for range keys {
		key := a.do(a.from, "CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(a.s)), "1")
		if key == "" {
			return
		}
		a.do(a.from, "MIGRATE", "127.0.0.1", port, key, "0", "5000")
	}
}

// finish moves the remaining keys, and sets the new owner.
func (a otherTool) finish(keys int) {
	a.t.Helper()
	a.moveKeys(keys)
	_, to := a.ids()
	for _, node := range []int{2, a.from, 1 - a.from} {
		a.do(node, "CLUSTER", "SETSLOT", strconv.Itoa(int(a.s)), "NODE", to)
	}
}

// TestMigrateBesideAnotherTool moves a slot while another tool moves the same
// slot. The other tool must succeed, and the slot must keep all of its keys.
func TestMigrateBesideAnotherTool(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	const keys = 30
	c := redistest.Launch(t, 3)
	for i, one := range []struct {
		name          string
		during, after func(a otherTool)
		theirs, moved int // index of the slot that it takes; number of slots that our migration moved
	}{
		{"second slot opened before we reach it", func(a otherTool) { a.s++; a.begin() }, func(a otherTool) { a.s++; a.finish(keys) }, 1, 1},
		{"opened", func(a otherTool) { a.begin() }, func(a otherTool) { a.finish(keys) }, 0, 1},
		{"opened, some keys already moved", func(a otherTool) { a.begin(); a.moveKeys(5) }, func(a otherTool) { a.finish(keys) }, 0, 1},
		{"moved", func(a otherTool) { a.begin(); a.finish(keys) }, func(otherTool) {}, 0, 0},
	} {
		first := slot.Slot(100 + 2*i)
		slots := []slot.Slot{first, first + 1}
		fill(t, clusterClient(t, c), slots, keys)
		a := otherTool{t, c, first, 0}
		batches := 0
		moved, err := c.Migrate(testkit.Context(t), []targets.Move{{Slot: first, From: 0, To: 1}, {Slot: first + 1, From: 0, To: 1}}, targets.Migration{
			Strategy: targets.KeyByKey, Batch: 10, Pace: func(context.Context, int64) error {
				batches++
				if batches == 2 { // some keys have arrived by now
					one.during(a)
				}
				return nil
			}})
		if err == nil || !strings.Contains(err.Error(), "another tool is moving the slot") || len(moved) != one.moved {
			t.Errorf("%s: %d slots moved, %v", one.name, len(moved), err)
		}
		one.after(a)
		checkCounts(t, c, one.moved, []slot.Slot{slots[1-one.theirs]}, keys)
		theirs := slots[one.theirs : one.theirs+1]
		checkCounts(t, c, 2, theirs, keys)
		checkCounts(t, c, 0, theirs, 0)
		checkCounts(t, c, 1, theirs, 0)
		checkNothingOpen(t, c)
	}
}

// TestOwnerChangeAwaitsOtherMoves uses a tool that moves another slot away from
// our source or destination. Our slot must not change its owner before that
// move ends.
func TestOwnerChangeAwaitsOtherMoves(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for from, theirs := range []slot.Slot{7, 8000} {
		t.Run(strconv.Itoa(from), func(t *testing.T) {
			t.Parallel()
			changeOwnerDuringMove(t, otherTool{t: t, s: theirs, from: from})
		})
	}
}

func changeOwnerDuringMove(t *testing.T, a otherTool) {
	const ours, keys, checks = 100, 10, 5
	c := redistest.Launch(t, 3)
	fill(t, clusterClient(t, c), []slot.Slot{ours}, keys)
	a.c = c
	done := make(chan bool, 1)
	watch := func() {
		held := true
		for seen := 0; held && seen < checks; {
			if a.do(1, "CLUSTER", "COUNTKEYSINSLOT", strconv.Itoa(ours)) == strconv.Itoa(keys) {
				seen++
			}
			topology, err := c.Topology(context.Background())
			held = err == nil && topology.Owner(ours) == 0
		}
		done <- held
		a.finish(0)
	}
	moved, err := c.Migrate(testkit.Context(t), []targets.Move{{Slot: ours, From: 0, To: 1}}, targets.Migration{
		Strategy: targets.KeyByKey, Pace: func(context.Context, int64) error {
			a.begin()
			go watch()
			return nil
		}})
	if err != nil || len(moved) != 1 {
		t.Fatalf("%d slots moved, %v", len(moved), err)
	}
	if !<-done {
		t.Error("the slot was handed over while another slot was open at one of its nodes")
	}
}
