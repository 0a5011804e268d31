package engine

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/redis/slot"
)

// TestMemoryLimitOfANode runs on a cluster that holds data of other users. One
// node has a memory limit. If the limit is too small for the run, the run must
// be refused.
func TestMemoryLimitOfANode(t *testing.T) {
	for _, test := range []struct {
		limit int64
		want  string
	}{{0, ""}, {64 << 20, ""}, {1 << 20, "node 127.0.0.1:7001 has room for 1.05 MB"}} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, false)
			c.Data[0]["theirs"] = "stays"
			c.LimitBytes = map[int]int64{1: test.limit}
			plan, _ := fakePlan(t, c)
			plan.AllowData, plan.Rate, plan.Migrate, plan.Duration = true, 100, 0, 100*time.Millisecond
			_, err := Run(t.Context(), *plan)
			if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
				t.Errorf("%d bytes: %v", test.limit, err)
			}
			if c.Keys() != 1 {
				t.Errorf("%d keys remain; want only the other user's key", c.Keys())
			}
		})
	}
}

// TestUnservedSlots runs on an attached cluster that works although some of its
// slots have no owner. The run must be refused.
func TestUnservedSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		c.Owners.SetRange(slot.Range{First: 16000, Last: 16383}, slot.NoOwner)
		plan, _ := fakePlan(t, c)
		if _, err := Run(t.Context(), *plan); err == nil || !strings.Contains(err.Error(), "slots 16000-16383 ") || c.Keys() != 0 {
			t.Errorf("got error %v and %d keys; want a refusal that names the slots, and no keys", err, c.Keys())
		}
	})
}
