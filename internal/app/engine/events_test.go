package engine

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// parseEvents parses the texts of events.
func parseEvents(t *testing.T, texts ...string) []timeline.Event {
	t.Helper()
	list := make([]timeline.Event, len(texts))
	for i, text := range texts {
		var err error
		if list[i], err = timeline.Parse(text); err != nil {
			t.Fatal(err)
		}
	}
	return list
}

// eventPlan returns the plan of a run with the given events. The run lasts two
// seconds and sends 2000 requests a second.
func eventPlan(t *testing.T, c *fake.Cluster, texts ...string) *Plan {
	plan, _ := fakePlan(t, c)
	plan.Rate, plan.Migrate, plan.Warmup, plan.Events = 2000, 0, 0, parseEvents(t, texts...)
	return plan
}

func TestKilledNodeComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan := eventPlan(t, c, "at=500ms kill node=1 for=400ms")
		rec := mustRun(t, t.Context(), plan)
		if rec.Partial != "" || rec.Verdict.Status == results.Errors {
			t.Errorf("partial %q, verdict %+v", rec.Partial, rec.Verdict)
		}
		if len(rec.Events) != 1 {
			t.Fatalf("events %+v", rec.Events)
		}
		e := rec.Events[0]
		if e.Outcome != results.EventDone || e.AtSeconds < 0.45 || e.AtSeconds > 0.55 || e.Seconds < 0.4 || e.Seconds > 0.5 ||
			e.Target != "127.0.0.1:7001" || e.Before == nil || e.After == nil {
			t.Fatalf("event %+v", e)
		}
		if e.Before.Errors != 0 || e.After.Errors != 0 || e.During.Errors < 100 || e.During.Errors != rec.Totals.Errors {
			t.Errorf("errors before %d, during %d, after %d, in all %d", e.Before.Errors, e.During.Errors, e.After.Errors, rec.Totals.Errors)
		}
		if e.PauseMillis == nil || *e.PauseMillis < 390 || *e.PauseMillis > 500 || *e.PauseBefore > 50 {
			t.Errorf("pause %v, before %v", e.PauseMillis, e.PauseBefore)
		}
		// All keys of the node are lost, except for those that were
		// written again.
		if i := rec.Integrity; i == nil || i.Lost == 0 || i.LostToEvents != i.Lost || i.Doubled != 0 {
			t.Errorf("integrity %+v", i)
		}
	})
}

// TestStartWaitsForTheKill starts a node while its process is still ending.
func TestStartWaitsForTheKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		c.SignalTook = 300 * time.Millisecond
		rec := mustRun(t, t.Context(), eventPlan(t, c, "at=500ms kill node=1", "at=600ms start node=1"))
		if start := rec.Events[1]; start.Outcome != results.EventDone || start.AtSeconds < 0.75 || c.Dead[1] {
			t.Errorf("want a start after the kill has ended at 0.8 s; got %+v, and the cluster's log %q", start, c.Log)
		}
	})
}

func TestKilledNodeStaysAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		rec := mustRun(t, t.Context(), eventPlan(t, c, "at=1s kill node=1"))
		e := rec.Events[0]
		if rec.Partial != "" || e.After != nil || e.During.Errors == 0 || e.Seconds < 0.9 || e.Seconds > 1.1 {
			t.Errorf("partial %q, event %+v", rec.Partial, e)
		}
		if i := rec.Integrity; i.Lost != 0 || i.Unknown == 0 || !strings.Contains(i.Note, "down") {
			t.Errorf("integrity %+v: want unreadable keys as unknown, not as lost", i)
		}
	})
}

// TestNodeJoinsAndLeaves adds a node, moves slots to it and back, and removes
// it. No write may be lost.
func TestNodeJoinsAndLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(2, true)
		plan := eventPlan(t, c, "at=200ms add-node", "at=300ms migrate slots=150 to=2", "at=700ms stop node=0 for=100ms",
			"at=1s migrate slots=all from=2 to=all", "at=1500ms remove-node node=2", "at=1600ms command node=0 run='CONFIG SET a b'")
		rec := mustRun(t, t.Context(), plan)
		if rec.Partial != "" || rec.Totals.Errors != 0 || len(rec.Events) != 6 || len(rec.Migrations) != 2 || len(rec.Nodes) != 3 {
			t.Fatalf("partial %q, %d errors, events %+v", rec.Partial, rec.Totals.Errors, rec.Events)
		}
		for _, e := range rec.Events {
			if e.Outcome != results.EventDone || e.Before == nil || e.During == nil || e.After == nil {
				t.Errorf("event %+v", e)
			}
		}
		if m := rec.Migrations; m[0].Slots != 150 || m[1].Slots != 150 {
			t.Errorf("migrations %+v", m)
		}
		if i := rec.Integrity; i.Lost+i.Doubled+i.Unknown != 0 || i.Keys == 0 || c.Owners.Slots(2) != 0 {
			t.Errorf("integrity %+v, %d slots", i, c.Owners.Slots(2))
		}
		for _, want := range []string{"stop node 0", "continue node 0", "remove node 2", "node 0: CONFIG SET a b"} {
			if !slices.Contains(c.Log, want) {
				t.Errorf("%q is missing from the cluster's log: %q", want, c.Log)
			}
		}
	})
}

func TestEventsAreRefusedBeforeTheRun(t *testing.T) {
	for text, want := range map[string]string{
		"at=3s migrate slots=1":                   "after the end of the measurement",
		"at=1s migrate slots=9000":                "no node owns more than",
		"at=1s migrate slots=1 strategy=pushed":   `strategy "pushed"`,
		"at=1s stop node=7 for=1s":                "there is no node 7",
		"at=1s start node=1":                      "was not killed",
		"at=1s remove-node node=1":                "owns 5462 slots then",
		"at=1s replace-node node=1":               "cannot replace a node",
		"at=1s failover node=1":                   "cannot fail over",
		"at=1s plan file=/nowhere/plan.json":      "no such file",
		"at=1s migrate slots=0-5461 to=0":         "", // node 0 already owns all but one of these slots
		"at=1s migrate slots=0-9 to=0":            "already on the destination node",
		"at=1s migrate slots=5 from=0 to=nowhere": "there is no node nowhere",
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, true)
			_, err := Run(t.Context(), *eventPlan(t, c, text))
			var refused app.UsageError
			if want == "" && err == nil {
				return
			}
			if !errors.As(err, &refused) || want == "" || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want a refusal with %q", text, err, want)
			}
			if slices.ContainsFunc(c.Log, func(line string) bool { return strings.HasPrefix(line, "load") }) {
				t.Errorf("%s: load was sent although the run should have been refused", text)
			}
		})
	}
}

func TestAttachedTargetsRefuseIrreversibleEvents(t *testing.T) {
	testkit.Long(t)
	for text, want := range map[string]string{
		"at=1s kill node=1":                           "only local nodes",
		"at=1s stop node=1 for=1s":                    "only local nodes",
		"at=1s add-node":                              "cannot add and remove nodes",
		"at=1s command node=0 run='CONFIG SET a b'":   "the command that reverts this one",
		"at=1s save node=1":                           "add keep=yes",
		"at=1s rewrite node=1":                        "add keep=yes",
		"at=1s command node=0 run='PING' undo=none":   "",
		"at=1s migrate slots=all from=1 to=all":       "leaves 127.0.0.1:7001 without slots",
		"at=1s migrate slots=100 from=1 to=0":         "",
		"at=1s command node=0 run='A b' undo='A old'": "",
	} {
		synctest.Test(t, func(t *testing.T) {
			_, err := Run(t.Context(), *eventPlan(t, fake.NewCluster(3, false), text))
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", text, err, want)
			}
		})
	}
}

// TestAttachedTargetIsLeftAsItWasAfterEvents interrupts a run at several
// moments. Each time, the slots must return to their owners, and the effects of
// commands must be undone.
func TestAttachedTargetIsLeftAsItWasAfterEvents(t *testing.T) {
	testkit.LongButRaced(t)
	for _, interruptAt := range []time.Duration{0, 300 * time.Millisecond, 700 * time.Millisecond, 1250 * time.Millisecond, 1900 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, false)
			before := c.Owners.Clone()
			plan := eventPlan(t, c, "at=100ms command node=0 run='CONFIG SET a b' undo='CONFIG SET a old'",
				"at=200ms migrate slots=60 to=all from=1", "at=800ms migrate slots=0-29,200-200 to=2")
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			if interruptAt > 0 {
				time.AfterFunc(interruptAt, func() { cancel(errPlanned) })
			}
			rec := mustRun(t, ctx, plan)
			for s := range slot.DefaultCount {
				if before.Owner(slot.Slot(s)) != c.Owners.Owner(slot.Slot(s)) {
					t.Fatalf("interrupted at %s: slot %d is on node %d, was on %d", interruptAt, s, c.Owners.Owner(slot.Slot(s)), before.Owner(slot.Slot(s)))
				}
			}
			changed := slices.Index(c.Log, "node 0: CONFIG SET a b")
			if undone := slices.Index(c.Log, "node 0: CONFIG SET a old"); (undone > changed) != (changed >= 0) {
				t.Errorf("interrupted at %s: change at log index %d, undo at %d; want an undo after the change, or neither", interruptAt, changed, undone)
			}
			if left := plan.Pending.Lines(); len(left) != 0 || c.Keys() != 0 {
				t.Errorf("interrupted at %s: pending %q, %d keys", interruptAt, left, c.Keys())
			}
			if (rec.Partial == "") != (interruptAt == 0) {
				t.Errorf("partial %q", rec.Partial)
			}
		})
	}
}

// TestKeptSlotsStay runs events with and without keep=yes on an attached
// target. Slots that moved with keep=yes must stay at their new owner, and all
// others must return.
func TestKeptSlotsStay(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		want := c.Owners.Clone()
		for s := range slot.Slot(30) {
			want.SetOwner(s, 2)
		}
		plan := eventPlan(t, c, "at=200ms migrate slots=0-29 to=2 keep=yes", "at=800ms migrate slots=20-39 to=1")
		rec := mustRun(t, t.Context(), plan)
		if len(rec.Migrations) != 2 || rec.Partial != "" {
			t.Fatalf("partial %q, migrations %+v", rec.Partial, rec.Migrations)
		}
		for s := range slot.DefaultCount {
			if got := c.Owners.Owner(slot.Slot(s)); got != want.Owner(slot.Slot(s)) {
				t.Fatalf("slot %d is on node %d, want %d", s, got, want.Owner(slot.Slot(s)))
			}
		}
		if left := plan.Pending.Lines(); len(left) != 0 || c.Keys() != 0 {
			t.Errorf("pending %q, %d keys", left, c.Keys())
		}
	})
}

const goodPlan = `{"schema":1,"slots":16384,"nodes":[{"id":"0"},{"id":"1"},{"id":"","addr":""}],"moves":[{"start":0,"end":9,"from":0,"to":2},{"start":6000,"end":6000,"from":1,"to":0}]}`

func TestPlanFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "plan.json")
		if err := os.WriteFile(path, []byte(goodPlan), 0o644); err != nil {
			t.Fatal(err)
		}
		c := fake.NewCluster(3, true)
		rec := mustRun(t, t.Context(), eventPlan(t, c, "at=1s plan file="+path))
		if len(rec.Migrations) != 1 || rec.Migrations[0].Slots != 11 || c.Owners.Owner(9) != 2 || c.Owners.Owner(6000) != 0 {
			t.Errorf("migrations %+v", rec.Migrations)
		}
	})
}

// TestPlanFileOverAnOpenSlot checks that a run refuses to move a slot whose
// earlier migration is unfinished, even if only one of the two nodes reports
// it.
func TestPlanFileOverAnOpenSlot(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "plan.json")
		if err := os.WriteFile(path, []byte(goodPlan), 0o644); err != nil {
			t.Fatal(err)
		}
		c := fake.NewCluster(3, true)
		c.OpenSlots = map[int]string{1: "[9-<-0]"}
		_, err := Run(t.Context(), *eventPlan(t, c, "at=1s plan file="+path))
		if err == nil || !strings.Contains(err.Error(), "slot 9 is open") || !strings.Contains(err.Error(), "redis-cli --cluster fix ") {
			t.Errorf("%v", err)
		}
		c.OpenSlots = map[int]string{1: "[5000-<-0]"} // this slot is not in the plan
		mustRun(t, t.Context(), eventPlan(t, c, "at=1s plan file="+path))
	})
}

// TestFailedEventIsAnError checks that the run reports a failed event, and that
// the verdict depends on it.
func TestFailedEventIsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		c.MigrateErr = errPlanned
		rec := mustRun(t, t.Context(), eventPlan(t, c, "at=1s migrate slots=5"))
		if e := rec.Events[0]; e.Outcome != results.EventFailed || e.Error == "" || rec.Verdict.Status != results.Errors {
			t.Errorf("event %+v, verdict %+v", e, rec.Verdict)
		}
	})
}

// TestEventThatIsNotReached checks that an event after the end of the load is
// reported as not reached.
func TestEventThatIsNotReached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan := eventPlan(t, fake.NewCluster(3, true), "at=1500ms command node=0 run=PING")
		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		plan.Hooks.NewDriver = interruptedDriver(plan, func() { time.AfterFunc(time.Second, func() { cancel(errPlanned) }) })
		rec := mustRun(t, ctx, plan)
		if e := rec.Events[0]; e.Outcome != results.EventNotReached || e.Before != nil || rec.Partial != errPlanned.Error() {
			t.Errorf("event %+v, partial %q", e, rec.Partial)
		}
	})
}

// interruptedDriver returns a driver that calls begun when the measurement
// begins.
func interruptedDriver(plan *Plan, begun func()) func(*slot.Topology, Role) (request.Driver, error) {
	open := plan.Hooks.NewDriver
	return func(t *slot.Topology, role Role) (request.Driver, error) {
		d, err := open(t, role)
		if driver, ok := d.(*fake.Driver); ok {
			driver.Begins = func(load request.Load) {
				if len(load.Streams) == OpenStreams {
					begun()
				}
			}
		}
		return d, err
	}
}

// TestRunEndsWithItsEvents checks that, with UntilEvents, a run continues for
// two seconds after the last event and no longer.
func TestRunEndsWithItsEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan := eventPlan(t, fake.NewCluster(3, true), "at=500ms migrate slots=100")
		plan.UntilEvents, plan.Duration = true, time.Hour
		rec := mustRun(t, t.Context(), plan)
		if rec.Partial != "" || rec.Totals.Seconds < 2.5 || rec.Totals.Seconds > 4 || rec.Events[0].After.Samples < results.MinWindowSamples {
			t.Errorf("partial %q after %g s, events %+v", rec.Partial, rec.Totals.Seconds, rec.Events)
		}
		if len(rec.Verdict.Reasons) > 0 {
			t.Errorf("verdict %+v", rec.Verdict)
		}
	})
}

// TestEventsByShareOfRequests runs events that are due after a share of the
// requests, not after a fixed delay.
func TestEventsByShareOfRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan := eventPlan(t, fake.NewCluster(3, true), "at=25% command node=0 run=PING", "at=75% command node=1 run=PING")
		plan.Duration, plan.Requests = 0, 4000
		rec := mustRun(t, t.Context(), plan)
		if len(rec.Events) != 2 || rec.Events[0].AtSeconds < 0.4 || rec.Events[0].AtSeconds > 0.6 || rec.Events[1].AtSeconds < 1.4 || rec.Events[1].AtSeconds > 1.6 {
			t.Errorf("%+v", rec.Events)
		}
	})
}

func TestTooManyEvents(t *testing.T) {
	plan := Config{Events: make([]timeline.Event, timeline.MaxEvents+1)}
	if err := plan.Validate(); err == nil || !strings.Contains(err.Error(), "33 events") {
		t.Errorf("%v", err)
	}
}

func TestDistantSlotsGetTheTimeToReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(2, false)
		c.MoveTook = 2 * time.Second // two minutes for all
		plan, _ := fakePlan(t, c)
		plan.Cluster = distantCluster{Cluster: c, roundTrip: 600 * time.Millisecond}
		plan.PauseProbe = NoPauseProbes
		plan.Rate = 100
		if rec := mustRun(t, t.Context(), plan); len(rec.Harm) > 0 || rec.Migrations[0].Slots != plan.Migrate {
			t.Errorf("%d slots moved; harm: %q", rec.Migrations[0].Slots, rec.Harm)
		}
	})
}
