package engine

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/events"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// drilled is a fake.Cluster of two nodes. The first has a replica, which becomes node 2 when it is promoted.
type drilled struct {
	*fake.Cluster
	byOthers bool // it denies having ordered its failovers
}

func (c drilled) Failover(ctx context.Context, node int) error {
	now, _ := c.Topology(ctx)
	if now.Slots(node) == 0 {
		return errors.New("it has no replica")
	}
	if len(now.Nodes) == 2 {
		_, _ = c.AddNode(ctx)
	}
	c.Lock()
	defer c.Unlock()
	c.Owners.SetRange(now.Owned(node)[0], 2-node)
	c.Data[0], c.Data[2] = c.Data[2], c.Data[0]
	return nil
}

func (c drilled) Observe(ctx context.Context, node int, s slot.Slot) (seen targets.Sighting, _ error) {
	if now, _ := c.Topology(ctx); now.Owner(s) != node {
		seen.Successor = now.Nodes[now.Owner(s)].Addr()
	}
	return seen, nil
}

func (c drilled) HandedOver(_, _ slot.Node) bool { return !c.byOthers }

func (c drilled) LaunchedReplicas(node int) []slot.Node {
	return map[int][]slot.Node{0: {{Host: "127.0.0.1", Port: 7100}}}[node]
}

func (c drilled) SignalReplica(_ context.Context, _ slot.Node, signal targets.Signal) error {
	c.Lock()
	defer c.Unlock()
	c.Log = append(c.Log, fmt.Sprint(signal, " replica"))
	return nil
}

func (c drilled) StartReplica(ctx context.Context, replica slot.Node) error {
	return c.SignalReplica(ctx, replica, "start")
}

// plan returns a run with some events, which are separated by semicolons and two seconds apart.
func (c drilled) plan(t *testing.T, events string) *Plan {
	c.FailsOver = true
	plan := eventPlan(t, c.Cluster)
	for i, text := range strings.Split(events, "; ") {
		plan.Events = append(plan.Events, parseEvents(t, fmt.Sprintf("at=%ds %s", 1+2*i, text))...)
	}
	plan.Cluster = c
	plan.Rate = 100
	plan.Duration = 5 * time.Second
	plan.PauseProbe = NoPauseProbes
	return plan
}

func drillText(e results.Event) string {
	text := e.Name + " " + e.Target
	if e.Successor != "" {
		text += " to " + e.Successor
	}
	if e.Outage != nil && e.Outage.Replica {
		text += " back as " + e.Outage.ReturnedAs
	}
	if e.During.Errors > 0 {
		text += " with errors"
	}
	return strings.ReplaceAll(text, "127.0.0.1:", "") + e.Error
}

func TestDrills(t *testing.T) {
	const first = "failover 7000 to 7100; "
	for _, c := range []struct{ events, want, call string }{
		{"failover node=0; failover node=0", first + "failover 7100 to 7000", ""},
		{"failover node=0; kill node=0 for=500ms", first + "node killed 7000 back as replica", "start node 0"},
		{"failover node=0; kill node=0 replica=1 for=500ms", first + "node killed 7100 with errors", "start node 2"},
		{"stop node=0 replica=1 for=500ms", "replica stopped 7100 back as replica", string(targets.Resume) + " replica"},
		{"kill node=0 replica=1; start node=0 replica=1", "replica killed 7100 back as replica; replica started 7100", "start replica"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := drilled{Cluster: fake.NewCluster(2, true)}
			rec := mustRun(t, t.Context(), cluster.plan(t, c.events))
			if got := strings.Join(lists.Map(rec.Events, drillText), "; "); got != c.want {
				t.Errorf("%s: got %q, want %q", c.events, got, c.want)
			}
			if c.call != "" && !slices.Contains(cluster.Log, c.call) {
				t.Errorf("%s: the calls %q lack %q", c.events, cluster.Log, c.call)
			}
		})
	}
}

func TestFailoverFollowsOnlyItsOwnRun(t *testing.T) {
	for _, byOthers := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			rec, err := Run(t.Context(), *drilled{fake.NewCluster(2, false), byOthers}.plan(t, "failover node=0; failover node=0"))
			if rec == nil {
				t.Fatal(err)
			}
			if second := rec.Events[1]; (second.Outcome == results.EventFailed) != byOthers {
				t.Errorf("promoted by others: %t; %+v", byOthers, second)
			}
		})
	}
}

func TestImpossibleDrillsAreRefused(t *testing.T) {
	for events, want := range map[string]string{
		"kill node=0 replica=2":                               "node 0 has 1 replica",
		"kill node=0; start node=0 replica=1":                 "replica 1 of node 0 was not killed",
		"kill node=0 replica=1; start node=0":                 ": node 0 was not killed",
		"kill node=0 replica=1; stop node=0 replica=1 for=1s": "replica 1 of node 0 is gone",
	} {
		synctest.Test(t, func(t *testing.T) {
			if _, err := Run(t.Context(), *drilled{Cluster: fake.NewCluster(2, true)}.plan(t, events)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", events, err, want)
			}
		})
	}
}

func TestKilledReplicaIsAwayUntilItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rec := mustRun(t, t.Context(), drilled{Cluster: fake.NewCluster(2, true)}.plan(t, "kill node=0 replica=1; start node=0 replica=1"))
		if seconds := rec.Events[0].Seconds; seconds < 1.9 || seconds > 2.2 {
			t.Errorf("the kill lasted %g s, want 2", seconds)
		}
	})
}

// TestFailoverAfterARestart restarts a node, without its keys, from 2 s to 3.5 s. The failover is due at 3 s.
func TestFailoverAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := drilled{Cluster: fake.NewCluster(2, true)}
		cluster.StartTook = 1500 * time.Millisecond
		rec := mustRun(t, t.Context(), cluster.plan(t, "kill node=0 for=1s; failover node=0"))
		kill, failover := rec.Events[0], rec.Events[1]
		if failover.AtSeconds < 3.45 || failover.AtSeconds > 3.6 {
			t.Errorf("the failover began at %g s, want 3.5", failover.AtSeconds)
		}
		if byKill, byFailover := *kill.Outage.LostWrites, *failover.Outage.LostWrites; byKill == 0 || byFailover != 0 {
			t.Errorf("the kill lost %d keys, and the failover %d; want all with the kill", byKill, byFailover)
		}
	})
}

func TestADryRunWarnsOfKillingTheOnlyPrimary(t *testing.T) {
	statement, err := DryRun(t.Context(), *eventPlan(t, fake.NewCluster(1, true), "at=500ms kill node=0"))
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(statement.Warnings.Texts(), "\n"); !strings.Contains(got, "kills the only primary") {
		t.Errorf("the warnings are %q", got)
	}
}

// holding is a drilled cluster whose failovers take two seconds, in which it accepts no writes.
type holding struct {
	drilled
	holds *atomic.Bool
}

func (c holding) Failover(ctx context.Context, node int) error {
	c.holds.Store(true)
	defer c.holds.Store(false)
	return errors.Join(await.Pause(ctx, 2*time.Second), c.drilled.Failover(ctx, node))
}

// Only the pause probe meets the held writes, however sparse the load. One that may never write proves nothing.
func TestThePauseOfAFailoverIsDowntime(t *testing.T) {
	for mayWrite, want := range map[bool]float64{true: 2, false: 0} {
		synctest.Test(t, func(t *testing.T) {
			cluster := holding{drilled{Cluster: fake.NewCluster(2, true)}, new(atomic.Bool)}
			plan := cluster.plan(t, "failover node=0")
			plan.Cluster = cluster
			plan.PauseProbe = 0
			plan.Rate = 10
			refuse := func(r *request.Request) string {
				switch {
				case r.Write && !mayWrite:
					return "NOPERM"
				case r.Write && cluster.holds.Load():
					return "NOREPLICAS"
				}
				return ""
			}
			newDriver := plan.Hooks.NewDriver
			plan.Hooks.NewDriver = func(topology *slot.Topology, role Role) (request.Driver, error) {
				if role == RolePause {
					return &fake.Driver{Cluster: cluster.Cluster, Service: time.Microsecond, Fail: refuse}, nil
				}
				return newDriver(topology, role)
			}
			rec := mustRun(t, t.Context(), plan)
			if got := lists.ValueOr(rec.Events[0].Unavailable, 0); math.Abs(got-want) > 0.15 {
				t.Errorf("the probe may write: %t; the downtime is %g s, want %g s", mayWrite, got, want)
			}
		})
	}
}

func TestEveryStepOfALongDrillHasAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		steps := slices.Repeat([]string{"failover node=0"}, events.MaxProbedEvents+2)
		plan := drilled{Cluster: fake.NewCluster(2, true)}.plan(t, strings.Join(steps, "; "))
		plan.PauseProbe = 0
		plan.Duration = time.Duration(2*len(steps)+2) * time.Second
		for i, e := range mustRun(t, t.Context(), plan).Events {
			if e.PauseMillis == nil {
				t.Errorf("step %d has no pause", i+1)
			}
		}
	})
}
