package engine

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"slotbench/internal/app/engine/fake"
	"slotbench/targets"
	"slotbench/workloads"
)

// describedAs is a fake cluster with another description.
type describedAs struct {
	*fake.Cluster
	change func(*targets.Description)
}

func (c describedAs) Describe(ctx context.Context) (targets.Description, error) {
	d, err := c.Cluster.Describe(ctx)
	c.change(&d)
	return d, err
}

// TestKeysOfSeveralSlots checks which clusters get such a command, and that a refusal
// names only flags that the target takes.
func TestKeysOfSeveralSlots(t *testing.T) {
	for _, c := range []struct {
		product, driver     string
		launched, crossSlot bool
		advice              string // "": the command is sent
	}{
		{"dragonfly", DriverWire, false, true, ""},
		{"dragonfly", DriverWire, true, true, ""},
		{"dragonfly", DriverGoRedis, false, true, "(--address-only)"},
		{"dragonfly", DriverGoRedis, true, true, "(--nodes 1 in place of --emulated)"},
		{"dragonfly", DriverWire, true, false, "(--nodes 1)"},
		{"dragonfly", DriverWire, false, false, "a standalone server"},
		{"slotbench", DriverWire, true, false, "(--nodes 1 --control gossip)"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(1, c.launched)
			plan, _ := fakePlan(t, cluster)
			plan.Cluster = describedAs{cluster, func(d *targets.Description) {
				d.Product = c.product
				d.Mode = "cluster"
				d.CrossSlot = c.crossSlot
			}}
			plan.Driver = c.driver
			plan.Migrate = 0
			spec := workloads.Spec{Name: "mget", Keys: 100, Commands: &workloads.Commands{Send: []workloads.Line{{Command: "MGET {key} {key}"}}}}
			var err error
			if plan.Workload, err = spec.Compile(workloads.Options{Prefix: plan.Prefix, Streams: plan.Streams()}); err != nil {
				t.Fatal(err)
			}
			_, err = DryRun(t.Context(), *plan)
			if (err == nil) != (c.advice == "") || (err != nil && !strings.HasSuffix(err.Error(), c.advice)) {
				t.Errorf("%+v: got %v", c, err)
			}
		})
	}
}
