package dragonfly

import (
	"errors"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/dflycluster"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
)

var firstStep = nodes.Transit{Slots: firstSlots, From: "node-0", To: "node-1"}

// TestResume continues after each push at which a balancer can die.
func TestResume(t *testing.T) {
	for _, test := range []struct {
		ordered, closed []int // the nodes that have got each configuration
		owner           int
	}{
		{nil, nil, 0},
		{[]int{1}, nil, 0},
		{[]int{1, 2}, nil, 0},
		{[]int{1, 2, 0}, nil, 1},
		{[]int{1, 2, 0}, []int{1}, 1},
		{[]int{1, 2, 0}, []int{2}, 1},
		{[]int{1, 2, 0}, []int{1, 2, 0}, 1},
	} {
		d := scripted.StartDragonfly(t, 3, 1)
		d.Put(0, tag0+"a", "old")
		c := open(t, d, 0).(*cluster)
		before, err := c.Configuration(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		order := before
		order.Migrations = []nodes.DflyMigration{{From: 0, To: 1, Ranges: firstSlots, Port: d.Nodes[1].Port}}
		configure(t, c, order, test.ordered...)
		for range 3 * len(test.closed) { // each question advances the migration
			_, _ = c.Migrations(t.Context(), 0)
		}
		configure(t, c, withOwner(before, firstSlots, 1), test.closed...)
		if err := (&Steps{c}).Resume(t.Context(), firstStep); err != nil {
			t.Fatalf("%+v: %v", test, err)
		}
		if value, err := c.Command(t.Context(), test.owner, "GET", tag0+"a"); value != "old" {
			t.Errorf("%+v: GET = %q, %v", test, value, err)
		}
		has := make([]string, len(d.Nodes))
		for _, accepted := range d.Accepted() {
			has[accepted.Node] = accepted.Config
		}
		want, _ := withOwner(before, firstSlots, test.owner).JSON(slot.DefaultCount)
		for node, config := range has {
			if config != want {
				t.Errorf("%+v: server %d has the configuration %s", test, node, config)
			}
		}
	}
}

func TestResumeLeavesOtherMigrations(t *testing.T) {
	d := start(t, 0)
	c := open(t, d, 0).(*cluster)
	migrateByHand(t, d, c)
	pushed := len(d.Accepted())
	for _, step := range []nodes.Transit{
		{Slots: []slot.Range{{First: 0, Last: 8}}, From: "node-0", To: "node-1"},
		{Slots: firstSlots, From: "node-1", To: "node-0"},
	} {
		if err := (&Steps{c}).Resume(t.Context(), step); err == nil || len(d.Accepted()) != pushed {
			t.Errorf("%+v: %v after %d pushes, want a refusal", step, err, len(d.Accepted())-pushed)
		}
	}
}

// TestReplicaRefuses lets a replica refuse the order of a migration, or its closing.
func TestReplicaRefuses(t *testing.T) {
	for order, want := range map[bool]error{true: dflycluster.ErrNotBegun, false: ErrMissed} {
		d := start(t, 1)
		d.Refuses = func(node int, config string) bool {
			return node == 2 && strings.Contains(config, "migrations") == order
		}
		steps := &Steps{open(t, d, 0).(*cluster)}
		moved, err := steps.Migrate(t.Context(), moves(0, 9), targets.Migration{})
		if !errors.Is(err, want) || (len(moved) == 0) != order || steps.CheckClosed(t.Context()) != nil {
			t.Errorf("moved %d slots with the error %v, want %v and no open migration", len(moved), err, want)
		}
		for _, accepted := range d.Accepted() {
			if order && accepted.Node == 0 && strings.Contains(accepted.Config, "migrations") {
				t.Error("the source has begun the migration")
			}
		}
	}
}

func TestResumeUpdatesOnlyWhatItsStepExplains(t *testing.T) {
	d := scripted.StartDragonfly(t, 3, 0)
	steps := &Steps{open(t, d, 0).(*cluster)}
	before, err := steps.cluster.Configuration(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	configure(t, steps.cluster, withOwner(before, firstSlots, 1), 0, 1)
	pushed := len(d.Accepted())
	for _, step := range []nodes.Transit{
		{Slots: []slot.Range{{First: 0, Last: 8}}, From: "node-0", To: "node-1"},
		{Slots: firstSlots, From: "node-0", To: "node-2"},
	} {
		if err := steps.Resume(t.Context(), step); err == nil || len(d.Accepted()) != pushed {
			t.Errorf("%+v: %v, want a refusal and no push", step, err)
		}
	}
	if err := errors.Join(steps.Resume(t.Context(), firstStep), steps.CheckClosed(t.Context())); err != nil {
		t.Error(err)
	}
}

// TestAdviceAfterRestart restarts either end of a finished migration.
func TestAdviceAfterRestart(t *testing.T) {
	for node := range 2 {
		d := scripted.StartDragonfly(t, 3, 0)
		c := open(t, d, 0).(*cluster)
		before, err := c.Configuration(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		begin(t, d, c)
		d.Restart(node)
		pushed := len(d.Accepted())
		want, _ := withOwner(before, firstSlots, 1).JSON(slot.DefaultCount)
		err = (&Steps{c}).Resume(t.Context(), firstStep)
		if err == nil || !strings.Contains(err.Error(), want) || len(d.Accepted()) != pushed {
			t.Errorf("node %d: %v, want no push and the advice %s", node, err, want)
		}
	}
}
