package compare

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

func flat(count int64, micros float64) results.Latency {
	return results.Latency{Count: count, Min: micros, Mean: micros, P50: micros, P90: micros, P95: micros, P99: micros, P999: micros, Max: micros}
}

// withParts gives a run two phases, two commands and two iterations. The one with a name is 100 times as slow as the run.
func withParts(slow string) func(*results.Record) {
	return func(r *results.Record) {
		usual := r.Totals.Response.P99
		times := func(name string) results.Latency {
			if name == slow {
				return flat(2000, 100*usual)
			}
			return flat(2000, usual)
		}
		r.Totals.Iterations = &results.Iterations{All: results.Iteration{Completed: 4000, Duration: flat(4000, usual)}, Dispersion: 1}
		for _, name := range []string{"calm", "peak"} {
			totals := results.Totals{Requests: 2000, Succeeded: 2000, Seconds: 1, OpsPerSec: 2000, Response: times(name)}
			r.Phases = append(r.Phases, results.MeasuredPhase{Name: name, Totals: totals, Operations: []results.Operation{{Name: "GET"}, {Name: "SET"}}})
		}
		for _, name := range []string{"GET", "SET"} {
			r.Operations = append(r.Operations, results.Operation{Name: name, Requests: 2000, OpsPerSec: 1000, Response: times(name)})
		}
		for _, name := range []string{"login", "browse"} {
			r.Totals.Iterations.ByName = append(r.Totals.Iterations.ByName, results.Iteration{Name: name, Completed: 2000, Duration: times(name)})
		}
	}
}

func runWith(change ...func(*results.Record)) *results.Record {
	return changed(side("A", 1, 1), 1, change...).Runs[0].Record
}

func TestASlowPartFailsOnlyItsOwnGate(t *testing.T) {
	metrics := map[string]string{"calm": "p99", "peak": "p99", "GET": "p99", "SET": "p99", "login": "iteration.p99", "browse": "iteration.p99"}
	for slow := range metrics {
		c, err := Compare([]Side{changed(side("A", 5, 1), 5, withParts("")), changed(side("B", 5, 1), 5, withParts(slow))}, Options{OnlyPrimary: true})
		if err != nil {
			t.Fatal(err)
		}
		for name, metric := range metrics {
			gates := gatesOf(t, strings.ToUpper(name)+": "+metric+" < 5ms", name+":"+metric+"<+100%")
			want := gate.Held
			if name == slow {
				want = gate.Broken
			}
			for _, got := range append(c.Judge(gates), JudgeRun(gates[:1], runWith(withParts(slow)))...) {
				if got.Outcome != want {
					t.Errorf("%s is slow: %q is %s, want %s: %s", slow, got.Gate, got.Outcome, want, got.Why)
				}
			}
		}
	}
}

func TestAGateOnTheWholeRunNamesThePhaseBeyondItsLimit(t *testing.T) {
	for slow, named := range map[string]bool{"peak": true, "SET": false} {
		c := comparison(t, changed(side("A", 5, 1), 5, withParts("")), changed(side("B", 5, 1), 5, withParts(slow)))
		gates := gatesOf(t, "p99 < 5ms", "p99 < +100%")
		for _, got := range append(c.Judge(gates), JudgeRun(gates[:1], runWith(withParts(slow)))...) {
			if got.Outcome != gate.Held || strings.Contains(got.Why, `phase "peak"`) != named {
				t.Errorf("%s is slow: %q is %s: %s", slow, got.Gate, got.Outcome, got.Why)
			}
		}
	}
}

func TestAPhaseInheritsNoBacklog(t *testing.T) {
	rec := runWith(withParts(""), openLoop, func(r *results.Record) {
		r.Verdict.Status = results.ShortOffered
		r.Phases[1].Offered = 2000
		r.Phases[1].Totals.ErrorKinds = map[string]int64{"unsent": 500}
	})
	got := JudgeRun(gatesOf(t, "calm: p99 < 5ms", "peak: p99 < 5ms", "GET: p99 < 5ms"), rec)
	if outcomes := lists.Map(got, func(r gate.Result) string { return r.Outcome }); !slices.Equal(outcomes, []string{gate.Held, gate.CannotTell, gate.CannotTell}) {
		t.Errorf("got %+v", got)
	}
}

func TestGatesOnPartsThatAreMissing(t *testing.T) {
	rec := runWith(withParts(""), func(r *results.Record) { r.Phases[0].Name = "SET" })
	for text, why := range map[string]string{
		"GTE: p99 < 1s":   `want "SET", "peak", "GET" or "SET"`,
		"SET: p99 < 1s":   "rename one",
		"login: p99 < 1s": "is an iteration",
		"GET: hits > 1%":  "is a command",
		"GTE: errors < 1": "no phase, command or iteration",
	} {
		if got := JudgeRun(gatesOf(t, text), rec)[0]; got.Outcome != gate.CannotTell || !strings.Contains(got.Why, why) {
			t.Errorf("%q is %s: %s", text, got.Outcome, got.Why)
		}
	}
	for _, text := range []string{"peak: cpu < 1us", "peak: p9 < 1s", ": p99 < 1s", "p99 < 1s: peak", "peak:"} {
		if _, err := ParseGate(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestAGateOnAPhaseThatNeverBeganNamesTheEarlyEnd(t *testing.T) {
	rec := runWith(withParts(""), func(r *results.Record) {
		r.Partial = "interrupted"
		r.Phases = r.Phases[:1]
	})
	if got := JudgeRun(gatesOf(t, "peak: p99 < 1s"), rec)[0]; got.Outcome != gate.CannotTell || !strings.Contains(got.Why, `ended early, before "peak"`) {
		t.Errorf("the gate is %s: %s", got.Outcome, got.Why)
	}
}

func TestAGateAcceptsOnlyTheErrorsOfItsPart(t *testing.T) {
	// Ten GETs fail in the calm phase, and ten SETs in the peak. All are steps of the login.
	rec := runWith(withParts(""), func(r *results.Record) {
		r.Verdict.Status = results.Errors
		r.Totals.Errors = 20
		r.Totals.Iterations.ByName[0].Failed = 20
		for i := range 2 {
			r.Operations[i].Errors = 10
			r.Phases[i].Totals.Errors = 10
			r.Phases[i].Operations[i].Errors = 10
		}
	})
	for parts, want := range map[string]bool{
		"GET": false, "peak": false, "peak SET": false, "browse": false, "GTE": false,
		"GET SET": true, "calm peak": true, "calm SET": true, "login": true,
	} {
		texts := lists.Map(strings.Fields(parts), func(name string) string {
			if name == "login" || name == "browse" {
				return name + ": iteration.failed < 5%"
			}
			return name + ": errors < 5%"
		})
		gates := gatesOf(t, append(texts, "p99 < 1s")...)
		judged := JudgeRun(gates, rec)
		if speed := judged[len(texts)]; AcceptsErrors(gates, rec) != want || (speed.Outcome == gate.Held) != want {
			t.Errorf("gates on %s: errors accepted: %t, and the gate on speed is %s; want %t", parts, AcceptsErrors(gates, rec), speed.Outcome, want)
		}
	}
}

func TestAGateOfASuiteJudgesTheTestsWithItsPart(t *testing.T) {
	test := func(command string) Test {
		sends := func(r *results.Record) {
			r.Operations = []results.Operation{{Name: command, Requests: 1000, Response: r.Totals.Response}}
		}
		return Test{Name: command, Sides: []Side{changed(side("A", 5, 1), 5, sends), changed(side("B", 5, 1), 5, sends)}}
	}
	tests := []Test{test("GET"), test("SET")}
	if got := suiteOf(t, tests, "get: p99 < 1s").Gates; len(got) != 1 || got[0].Test != "GET" || got[0].Outcome != gate.Held {
		t.Errorf("got %+v", got)
	}
	for _, run := range tests[0].Sides[1].Runs {
		run.Record.Name = "redis-benchmark-get_100"
	}
	if got := suiteOf(t, tests, "GET_100: p99 < 1s").Gates; len(got) != 1 || got[0].Outcome != gate.Held {
		t.Errorf("the name of a test: got %+v", got)
	}
	if _, err := Suite(tests, Options{Gates: gatesOf(t, "INCR: p99 < 1s")}); err == nil {
		t.Error("a gate that no test has was accepted")
	}
	interrupted := append(tests, Test{Name: "INCR", Sides: []Side{{Name: "A"}, {Name: "B"}}})
	if got := suiteOf(t, interrupted, "INCR: p99 < 1s").Gates; len(got) != 1 || got[0].Outcome != gate.CannotTell {
		t.Errorf("a test without runs: got %+v", got)
	}
}

func TestAnOutageInTheLullOfAPhasePassesNoGate(t *testing.T) {
	for slots, want := range map[int]string{16384: gate.CannotTell, 0: gate.Held} {
		rec := runWith(withParts(""), func(r *results.Record) {
			r.Nodes = []results.Node{{Addr: "a:1", Slots: slots}}
			r.Events = []results.Event{{
				Kind: "stop", Target: "a:1", Seconds: 1, Outcome: results.EventDone, Outage: &results.Outage{},
				During: &results.Window{Requests: 500, Seconds: 2},
			}}
		})
		if got := JudgeRun(gatesOf(t, "downtime < 500ms"), rec)[0]; got.Outcome != want {
			t.Errorf("a node with %d slots: got %+v, want %s", slots, got, want)
		}
	}
}

func TestPhasesAreNotHeldAgainstALongerDuration(t *testing.T) {
	rec := runWith(withParts(""), func(r *results.Record) {
		r.Config.DurationSeconds = 10 // for an event
		r.Totals.WindowSeconds = 2
		r.Pacing = &results.Pacing{OfferedPerSec: 2000, Offered: 4000, Sent: 4000}
	})
	if got := JudgeRun(gatesOf(t, "calm: p99 < 5ms"), rec)[0]; got.Outcome != gate.Held {
		t.Errorf("got %+v", got)
	}
}
