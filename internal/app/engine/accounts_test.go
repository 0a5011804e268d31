package engine

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/workloads"
)

// TestPlacedKeysAgree checks that after a normal preload the servers have as
// many keys in each slot as the client wrote.
func TestPlacedKeysAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, _ := fakePlan(t, fake.NewCluster(3, true))
		rec := mustRun(t, t.Context(), plan)
		if rec.Accounts == nil || rec.Accounts.Keys == nil {
			t.Fatal("the keys were not compared")
		}
		k := rec.Accounts.Keys
		if k.Server != 2000 || k.Client != 2000 || k.SlotsApart != 0 || len(k.Apart) != 0 || k.Keeping != "counted by the nodes, slot by slot" || k.Bytes != -1 {
			t.Errorf("%+v", k)
		}
	})
}

// TestPlacedKeysDiffer adds a key that the run did not write, and checks that
// the record names its slot.
func TestPlacedKeysDiffer(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan, d := fakePlan(t, c)
		foreign := 0
		d.Begins = func(request.Load) {
			c.Lock()
			defer c.Unlock()
			c.Data[c.Owners.Owner(slot.Of([]byte("foreign")))]["foreign"] = "x"
			foreign++
		}
		rec := mustRun(t, t.Context(), plan)
		k := rec.Accounts.Keys
		if foreign == 0 || k.Server != 2001 || k.SlotsApart != 1 || k.Apart[0].Slot != int(slot.Of([]byte("foreign"))) ||
			k.Apart[0].Server != k.Apart[0].Client+1 {
			t.Errorf("%+v", k)
		}
		if !slices.Contains(rec.Notices.Codes(), "preload_slots_differ") {
			t.Errorf("no warning among %+v", rec.Notices)
		}
	})
}

// countsSlotReads is a fake cluster that counts the questions about single slots.
type countsSlotReads struct {
	describedAs
	reads *atomic.Int64
}

func (c countsSlotReads) SlotStats(ctx context.Context) ([][]targets.SlotStats, error) {
	c.reads.Add(1)
	return c.Cluster.SlotStats(ctx)
}

func (c countsSlotReads) CountKeys(ctx context.Context, node int, slots []slot.Slot) ([]int64, error) {
	c.reads.Add(1)
	return c.Cluster.CountKeys(ctx, node, slots)
}

func TestPilotReadsNoSlots(t *testing.T) {
	for _, pilot := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(2, true)
			plan, _ := fakePlan(t, c)
			var reads atomic.Int64
			plan.Cluster = countsSlotReads{describedAs{c, func(d *targets.Description) { d.Can.SlotStats = true }}, &reads}
			plan.Pilot = pilot
			plan.Rate = 0
			plan.Arrival = workloads.Closed
			plan.Migrate = 0
			plan.Duration = plan.Probe
			mustRun(t, t.Context(), plan)
			if (reads.Load() == 0) != pilot {
				t.Errorf("pilot: %t; slots were read %d times", pilot, reads.Load())
			}
		})
	}
}
