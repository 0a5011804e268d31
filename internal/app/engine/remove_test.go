package engine

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/removal"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/workloads"
)

// TestRemovalFollowsTheWrites interrupts the preload early, when it has written
// only a small part of its keys. The run may remove only the written keys.
func TestRemovalFollowsTheWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, d := fakePlan(t, c)
		spec, err := workloads.Load("uniform")
		if err != nil {
			t.Fatal(err)
		}
		if plan.Workload, err = spec.Compile(workloads.Options{Seed: 1, Keys: 1 << 34, Prefix: plan.Prefix, Streams: plan.Streams()}); err != nil {
			t.Fatal(err)
		}
		wrote, removed := 0, 0
		d.Fail = func(r *request.Request) string {
			if bytes.Contains(r.Frame, []byte(removal.Unlink)) {
				removed++
			} else {
				wrote++
			}
			return ""
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(100*time.Millisecond, func() { cancel(errPlanned) })
		mustRun(t, ctx, plan)
		if c.Keys() != 0 || wrote < 100 || removed != wrote {
			t.Errorf("%d keys left: %d written, %d removed", c.Keys(), wrote, removed)
		}
	})
}

// TestRemovalAwaitsNodes stops a node during the measurement, either for a
// while or for good.
func TestRemovalAwaitsNodes(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		back time.Duration // how long after the start of the run the node returns
		left bool
	}{{20 * time.Second, false}, {10 * time.Minute, true}} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, false)
			plan, _ := fakePlan(t, c)
			plan.Migrate, plan.Rate, plan.Duration = 0, 500, time.Second
			dead := func(is bool) func() {
				return func() {
					c.Lock()
					defer c.Unlock()
					c.Dead[1] = is
				}
			}
			time.AfterFunc(time.Second, dead(true))
			back := time.AfterFunc(test.back, dead(false))
			defer back.Stop()
			rec := mustRun(t, t.Context(), plan)
			if (c.Keys() > 0) != test.left || (len(rec.Harm) > 0) != test.left || len(c.Data[0])+len(c.Data[2]) > 0 {
				t.Errorf("back after %s: %d keys left, harm %q", test.back, c.Keys(), rec.Harm)
			}
			if test.left && !strings.Contains(rec.Verdict.Reasons[0], "--scan --pattern '"+plan.Prefix+"*'") {
				t.Errorf("the first reason does not say how to remove the keys: %q", rec.Verdict.Reasons)
			}
		})
	}
}
