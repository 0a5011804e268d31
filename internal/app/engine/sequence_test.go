package engine

import (
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/events"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results"
)

// openEnded returns the plan of a light load that was given no length.
func openEnded(t *testing.T, c *fake.Cluster, texts ...string) *Plan {
	plan := eventPlan(t, c, texts...)
	plan.Rate = 100
	plan.Extends = true
	plan.PauseProbe = NoPauseProbes
	plan.Hooks.Folder = t.TempDir()
	return plan
}

// noticeText returns the text of a record's first notice with a code, or "".
func noticeText(rec *results.Record, code notice.Code) string {
	for _, n := range rec.Notices {
		if n.Code == code {
			return n.Text
		}
	}
	return ""
}

// checkTimes compares the beginnings of a run's events, and its length, with what they should be.
func checkTimes(t *testing.T, rec *results.Record, length float64, begins ...float64) {
	t.Helper()
	const polling = 0.5 // by which a step may begin late, together with those before it
	for i, want := range begins {
		if e := rec.Events[i]; e.Outcome != results.EventDone || e.AtSeconds < want-0.01 || e.AtSeconds > want+polling {
			t.Errorf("%q: %s at %.2f s, want at %g s", e.Text, e.Outcome, e.AtSeconds, want)
		}
	}
	if got := rec.Config.DurationSeconds; math.Abs(got-length) > polling {
		t.Errorf("the load lasted %.2f s, want %g s", got, length)
	}
}

func TestStepsFollowOneAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		c.MoveTook = time.Second
		c.ChecksTook = 0
		plan := openEnded(t, c, "migrate slots=20", "at=during command node=0 run=ECHO", "command node=1 run=ECHO", "at=next+10s command node=2 run=ECHO")
		rec := mustRun(t, t.Context(), plan)
		checkTimes(t, rec, 39, 3, 3, 26, 36)
		if !rec.Config.UntilEvents || len(rec.Verdict.Reasons) > 0 || noticeText(rec, "event_late") != "" {
			t.Errorf("until_events %t, verdict %+v, notices %v", rec.Config.UntilEvents, rec.Verdict, rec.Notices)
		}
	})
}

func TestKilledNodeIsStartedWithoutWaitingForCalm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rec := mustRun(t, t.Context(), openEnded(t, fake.NewCluster(3, true), "kill node=1", "start node=1"))
		if start := rec.Events[1]; start.Outcome != results.EventDone || start.AtSeconds > 6.5 || noticeText(rec, "event_not_calm") != "" {
			t.Errorf("start: %s at %g s, notices %v", start.Outcome, start.AtSeconds, rec.Notices)
		}
	})
}

func TestFailedStepSkipsTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		c.MigrateErr = errPlanned
		rec := mustRun(t, t.Context(), openEnded(t, c, "migrate slots=2", "kill node=1", "at=1m start node=1"))
		if kill, start := rec.Events[1], rec.Events[2]; kill.Outcome != results.EventNotReached || start.Outcome != results.EventNotReached || len(c.Dead) > 0 {
			t.Errorf("after a failure, kill is %s and start is %s", kill.Outcome, start.Outcome)
		}
		if rec.Totals.Seconds > 70 || !strings.Contains(noticeText(rec, "event_skipped"), `after "migrate slots=2"`) {
			t.Errorf("the load lasted %g s, with the notices %v", rec.Totals.Seconds, rec.Notices)
		}
	})
}

func TestEventsThatEndInTimeChangeNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fixed := openEnded(t, fake.NewCluster(3, true), "at=1s migrate slots=10")
		fixed.Extends = false
		want := mustRun(t, t.Context(), fixed)
		got := mustRun(t, t.Context(), openEnded(t, fake.NewCluster(3, true), "at=1s migrate slots=10"))
		if *got.Sent != *want.Sent || got.Config.DurationSeconds != 2 || got.Config.PlannedSeconds != 0 || got.Config.UntilEvents {
			t.Errorf("sent %+v in %g s, want %+v in 2 s", got.Sent, got.Config.DurationSeconds, want.Sent)
		}
	})
}

func TestLoadWaitsForAMigration(t *testing.T) {
	for name, c := range map[string]struct {
		launched, byFlag, fixed bool
		takes                   time.Duration
		length                  float64
	}{
		"an event":                   {launched: true, takes: 20 * time.Second, length: 24},
		"with --duration":            {launched: true, fixed: true, takes: 20 * time.Second, length: 2},
		"--migrate, existing":        {byFlag: true, takes: 20 * time.Second, length: 24},
		"--migrate, local":           {launched: true, byFlag: true, takes: 20 * time.Second, length: 2},
		"for no more than the limit": {launched: true, takes: time.Hour, length: 2 + events.Overtime.Seconds()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := fake.NewCluster(3, c.launched)
				cluster.MoveTook = c.takes
				plan := openEnded(t, cluster, "at=1s migrate slots=1")
				plan.Rate = 20
				plan.Extends = !c.fixed
				if c.byFlag {
					plan.Events = nil
					plan.Migrate = 1
				}
				rec := mustRun(t, t.Context(), plan)
				checkTimes(t, rec, c.length, 1)
				if prolonged := c.length > 2; (rec.Config.PlannedSeconds == 2) != prolonged {
					t.Errorf("planned_seconds is %g", rec.Config.PlannedSeconds)
				}
			})
		})
	}
}

func TestLateEventIsReported(t *testing.T) {
	for takes, want := range map[time.Duration]string{
		1900 * time.Millisecond: "",
		4 * time.Second:         `"at=2s migrate slots=1" began 3.00 s late, since it had to wait for "at=1s migrate slots=1"`,
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, true)
			c.MoveTook = takes
			rec := mustRun(t, t.Context(), openEnded(t, c, "at=1s migrate slots=1", "at=2s migrate slots=1"))
			if got := noticeText(rec, "event_late"); (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("after a migration of %s: %q, want %q", takes, got, want)
			}
		})
	}
}

func TestImpossibleSequencesAreRefused(t *testing.T) {
	for want, texts := range map[string][]string{
		"at=during needs an event before it": {"at=during kill node=0"},
		"both change slots, nodes or roles":  {"migrate slots=1", "at=during command node=0 run=ECHO", "at=during add-node"},
		"Only exec can reach a node":         {"exec true", "migrate slots=1 to=3"},
		"binary=":                            {"kill node=0 for=1s binary=/no/such/server"},
		"syntax error":                       {"exec echo 'x"},
		"node 0 still owns":                  {"remove-node node=0"},
	} {
		if _, err := DryRun(t.Context(), *openEnded(t, fake.NewCluster(3, true), texts...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", texts, err, want)
		}
	}
}

// TestOutageAfterAProgram takes a node away at some time after a program, which itself takes no time on the fake clock.
func TestOutageAfterAProgram(t *testing.T) {
	for name, c := range map[string]struct {
		after, lasts time.Duration
		causedBy     int
		verdict      string
	}{
		"before the calm":    {after: 2 * time.Second, lasts: 2 * time.Second, causedBy: 1, verdict: results.Valid},
		"never served again": {after: 2 * time.Second, lasts: time.Hour, causedBy: 1, verdict: results.Errors},
		"after the calm":     {after: 6 * time.Second, lasts: 2 * time.Second, verdict: results.Errors},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := fake.NewCluster(3, true)
				plan := openEnded(t, cluster, "at=1s exec true")
				plan.Extends = false
				plan.Duration = 12 * time.Second
				setDead := func(dead bool) {
					cluster.Lock()
					defer cluster.Unlock()
					cluster.Dead[1] = dead
				}
				var back *time.Timer
				plan.Hooks.Log = func(string) { // the step begins
					time.AfterFunc(c.after, func() { setDead(true) })
					back = time.AfterFunc(c.after+c.lasts, func() { setDead(false) })
				}
				rec := mustRun(t, t.Context(), plan)
				back.Stop()
				if len(rec.Events) != 2 || rec.Events[c.causedBy].Outage == nil || rec.Events[c.causedBy].CausedBy != c.causedBy {
					t.Fatalf("events %+v", rec.Events)
				}
				if served := c.verdict == results.Valid; served && (rec.Integrity == nil || rec.Integrity.Slots != int(cluster.Owners.Count())) {
					t.Errorf("not all slots were read back: %+v", rec.Integrity)
				}
				if rec.Verdict.Status != c.verdict || (noticeText(rec, "node_outage") == "") != (c.causedBy > 0) {
					t.Errorf("verdict %+v, notices %v", rec.Verdict, rec.Notices)
				}
			})
		})
	}
}

// TestStallAfterAProgram freezes the cluster a second after a program, so that requests wait and none fails.
// No probe runs, so only the load shows that.
func TestStallAfterAProgram(t *testing.T) {
	for lasts, isOutage := range map[time.Duration]bool{200 * time.Millisecond: false, 1500 * time.Millisecond: true} {
		synctest.Test(t, func(t *testing.T) {
			cluster := fake.NewCluster(3, true)
			plan, driver := fakePlan(t, cluster)
			plan.Rate = 300
			plan.Migrate = 0
			plan.Warmup = 0
			plan.Extends = true
			plan.Events = parseEvents(t, "at=1s exec true")
			plan.PauseProbe = NoPauseProbes
			plan.Hooks.Folder = t.TempDir()
			var due atomic.Bool
			plan.Hooks.Log = func(line string) {
				if strings.HasPrefix(line, "step") {
					time.AfterFunc(time.Second, func() { due.Store(true) })
				}
			}
			driver.Stall = func(time.Time) time.Duration {
				if due.Swap(false) {
					return lasts
				}
				return 0
			}
			rec := mustRun(t, t.Context(), plan)
			if !isOutage {
				if len(rec.Events) != 1 {
					t.Errorf("after a stall of %s: events %+v", lasts, rec.Events)
				}
				return
			}
			if len(rec.Events) != 2 || rec.Events[1].CausedBy != 1 || rec.Totals.Errors > 0 {
				t.Fatalf("%d errors, events %+v", rec.Totals.Errors, rec.Events)
			}
			if got := lists.ValueOr(rec.Events[1].Unavailable, 0); math.Abs(got-lasts.Seconds()) > 0.05 {
				t.Errorf("the downtime is %g s, want %s", got, lasts)
			}
		})
	}
}
