package engine

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"slotbench/internal/app/engine/fake"
	"slotbench/targets"
)

// forcing is a fake.Cluster that says whether it fails over by force.
type forcing struct {
	*fake.Cluster
	forced bool
}

func (c forcing) Describe(ctx context.Context) (targets.Description, error) {
	about, err := c.Cluster.Describe(ctx)
	about.Can.Failover = true
	return about, err
}

func (c forcing) Failover(context.Context, int) error { return nil }

func (c forcing) WasForced(int) bool { return c.forced }

func TestRecordSaysForce(t *testing.T) {
	for _, forced := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(2, true)
			plan, _ := fakePlan(t, cluster)
			plan.Cluster = forcing{cluster, forced}
			plan.Rate = 100
			plan.Migrate = 0
			plan.Events = parseEvents(t, "at=1s failover node=0")
			if event := mustRun(t, t.Context(), plan).Events[0]; strings.Contains(event.Detail, "FORCE") != forced {
				t.Errorf("forced: %t; the event: %+v", forced, event)
			}
		})
	}
}
