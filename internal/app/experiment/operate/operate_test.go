package operate

import (
	"math"
	"reflect"
	"testing"

	"slotbench/internal/app/run/system"
	"slotbench/targets/products"
)

// TestOnlyThePlaneDiffers checks that systems with the same abilities get the same events.
func TestOnlyThePlaneDiffers(t *testing.T) {
	gossip, raft := plane{products.Reference, system.ControlGossip}, plane{products.Reference, system.ControlRaft}
	e := &Experiment{Nodes: 3, Replicas: 1, Timeout: DefaultTimeout, atomic: map[plane]bool{gossip: true, raft: true}}
	for _, task := range tasks {
		if g, r := e.taskRun(task, gossip).Options.Events, e.taskRun(task, raft).Options.Events; !reflect.DeepEqual(g, r) {
			t.Errorf("%s: gossip gets %+v, but raft %+v", task.name, g, r)
		}
	}
}

// TestBestBalance distributes a load in which one slot gets half of the
// requests. Two nodes can share this load evenly, but four can't.
func TestBestBalance(t *testing.T) {
	shares := []float64{0.1, 0.5, 0.2, 0.1, 0.1}
	if two, four := bestBalance(shares, 2), bestBalance(shares, 4); math.Abs(two-1) > 1e-9 || math.Abs(four-2) > 1e-9 {
		t.Errorf("bestBalance = %g for two nodes and %g for four, want 1 and 2", two, four)
	}
}
