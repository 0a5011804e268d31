package compare

import (
	"cmp"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// failover gives a run an outage of 3 s, with 5 failed requests and 2 lost writes.
func failover(r *results.Record) {
	r.Totals.Requests = 1000
	r.Totals.Errors = 5
	r.Events = []results.Event{{
		Outcome: results.EventDone, Unavailable: new(3.0), PauseMillis: new(3100.0), Successor: "replica",
		During: &results.Window{Requests: 900, MaxUS: new(2e6)}, Outage: &results.Outage{LostWrites: new(int64(2))},
	}}
	r.Integrity = &results.Integrity{Keys: 100, Lost: 2, LostToEvents: 2}
}

func gatesOf(t *testing.T, texts ...string) []Gate {
	t.Helper()
	gates, err := ParseGates(texts)
	if err != nil {
		t.Fatal(err)
	}
	return gates
}

func TestGatesOfAFailover(t *testing.T) {
	type want = map[string]string // the outcome, or the reason why there is none
	for name, c := range map[string]struct {
		change func(*results.Record)
		want   want
	}{
		"as planned": {func(*results.Record) {}, want{
			"downtime < 3s": gate.Broken, "downtime <= 3s": gate.Held, "pause < 4s": gate.Held, "lost-writes < 1": gate.Broken, "lost-writes <= 2": gate.Held,
			"errors < 1": gate.Broken, "errors < 6": gate.Held, "errors < 0.01": gate.Held, "errors < 0%": gate.Broken, "during.max < 1s": gate.Broken,
			"during.p99 < 1h": gate.NotMeasured, "lost < 1": gate.NotMeasured, "skew < 9": gate.NotMeasured,
		}},
		"unplanned": {func(r *results.Record) { r.Verdict.Status = results.Errors }, want{"downtime < 1s": gate.Broken, "downtime < 4s": gate.Held}},
		"under heavy noise": {func(r *results.Record) {
			r.Environment.OthersShare = 0.9
			r.Environment.Waits = &results.CPUWaits{OthersShare: 0.7}
		}, want{"downtime < 2s": gate.Broken, "pause < 2s": gate.Broken, "downtime < 2.9s": gate.InDoubt}},
		"unnoticed": {func(r *results.Record) { r.Events[0].Unavailable = nil }, want{"downtime < 100ms": gate.Held, "downtime < 1ms": gate.InDoubt}},
		"unfinished": {func(r *results.Record) { r.Events[0].Outage.Unfinished = true },
			want{"downtime < 1m": gate.OnlyLowerBound, "pause < 1m": gate.OnlyLowerBound, "downtime < 1s": gate.Broken}},
		"a second one is not reached": {func(r *results.Record) { r.Events = append(r.Events, results.Event{Outcome: results.EventNotReached}) },
			want{"downtime < 1m": gate.OnlyLowerBound, "lost-writes < 9": gate.OnlyLowerBound}},
		"no event":        {func(r *results.Record) { r.Events = nil }, want{"downtime < 1m": gate.NotMeasured}},
		"no read-back":    {func(r *results.Record) { r.Integrity = nil }, want{"lost-writes < 9": gate.NotMeasured}},
		"no key to read":  {func(r *results.Record) { r.Integrity = &results.Integrity{} }, want{"lost-writes < 9": gate.NotMeasured}},
		"unreadable keys": {func(r *results.Record) { r.Integrity.Unchecked = 1 }, want{"lost-writes < 9": gate.OnlyLowerBound}},
		"unserved slots":  {func(r *results.Record) { r.Events[0].Outage.LostWrites = nil }, want{"lost-writes < 9": gate.OnlyLowerBound}},
		"a partition":     {func(r *results.Record) { r.Events[0].Outage.SplitWrites = new(int64(40)) }, want{"lost-writes < 9": gate.Broken}},
		"timeouts": {func(r *results.Record) {
			r.Totals.Response = results.Latency{Count: 1000, Mean: 9e3, P95: 300, Max: 1e6, LowerBounds: 1e6}
			r.Undisturbed = &results.Undisturbed{Response: results.Latency{Count: 900, Max: 400}}
		}, want{"undisturbed.max < 2s": gate.OnlyLowerBound, "max < 2s": gate.OnlyLowerBound, "mean < 2s": gate.OnlyLowerBound, "p95 < 1ms": gate.Held}},
	} {
		rec := changed(side("A", 1, 1), 1, failover, c.change).Runs[0].Record
		for text, want := range c.want {
			if got := JudgeRun(gatesOf(t, text), rec)[0]; cmp.Or(got.Reason, got.Outcome) != want {
				t.Errorf("%s: %s; want %s", name, gate.Text(got), want)
			}
		}
	}
}

func TestGatesOnMetricsWithoutARow(t *testing.T) {
	other := changed(side("B", 20, 1), 20, failover)
	other.Runs[7].Record.Events[0].Unavailable = new(60.0)
	c := comparison(t, changed(side("A", 20, 1), 20, failover), other)
	for text, want := range map[string]string{
		"downtime < -10%": gate.Broken, "downtime < 2m": gate.Held, "downtime < 50s": gate.Broken,
		"lost-writes < 40": gate.Broken, "lost-writes <= 40": gate.Held, "errors < 100": gate.Broken, "errors <= 0.5%": gate.Held,
	} {
		if got := c.Judge(gatesOf(t, text))[0]; got.Outcome != want {
			t.Errorf("%s; want %s", gate.Text(got), want)
		}
	}
}
