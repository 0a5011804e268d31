package engine

import (
	"context"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/results/assess"
	"slotbench/targets/nodes"
	"slotbench/workloads"
)

// withProgram returns the plan of a run with one program, whose effect follows it after a second.
func withProgram(t *testing.T, c *fake.Cluster, effect func()) *Plan {
	plan := openEnded(t, c, "at=1s exec true")
	plan.PauseProbe = 0
	plan.Hooks.Log = func(line string) {
		if strings.HasPrefix(line, "step") {
			time.AfterFunc(time.Second, effect)
		}
	}
	return plan
}

// The load's requests are served throughout, as if it wrote rarely. The probe's writes to node 1 are not.
func TestWritesThatAProgramBlocksAreDowntime(t *testing.T) {
	for refusal, want := range map[string]float64{"NOREPLICAS": 4, "OOM": 0, "READONLY": 0} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(3, true)
			var holds atomic.Bool
			plan := withProgram(t, cluster, func() {
				holds.Store(true)
				time.AfterFunc(4*time.Second, func() { holds.Store(false) })
			})
			refuse := func(r *request.Request) string {
				if r.Write && r.Node == 1 && holds.Load() {
					return refusal
				}
				return ""
			}
			failProbes(plan, cluster, refuse)
			rec := mustRun(t, t.Context(), plan)
			downtime, pause := assess.Run(rec).Figure("downtime"), assess.Run(rec).Figure("pause")
			if downtime.Known != (want > 0) || math.Abs(downtime.Value-want) > 0.15 || math.Abs(pause.Value/1e3-want) > 0.25 {
				t.Fatalf("%s: the downtime is %+v and the pause %+v, want %g s", refusal, downtime, pause, want)
			}
			if last := rec.Events[len(rec.Events)-1]; want > 0 && (last.CausedBy != 1 || last.Target != "127.0.0.1:7001" || last.Outage.WritesHeld) {
				t.Errorf("got %+v, want the program's outage of node 1, with writes refused and not held", last)
			}
			time.Sleep(4 * time.Second) // for the timer
		})
	}
}

// failProbes lets fail decide the errors of the probes' requests.
func failProbes(plan *Plan, cluster *fake.Cluster, fail func(*request.Request) string) {
	newDriver := plan.Hooks.NewDriver
	plan.Hooks.NewDriver = func(topology *slot.Topology, role Role) (request.Driver, error) {
		if role == RolePause {
			return &fake.Driver{Cluster: cluster, Service: time.Microsecond, Fail: fail}, nil
		}
		return newDriver(topology, role)
	}
}

// From the program's effect on, the servers answer the load, and turn the probe away.
func TestARefusedProbeIsNoOutage(t *testing.T) {
	for refusal, wantProblem := range map[string]bool{"READONLY": false, "WRONGPASS": true} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(3, true)
			var refuses atomic.Bool
			plan := withProgram(t, cluster, func() { refuses.Store(true) })
			failProbes(plan, cluster, func(r *request.Request) string {
				if !refuses.Load() || !r.Write {
					return ""
				}
				if request.RefusesLogin(refusal) {
					r.Node = -1
				}
				return refusal
			})
			rec := mustRun(t, t.Context(), plan)
			if len(rec.Events) != 1 || rec.Totals.Seconds > 6 {
				t.Errorf("%s: the load took %g s, want it to end 3 s after the program; the events are %+v", refusal, rec.Totals.Seconds, rec.Events)
			}
			if hasMeasured := rec.Events[0].ProbedSlots > 0; hasMeasured == wantProblem {
				t.Errorf("%s: %d slots count as probed", refusal, rec.Events[0].ProbedSlots)
			}
		})
	}
}

func TestAProgramGetsNoProbeBesideALoadThatOnlyReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := fake.NewCluster(3, true)
		plan := withProgram(t, cluster, func() {})
		spec := plan.Workload.Spec()
		var err error
		if plan.Workload, err = spec.Compile(workloads.Options{Ratio: "0:1"}); err != nil {
			t.Fatal(err)
		}
		var probes atomic.Int64
		failProbes(plan, cluster, func(*request.Request) string {
			probes.Add(1)
			return ""
		})
		if mustRun(t, t.Context(), plan); probes.Load() > 0 {
			t.Errorf("a probe has sent %d requests", probes.Load())
		}
	})
}

// As with BLPOP, the load waits for a while, though the servers would answer.
func TestALoadThatBlocksItselfHasNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := fake.NewCluster(3, true)
		var due atomic.Bool
		plan := withProgram(t, cluster, func() { due.Store(true) })
		block := func(time.Time) time.Duration {
			if due.Swap(false) {
				return 1500 * time.Millisecond
			}
			return 0
		}
		plan.Hooks.NewDriver = func(_ *slot.Topology, role Role) (request.Driver, error) {
			if role == RolePause {
				return &fake.Driver{Cluster: cluster, Service: time.Microsecond}, nil
			}
			return &fake.Driver{Cluster: cluster, Service: time.Microsecond, Stall: block}, nil
		}
		if rec := mustRun(t, t.Context(), plan); len(rec.Events) != 1 || rec.Totals.Response.Max < 1e6 {
			t.Errorf("the slowest request took %g µs, and the events are %+v", rec.Totals.Response.Max, rec.Events)
		}
	})
}

// restartable is a cluster whose node 1 can get another process between two requests.
type restartable struct {
	*fake.Cluster
	restarted *atomic.Bool
}

func (c restartable) RollCall(ctx context.Context, _ ...slot.Node) []nodes.Member {
	now, _ := c.Topology(ctx)
	members := lists.Map(now.Nodes, func(node slot.Node) nodes.Member {
		return nodes.Member{Replica: clusternodes.Replica{Node: node}, RunID: "first", Primary: true, Up: true}
	})
	if c.restarted.Load() {
		members[1].RunID = "second"
	}
	return members
}

func TestARestartThatNoRequestMeetsIsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := restartable{fake.NewCluster(3, true), new(atomic.Bool)}
		plan := withProgram(t, cluster.Cluster, func() {
			cluster.Lock()
			defer cluster.Unlock()
			clear(cluster.Data[1])
			cluster.restarted.Store(true)
		})
		plan.Cluster = cluster
		rec := mustRun(t, t.Context(), plan)
		if len(rec.Events) != 2 || rec.Events[1].Target != "127.0.0.1:7001" {
			t.Fatalf("got %+v, want an outage of node 1", rec.Events)
		}
		if lost := lists.ValueOr(rec.Events[1].Outage.LostWrites, 0); lost < 600 || lost > 730 {
			t.Errorf("%d keys were lost, want a third of 2,000", lost)
		}
	})
}
