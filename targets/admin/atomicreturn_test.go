package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// returningPair is a cluster in which slots 1 to 3 of node a are on node b. Only slot 2 is empty.
type returningPair struct {
	targets.Cluster
	owners   *slot.Topology
	failures int       // of atomic moves, still to come
	polls    int       // until the slots arrive on b
	back     time.Time // when the link returns
	moves    []string
	mayEvict bool // some migration was allowed to
	losing   bool // the next migration loses keys
}

func (c *returningPair) Topology(context.Context) (*slot.Topology, error) {
	if time.Now().Before(c.back) {
		return nil, context.DeadlineExceeded
	}
	t := c.owners.Clone()
	for s := slot.Slot(1); s <= 3 && c.polls > 0; s++ {
		t.SetOwner(s, 0)
	}
	return t, nil
}

func (c *returningPair) Transits(context.Context) ([]nodes.Transit, error) {
	if time.Now().Before(c.back) {
		return nil, context.DeadlineExceeded
	}
	if c.polls--; c.polls <= 0 {
		return nil, nil
	}
	return []nodes.Transit{{Slots: []slot.Range{{First: 1, Last: 3}}, Task: "task"}}, nil
}

func (c *returningPair) CountKeys(_ context.Context, node int, slots []slot.Slot) ([]int64, error) {
	counts := make([]int64, len(slots))
	for i, s := range slots {
		if c.owners.Owner(s) == node && s != 2 {
			counts[i] = 1
		}
	}
	return counts, nil
}

func (c *returningPair) Migrate(_ context.Context, moves []targets.Move, how targets.Migration) (moved []targets.Moved, _ error) {
	c.mayEvict = c.mayEvict || how.MayEvict
	if how.Strategy == targets.Atomic && c.failures > 0 {
		c.failures--
		return nil, errors.New("no fork")
	}
	for _, m := range moves {
		c.owners.SetOwner(m.Slot, m.To)
		c.moves = append(c.moves, fmt.Sprint(m.Slot, how.Strategy))
		moved = append(moved, targets.Moved{Move: m})
	}
	if c.losing {
		c.losing = false
		return moved, fmt.Errorf("keys were lost%w", nodes.LostKeysError{})
	}
	return moved, nil
}

// After a loss, all slots are at home, and a second look finds nothing to do.
func TestRollbackReportsLostKeys(t *testing.T) {
	for _, atomic := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := &returningPair{owners: slot.Even(slot.DefaultCount, []slot.Node{{ID: "a"}, {ID: "b"}}), losing: true}
			c.owners.SetOwner(1, 1)
			changes := &RunChanges{Schema: ChangesSchema}
			changes.Moving(map[slot.Slot]SlotChange{1: {Home: "a", At: "b", Atomic: atomic}})
			o := RollBack(t.Context(), c, changes)
			if len(o.Stuck) != 1 || !strings.Contains(o.Stuck[0], "keys were lost") || c.owners.Owner(1) != 0 {
				t.Errorf("atomic %t: stuck %q, and the slot is at node %d", atomic, o.Stuck, c.owners.Owner(1))
			}
		})
	}
}

func TestSlotsReturnAsTheyMoved(t *testing.T) {
	for name, test := range map[string]struct {
		keyByKey, wasEmpty bool
		drop               time.Duration
		failures, polls    int
		moves, notice      string
	}{
		"key by key":        {keyByKey: true, moves: "1 2 3"},
		"atomically":        {moves: "1atomic 2atomic 3atomic"},
		"still under way":   {polls: 3, moves: "1atomic 2atomic 3atomic"},
		"after a link drop": {drop: 15 * time.Second, polls: 3, moves: "1atomic 2atomic 3atomic"},
		"a single failure":  {failures: 1, moves: "1atomic 2atomic 3atomic"},
		"lasting failures":  {failures: 100, moves: "1 2 3", notice: "no fork"},
		"the last slot":     {wasEmpty: true, moves: "1atomic 3atomic 2", notice: "last slot"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &returningPair{owners: slot.Even(slot.DefaultCount, []slot.Node{{ID: "a"}, {ID: "b"}}), failures: test.failures, polls: test.polls}
			c.back = time.Now().Add(test.drop)
			if test.wasEmpty {
				for s := range slot.In(c.owners.Owned(1)) {
					c.owners.SetOwner(s, 0)
				}
			}
			logged := RunChanges{Schema: ChangesSchema}
			for s := slot.Slot(1); s <= 3; s++ {
				c.owners.SetOwner(s, 1)
				logged.Moving(map[slot.Slot]SlotChange{s: {Home: "a", At: "b", Atomic: !test.keyByKey}})
			}
			file, _ := json.Marshal(logged)
			changes, err := ReadRunChanges(file)
			if err != nil {
				t.Fatal(err)
			}
			o := RollBack(t.Context(), c, changes)
			if c.mayEvict {
				t.Errorf("%s: the way back may evict the user's keys", name)
			}
			said := strings.Join(o.Notices.Texts(), "")
			if strings.Join(c.moves, " ") != test.moves || len(o.Stuck) > 0 || (said == "") != (test.notice == "") || !strings.Contains(said, test.notice) {
				t.Errorf("%s: moves %v, stuck %v, notice %q", name, c.moves, o.Stuck, said)
			}
		})
	}
}

// Slot 2 is open at one side only, slot 3 towards a third node, and slot 9 is not the run's.
func TestOpenSlotsAreThoseOfTheRun(t *testing.T) {
	c := RunChanges{Slots: []ChangedSlots{{Ranges: SlotRanges{{First: 1, Last: 4}}, Home: "a", At: "b"}}}
	open := c.OpenSlots([]targets.Member{
		{Node: slot.Node{ID: "a"}, Open: map[slot.Slot]string{1: "b", 3: "c", 9: "b"}},
		{Node: slot.Node{ID: "b"}, Open: map[slot.Slot]string{1: "a", 2: "a", 9: "a"}},
		{Node: slot.Node{ID: "c"}, Open: map[slot.Slot]string{3: "a"}},
	})
	if !slices.Equal(open, []slot.Slot{1, 2}) {
		t.Errorf("the open slots are %v", open)
	}
}
