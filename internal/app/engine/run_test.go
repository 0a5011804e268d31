package engine

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/base/cleanup"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/targets"
	"slotbench/workloads"
)

// mustRun runs a plan and returns its record.
func mustRun(t *testing.T, ctx context.Context, plan *Plan) *results.Record {
	t.Helper()
	record, err := Run(ctx, *plan)
	if err != nil {
		t.Fatal(err)
	}
	return record
}

func TestRunOfALaunchedCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan, _ := fakePlan(t, c)
		rec := mustRun(t, t.Context(), plan)

		if rec.Partial != "" || rec.Totals.Errors != 0 || rec.Preload.Requests != 2000 {
			t.Errorf("partial %q, %d errors, preload %+v", rec.Partial, rec.Totals.Errors, rec.Preload)
		}
		// The probe sends one request at a time, and each takes 200 µs.
		// So the capacity is 5000 requests a second, and the run offers
		// half of it.
		if rec.Probe == nil || rec.Config.RatePerSec < 2400 || rec.Config.RatePerSec > 2500 {
			t.Errorf("probe %+v, rate %g: want half of 5000", rec.Probe, rec.Config.RatePerSec)
		}
		if want := rec.Config.RatePerSec * 2; float64(rec.Totals.Requests) < 0.9*want || float64(rec.Totals.Requests) > 1.1*want {
			t.Errorf("%d requests, want about %g", rec.Totals.Requests, want)
		}
		if len(rec.Migrations) != 1 {
			t.Fatalf("got %d migrations, want 1", len(rec.Migrations))
		}
		m := rec.Migrations[0]
		if m.Slots != 60 || m.Error != "" || m.AtSeconds < 0.99 || m.AtSeconds > 1.02 || m.Seconds < 0.119 || m.Seconds > 0.13 {
			t.Errorf("migration %+v: want 60 slots at 2 ms each, starting at 1 s", m)
		}
		if m.PauseMillis == nil || m.PauseBefore == nil || m.ProbedSlots != 3 || m.ProbeRequests < 150 || m.ProbeRequests > 500 {
			t.Errorf("pause probe: %v, before %v, %d slots, %d requests", m.PauseMillis, m.PauseBefore, m.ProbedSlots, m.ProbeRequests)
		}
		if i := rec.Integrity; i == nil || i.Keys == 0 || i.Stamped != i.Keys || i.Lost+i.Doubled+i.Unknown != 0 {
			t.Errorf("integrity %+v", i)
		}
		if got := c.Keys(); got != 2000 {
			t.Errorf("%d keys remain, want the workload's 2000 and none from the pause probe", got)
		}
		var ops int64
		for _, n := range rec.Skew.Slots {
			ops += n
		}
		if ops != rec.Totals.Requests {
			t.Errorf("the per-slot counts add up to %d operations, want %d", ops, rec.Totals.Requests)
		}
	})
}

// TestNodeJoinsDuringThePreload adds a node during the preload, as happens when
// a replica is promoted.
func TestNodeJoinsDuringThePreload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan, driver := fakePlan(t, c)
		var once sync.Once
		driver.Begins = func(request.Load) {
			once.Do(func() {
				if _, err := c.AddNode(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		if rec := mustRun(t, t.Context(), plan); rec.Partial != "" {
			t.Errorf("partial: %s", rec.Partial)
		}
	})
}

func TestRunFindsLostAndDoubledKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan, _ := fakePlan(t, c)
		moves := targets.PlanBetween(c.Owners, []int{1}, []int{2}, plan.Migrate)
		keys := keysIn(plan.Workload, moves)
		c.Lose, c.Double = keys[0], keys[1]
		// The workload only reads. So neither the lost key nor the
		// duplicated key is written again.
		plan.Workload = compile(t, plan, "0:1")
		rec := mustRun(t, t.Context(), plan)
		if i := rec.Integrity; i.Lost != 1 || i.Doubled != 1 || rec.Verdict.Status != results.Errors {
			t.Errorf("integrity %+v, verdict %+v", i, rec.Verdict)
		}
		if m := rec.Migrations[0]; m.Lost != 1 || m.Doubled != 1 {
			t.Errorf("migration: %d lost, %d doubled", m.Lost, m.Doubled)
		}
	})
}

// TestEachMigrationHasItsOwnLosses loses a key in the first of two migrations,
// and checks that only this migration counts it.
func TestEachMigrationHasItsOwnLosses(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan := eventPlan(t, c, "at=500ms migrate slots=0-999 to=1", "at=1s migrate slots=1000-1999 to=1")
		var first []targets.Move
		for s := range slot.Slot(1000) {
			first = append(first, targets.Move{Slot: s})
		}
		keys := keysIn(plan.Workload, first)
		c.Lose, c.Double = keys[0], keys[1]
		plan.Workload = compile(t, plan, "0:1")
		rec := mustRun(t, t.Context(), plan)
		for i, want := range []int64{1, 0} {
			if m := rec.Migrations[i]; m.Lost != want || m.Doubled != want {
				t.Errorf("migration %d: %d lost, %d doubled, want %d of each", i+1, m.Lost, m.Doubled, want)
			}
		}
	})
}

func compile(t *testing.T, plan *Plan, ratio string) *workloads.Workload {
	t.Helper()
	spec, err := workloads.Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Seed: 1, Keys: 2000, Prefix: plan.Prefix, Streams: plan.Streams(), Ratio: ratio})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// keysIn returns the workload's keys that are in the slots of the given moves.
func keysIn(w *workloads.Workload, moves []targets.Move) []string {
	var keys []string
	for i := range w.Keys() {
		key := w.Key(i)
		if slices.ContainsFunc(moves, func(m targets.Move) bool { return m.Slot == slot.Of(key) }) {
			keys = append(keys, string(key))
		}
	}
	return keys
}

func TestAttachedTargetIsLeftAsItWas(t *testing.T) {
	testkit.Long(t)
	for _, interruptAt := range []time.Duration{
		0, 100 * time.Millisecond, 500 * time.Millisecond, time.Second, 1900 * time.Millisecond,
		1950 * time.Millisecond, 2500 * time.Millisecond,
	} {
		t.Run(interruptAt.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := fake.NewCluster(3, false)
				c.Data[0]["theirs"] = "stays"
				before := c.Owners.Clone()
				plan, _ := fakePlan(t, c)
				plan.AllowData = true
				ctx, cancel := context.WithCancelCause(t.Context())
				defer cancel(nil)
				if interruptAt > 0 {
					time.AfterFunc(interruptAt, func() { cancel(errPlanned) })
				}
				rec := mustRun(t, ctx, plan)
				if interrupted := rec.Partial == errPlanned.Error(); interrupted != (interruptAt > 0) {
					t.Errorf("Partial = %q; want the interruption's error if and only if the run was interrupted", rec.Partial)
				}
				if got := c.Keys(); got != 1 || c.Data[0]["theirs"] != "stays" {
					t.Errorf("%d keys left, want only the pre-existing key, unchanged", got)
				}
				for s := range slot.DefaultCount {
					if before.Owner(slot.Slot(s)) != c.Owners.Owner(slot.Slot(s)) {
						t.Fatalf("slot %d is on node %d, was on %d", s, c.Owners.Owner(slot.Slot(s)), before.Owner(slot.Slot(s)))
					}
				}
				if left := plan.Pending.Lines(); len(left) != 0 {
					t.Errorf("still pending: %q", left)
				}
				if rec.Totals.Requests == 0 && interruptAt > time.Second {
					t.Error("the record has no results from before the interruption")
				}
			})
		})
	}
}

func TestKeepLeavesTheKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(2, false)
		plan, _ := fakePlan(t, c)
		plan.Keep, plan.Migrate = true, 0
		rec := mustRun(t, t.Context(), plan)
		if got := c.Keys(); got != 2000 || rec.Partial != "" {
			t.Errorf("%d keys left, partial %q", got, rec.Partial)
		}
	})
}

func TestKeysThatRemainArePending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(2, false)
		plan, d := fakePlan(t, c)
		plan.Migrate = 0
		d.Fail = func(r *request.Request) string {
			if bytes.Contains(r.Frame, []byte("\r\nDEL\r\n")) || bytes.Contains(r.Frame, []byte("\r\nUNLINK\r\n")) {
				return "NOPERM"
			}
			return ""
		}
		rec := mustRun(t, t.Context(), plan)
		if len(rec.Harm) != 1 || rec.Verdict.Status != results.Errors || rec.Verdict.Reasons[0] != rec.Harm[0] {
			t.Errorf("harm %q, verdict %+v", rec.Harm, rec.Verdict)
		}
		if left := plan.Pending.Lines(); len(left) != 1 || !strings.Contains(left[0], plan.Prefix) {
			t.Errorf("pending: %q", left)
		}
	})
}

// TestASecondInterruptionEndsTheRemoval interrupts a run twice while its target
// refuses deletions. Run must return its record soon after the second
// interruption.
func TestASecondInterruptionEndsTheRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(2, false)
		plan, d := fakePlan(t, c)
		plan.Migrate = 0
		d.Fail = func(r *request.Request) string {
			if bytes.Contains(r.Frame, []byte("\r\nUNLINK\r\n")) {
				return targets.ClassRefused
			}
			return ""
		}
		until, interruptAgain := context.WithCancel(t.Context())
		ctx, interrupt := context.WithCancel(cleanup.Until(t.Context(), until))
		const first, second = time.Second, 5 * time.Second
		time.AfterFunc(first, interrupt)
		time.AfterFunc(second, interruptAgain)
		began := time.Now()
		rec := mustRun(t, ctx, plan)
		if took := time.Since(began); took < second || took > second+time.Second {
			t.Errorf("the run took %s, interrupted after %s and %s", took, first, second)
		}
		if len(rec.Harm) != 1 || rec.Partial == "" || len(plan.Pending.Lines()) != 1 {
			t.Errorf("harm %q, partial %q, pending %q", rec.Harm, rec.Partial, plan.Pending.Lines())
		}
	})
}

func TestRefusals(t *testing.T) {
	for name, test := range map[string]struct {
		cluster *fake.Cluster
		change  func(*Plan)
		want    string
	}{
		"data without consent":    {fake.NewCluster(3, false), func(p *Plan) { p.Cluster.(*fake.Cluster).Data[1]["x"] = "y" }, "--allow-data"},
		"migration with one node": {fake.NewCluster(1, true), func(*Plan) {}, "cannot migrate"},
		"too many slots":          {fake.NewCluster(3, true), func(p *Plan) { p.Migrate = 9000 }, "no node owns more than"},
		"more clients than files": {fake.NewCluster(3, true), func(p *Plan) { p.Connections = runconfig.MaxConnections }, "open files"},
		"no threads":              {fake.NewCluster(3, true), func(p *Plan) { p.Threads = 0 }, "threads"},
		"endless":                 {fake.NewCluster(3, true), func(p *Plan) { p.Duration = 0 }, "never end"},
		"closed loop with a rate": {fake.NewCluster(3, true), func(p *Plan) { p.Arrival = workloads.Closed }, "arrival"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				plan, _ := fakePlan(t, test.cluster)
				test.change(plan)
				_, err := Run(t.Context(), *plan)
				var refused app.UsageError
				if !errors.As(err, &refused) || !strings.Contains(err.Error(), test.want) {
					t.Errorf("error %v, want a refusal with %q", err, test.want)
				}
				if slices.ContainsFunc(test.cluster.Log, func(line string) bool { return strings.HasPrefix(line, "load") }) {
					t.Errorf("a load was sent despite the refusal: %q", test.cluster.Log)
				}
			})
		})
	}
}

func TestFailuresMarkTheRecord(t *testing.T) {
	testkit.Long(t)
	for name, test := range map[string]struct {
		arrange func(*Plan, *fake.Driver)
		partial string // text that the record's field Partial must contain
		status  string
	}{
		"preload fails": {func(_ *Plan, d *fake.Driver) {
			d.Fail = func(r *request.Request) string { return "OOM" }
		}, "preload", results.Errors},
		"probe finds nothing": {func(p *Plan, d *fake.Driver) {
			d.Begins = func(load request.Load) {
				if len(load.Streams) == p.Connections {
					d.Fail = func(*request.Request) string { return "CLUSTERDOWN" }
				}
			}
		}, "peak throughput", results.Errors},
		"some requests fail": {func(p *Plan, d *fake.Driver) {
			d.Begins = func(load request.Load) {
				if len(load.Streams) == OpenStreams {
					d.Fail = func(r *request.Request) string {
						if r.Seq%10 == 0 && !r.Write {
							return "ERR"
						}
						return ""
					}
				}
			}
		}, "", results.Errors},
		"migration breaks off": {func(p *Plan, _ *fake.Driver) {
			p.Cluster.(*fake.Cluster).MigrateErr = errPlanned
		}, "", results.Errors},
		"a node is gone afterwards": {func(p *Plan, d *fake.Driver) {
			measured := 0
			d.Begins = func(load request.Load) {
				if len(load.Streams) != OpenStreams {
					return
				}
				measured++
				if measured == 2 {
					p.Cluster.(*fake.Cluster).StatsErr = errPlanned
				}
			}
		}, "after the measurement", results.Valid},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				plan, d := fakePlan(t, fake.NewCluster(3, true))
				test.arrange(plan, d)
				rec := mustRun(t, t.Context(), plan)
				if (rec.Partial == "") != (test.partial == "") || !strings.Contains(rec.Partial, test.partial) {
					t.Errorf("partial %q, want %q", rec.Partial, test.partial)
				}
				if rec.Verdict.Status != test.status {
					t.Errorf("verdict %+v, want %s", rec.Verdict, test.status)
				}
			})
		})
	}
}

func TestClosedLoopByRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, _ := fakePlan(t, fake.NewCluster(3, true))
		plan.Rate, plan.Arrival, plan.Duration, plan.Requests = 0, workloads.Closed, 0, 5000
		rec := mustRun(t, t.Context(), plan)
		if rec.Totals.Requests != 5000 || rec.Probe != nil || rec.Pacing != nil || !rec.Totals.AtSaturation {
			t.Errorf("%d requests, probe %v, pacing %v", rec.Totals.Requests, rec.Probe, rec.Pacing)
		}
		// There are 5000 requests, and each takes 200 µs. So half of
		// them have ended after 0.5 s. The bounds are wide, because
		// workers report their progress only from time to time.
		if len(rec.Migrations) != 1 || rec.Migrations[0].AtSeconds < 0.4 || rec.Migrations[0].AtSeconds > 0.7 {
			t.Errorf("migrations %+v", rec.Migrations)
		}
	})
}

func TestSameSeedSendsTheSame(t *testing.T) {
	measured := func(t *testing.T, warmup time.Duration) (frames []string) {
		synctest.Test(t, func(t *testing.T) {
			plan, d := fakePlan(t, fake.NewCluster(3, true))
			plan.Rate, plan.Warmup, plan.Migrate, plan.Duration = 2000, warmup, 0, time.Second/2
			opened := 0
			d.Begins = func(load request.Load) {
				if len(load.Streams) == OpenStreams {
					opened++
				}
			}
			d.Fail = func(r *request.Request) string {
				if opened == 2 || opened == 1 && warmup == 0 {
					frames = append(frames, string(r.Frame))
				}
				return ""
			}
			mustRun(t, t.Context(), plan)
		})
		return frames
	}
	with, without := measured(t, time.Second/4), measured(t, 0)
	if len(with) < 500 || !slices.Equal(with, without) {
		t.Errorf("%d requests measured after a warm-up, %d without: they must be the same", len(with), len(without))
	}
}

const insertingSpec = `
name: inserting
keys: 500
popularity: {kind: latest}
value_size: "64"
families:
  - name: key
    key: "k:%d"
operations:
  - {command: GET, weight: 50}
  - {command: SET, weight: 50, insert: true, name: INSERT}
`

func TestInsertedKeysAreRemoved(t *testing.T) {
	testkit.Long(t)
	for _, closed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, false)
			plan, d := fakePlan(t, c)
			if closed {
				plan.Rate, plan.Arrival = 0, workloads.Closed
			}
			spec, err := workloads.Parse("inserting.yaml", []byte(insertingSpec))
			if err != nil {
				t.Fatal(err)
			}
			if plan.Workload, err = spec.Compile(workloads.Options{Seed: 1, Prefix: plan.Prefix, Streams: plan.Streams()}); err != nil {
				t.Fatal(err)
			}
			most := 0
			d.Begins = func(request.Load) { most = max(most, c.Keys()) }
			mustRun(t, t.Context(), plan)
			if left := c.Keys(); left != 0 || most < 1000 {
				t.Errorf("closed loop %v: %d keys left after a peak of %d; want 0 after at least 1000", closed, left, most)
			}
		})
	}
}

func TestAnInterruptedPreloadIsNoError(t *testing.T) {
	for _, fails := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			plan, d := fakePlan(t, fake.NewCluster(2, false))
			plan.PreloadRate = new(500.0)
			d.RoundTrip = 2 * plan.Drain // so that requests are cut off
			d.Fail = func(r *request.Request) string {
				if fails && r.Stream == request.PreloadStream && r.Seq == 1 {
					return "OOM"
				}
				return ""
			}
			ctx, interrupt := context.WithCancelCause(t.Context())
			time.AfterFunc(3*time.Second, func() {
				interrupt(errors.New("interrupted"))
			})
			d.Begins = func(request.Load) {
				if ctx.Err() != nil {
					d.RoundTrip = 0
				}
			}
			var summary strings.Builder
			if err := report.Summary(&summary, mustRun(t, ctx, plan), report.Options{}); err != nil {
				t.Fatal(err)
			}
			for text, want := range map[string]bool{"Verdict: interrupted": !fails, "ERRORS": fails, "preloaded keys failed": fails} {
				if strings.Contains(summary.String(), text) != want {
					t.Errorf("want %q: %t\n%s", text, want, &summary)
				}
			}
		})
	}
}
