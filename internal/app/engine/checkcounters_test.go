package engine

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// counting is a fake.Cluster whose first node counts every second request. Its
// replica, if it has one, counts the others. It cannot fail over.
type counting struct {
	*fake.Cluster
	replicas        int
	requests, asked atomic.Int64
}

func (c *counting) commands() int64 { return c.requests.Load()/2 + c.asked.Add(1) }

func (c *counting) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := c.Cluster.Stats(ctx)
	for i := range stats {
		stats[i].Commands = c.asked.Add(1)
	}
	stats[0].Commands = c.commands()
	stats[0].Copies = int64(c.replicas)
	return stats, err
}

func (c *counting) Standby(context.Context) ([]serverinfo.Stats, error) {
	return []serverinfo.Stats{{Addr: "127.0.0.1:7100", Replica: true, Commands: c.commands()}}[:c.replicas], nil
}

// TestServersCountTooFewCommands checks situations in which the primaries count
// only half of the requests. None is an error.
func TestServersCountTooFewCommands(t *testing.T) {
	testkit.Long(t)
	for name, c := range map[string]struct {
		replicas             int
		options              map[string]any
		events               []string
		noClaim, notCompared string
	}{
		"INFO of one backend":           {noClaim: "the servers counted only"},
		"a library reads from replicas": {replicas: 1, options: map[string]any{"scaleReads": "slave"}},
		"a client-side cache":           {options: map[string]any{"clientSideCache": true}, notCompared: "from its cache"},
		"a reset":                       {events: []string{"at=1s command node=0 run='config resetstat'"}, notCompared: "reset"},
		"a node joins":                  {events: []string{"at=1s add-node"}, notCompared: "joined"},
		"a node restarts":               {events: []string{"at=1s kill node=1 for=100ms"}, notCompared: "was away"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := &counting{Cluster: fake.NewCluster(2, true), replicas: c.replicas}
				plan, driver := fakePlan(t, cluster.Cluster)
				plan.Cluster = cluster
				plan.Rate = 500
				plan.Migrate = 0
				plan.LibraryOptions = c.options
				plan.Events = parseEvents(t, c.events...)
				driver.Fail = func(*request.Request) string {
					cluster.requests.Add(1)
					return ""
				}
				rec := mustRun(t, t.Context(), plan)
				says := func(got, want string) bool { return (got == "") == (want == "") && strings.Contains(got, want) }
				if v := rec.Verdict; v.Status == results.Errors || !says(v.NoClaim, c.noClaim) || !says(rec.Counters.NotCompared, c.notCompared) {
					t.Errorf("verdict %+v, counters %+v", v, rec.Counters)
				}
			})
		})
	}
}
