package balance

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/testkit"
	"slotbench/targets/admin"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestMain(m *testing.M) { redistest.Main(m) }

// TestPlanFailsIfAPrimaryBecomesAReplica turns one of the plan's primaries into a
// replica. Once the nodes agree on that change, the plan must not be executed.
func TestPlanFailsIfAPrimaryBecomesAReplica(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, err := redis.Connect(t.Context(), "redis://"+redistest.Launch(t, 2).Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	w := planExecutor{nodes: n, report: &Report{Report: &plan.Report{File: &rebalance.Plan{}}}}
	for _, node := range n.List() {
		w.report.File.Nodes = append(w.report.File.Nodes, rebalance.PlanNode{ID: node.ID, Addr: node.Addr()})
	}
	if index, err := w.nodeIndexes(t.Context()); err != nil || !slices.Equal(index, []int{0, 1}) {
		t.Fatalf("nodeIndexes = %v, %v; want [0 1]", index, err)
	}
	for _, command := range [][]any{{"CLUSTER", "FLUSHSLOTS"}, {"CLUSTER", "REPLICATE", n.List()[0].ID}} {
		if _, err := n.Do(t.Context(), 1, command...); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.AwaitSettled(t.Context()); err != nil {
		t.Fatal(err)
	}
	if index, err := w.nodeIndexes(t.Context()); err == nil || !strings.Contains(err.Error(), "no longer a primary") {
		t.Errorf("nodeIndexes = %v, %v; want an error for the node that became a replica", index, err)
	}
}

func TestProgressAdvancesWithinAStep(t *testing.T) {
	w := &planExecutor{left: make([]rebalance.SlotMove, 7)}
	status := w.progress()
	for _, event := range []admin.MoveEvent{admin.EventClosed, admin.EventMove, admin.EventMoved, admin.EventMoved} {
		w.observe(&admin.MoveLine{Event: event})
	}
	if got := status().Count; got != "2 of 7 slots" {
		t.Errorf("got %q, want 2 of 7 slots", got)
	}
}
