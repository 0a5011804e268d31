package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment/capacity/search"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestCapacityOfASession searches for the capacity of the fake cluster, which
// is 5000 requests a second. Afterwards every slot must be back at its owner,
// and an attached target must be empty again.
func TestCapacityOfASession(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		plan, keys := engine.AttachedFakePlan(t, 3)
		before, _ := plan.Cluster.Topology(t.Context())
		s, err := engine.Open(t.Context(), *plan, true)
		if err != nil {
			t.Fatal(err)
		}
		out, err := search.Find(t.Context(), s, search.Plan{
			Objectives: []search.Objective{{Metric: "p99", Limit: 20 * time.Millisecond}},
			Resolution: 0.1, Searches: 2, Trial: 500 * time.Millisecond, Migrate: 20,
		})
		if err != nil || out.Partial != "" {
			t.Fatalf("%v, %+v", err, out)
		}
		if out.Idle.PerSec < 3500 || out.Idle.PerSec > 5400 || out.Tax == nil || out.Tax.SlotsPerSec == 0 {
			t.Errorf("idle %+v, tax %+v", out.Idle, out.Tax)
		}
		if err := s.Close(t.Context()); err != nil {
			t.Error(err)
		}
		if left := plan.Pending.Lines(); len(left) != 0 || keys() != 0 {
			t.Errorf("pending %q, %d keys", left, keys())
		}
		after, _ := plan.Cluster.Topology(t.Context())
		for n := range slot.DefaultCount {
			if before.Owner(slot.Slot(n)) != after.Owner(slot.Slot(n)) {
				t.Fatalf("slot %d was not moved back", n)
			}
		}
	})
}
