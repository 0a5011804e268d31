package engine

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/rollback"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// fakePlan returns the plan of a short run on a fake cluster.
func fakePlan(t *testing.T, c *fake.Cluster) (*Plan, *fake.Driver) {
	t.Helper()
	spec, err := workloads.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	config := DefaultConfig(1)
	config.Connections, config.Probe, config.Warmup, config.Duration = 4, time.Second/4, time.Second/4, 2*time.Second
	config.Migrate, config.Seed, config.Drain = 60, 1, time.Second
	prefix := ""
	if !c.Launched {
		prefix = "slotbench:test:"
	}
	workload, err := spec.Compile(workloads.Options{Seed: 1, Keys: 2000, Prefix: prefix, Streams: config.Streams()})
	if err != nil {
		t.Fatal(err)
	}
	d := &fake.Driver{Cluster: c, Service: 200 * time.Microsecond}
	var opened atomic.Int64
	t.Cleanup(func() {
		if opened.Load() != d.Closed {
			t.Errorf("%d drivers opened, %d closed", opened.Load(), d.Closed)
		}
	})
	return &Plan{
		Config: config, Name: "test", Target: "fake", Driver: "fake", Prefix: prefix, Workload: workload, Cluster: c,
		Hooks: Hooks{
			NewDriver: func(*slot.Topology, Role) (request.Driver, error) {
				opened.Add(1)
				return d, nil
			},
			NewValues: c.Values,
		},
		Pending: &rollback.Pending{},
	}, d
}

var errPlanned = errors.New("planned")
