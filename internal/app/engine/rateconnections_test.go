package engine

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// distantCluster answers commands after a round trip.
type distantCluster struct {
	*fake.Cluster
	roundTrip  time.Duration
	maxClients int64
}

func (c distantCluster) Command(ctx context.Context, node int, args ...string) (string, error) {
	time.Sleep(c.roundTrip)
	return c.Cluster.Command(ctx, node, args...)
}

func (c distantCluster) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := c.Cluster.Stats(ctx)
	for i := range stats {
		stats[i].Clients = 0
		stats[i].MaxClients = c.maxClients
	}
	return stats, err
}

// proxiedDriver meets a limit on connections that no server reports.
type proxiedDriver struct {
	request.Driver
	limit int
}

func (d proxiedDriver) TryConnect(_ context.Context, connections int) *clients.Refusal {
	if connections > d.limit {
		return &clients.Refusal{Answered: d.limit}
	}
	return nil
}

func TestAGivenRateGetsItsConnections(t *testing.T) {
	for name, c := range map[string]struct { // 10 requests are in flight, and the plan has 4 connections
		nodes, pipeline, common, proxyLimit int
		maxClients                          int64
		typed                               bool
		want                                int
	}{
		"one node":        {want: 32},
		"two nodes":       {nodes: 2, want: 16},
		"a pipeline":      {pipeline: 8, want: 4},
		"typed":           {typed: true, want: 4},
		"in a comparison": {common: 8, want: 8},
		"maxclients":      {maxClients: 40, want: 20},
		"a proxy's limit": {proxyLimit: 36, want: 18},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(cmp.Or(c.nodes, 1), false)
			plan, _ := fakePlan(t, cluster)
			plan.Cluster = distantCluster{cluster, 100 * time.Millisecond, cmp.Or(c.maxClients, 1000)}
			plan.Migrate = 0
			plan.Rate = 100
			plan.Pipeline = cmp.Or(c.pipeline, 1)
			plan.FitsConnections = !c.typed
			plan.RateConnections = c.common
			open := plan.Hooks.NewDriver
			plan.Hooks.NewDriver = func(topology *slot.Topology, role Role) (request.Driver, error) {
				driver, err := open(topology, role)
				return proxiedDriver{driver, cmp.Or(c.proxyLimit, 1000)}, err
			}
			got := mustRun(t, t.Context(), plan).Config
			if compared := cmp.Or(got.StartConnections, got.Connections); got.Connections != c.want || compared != plan.Connections {
				t.Errorf("%s: %d connections, want %d; comparisons see %d", name, got.Connections, c.want, compared)
			}
		})
	}
}

// Of 10 pages in flight, nearly each has a key on each of the nodes.
func TestAPipelineStepTakesAConnectionToEachOfItsNodes(t *testing.T) {
	spec, err := workloads.Parse("page.yaml", []byte(`{name: page, keys: 2000, commands: {send: [{iteration: [{pipeline: [`+
		strings.Repeat(`"GET {key}", `, 7)+`"GET {key}"]}]}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	e := &engine{Plan: Plan{Config: DefaultConfig(1)}}
	e.Rate = 800
	e.FitsConnections = true
	e.shape.connections = 4
	if e.workload, err = spec.Compile(workloads.Options{Seed: 1, Streams: OpenStreams}); err != nil {
		t.Fatal(err)
	}
	target := targetstate.Target{Topology: slot.Even(slot.DefaultCount, make([]slot.Node, 3)), RoundTrip: 100 * time.Millisecond}
	if got := e.connectionsForRate(target, []preflight.Phase{{PerSec: e.Rate}}); got != 32 {
		t.Errorf("%d connections, want 32", got)
	}
}
