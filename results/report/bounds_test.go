package report

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// neverBack returns a run whose node stayed away, with the keys that it held.
func neverBack() *results.Record {
	rec := outage()
	rec.Events[0].Outage.Unfinished = true
	rec.Events[0].Outage.LostWrites = nil
	rec.Integrity = &results.Integrity{Keys: 309, Unchecked: 309}
	rec.Totals.AtLeast = 4244
	rec.Totals.Response.LowerBounds = results.LowerBounds(rec.Totals.Response.P99)
	return rec
}

func judged(t *testing.T, rec *results.Record, texts ...string) *results.Record {
	t.Helper()
	gates, err := compare.ParseGates(texts)
	if err != nil {
		t.Fatal(err)
	}
	rec.Gates = compare.JudgeRun(gates, rec)
	return rec
}

func TestBoundsDoNotLookExact(t *testing.T) {
	for format, wants := range map[string][]string{
		"csv-summary": {",3.8418,", "downtime_s:at_least", "tail_is_lower_bound outage_unfinished writes_unchecked"},
		output.JSON:   {"tail_is_lower_bound", "outage_unfinished", "writes_unchecked"},
		output.Table:  {"downtime – ≥3.84 s†", "lost writes 0 of 1,401 moved keys unknown"},
	} {
		var out strings.Builder
		err := WriteRuns(&out, format, []*results.Record{full(), neverBack()}, []string{"a", "b"}, Options{Width: 200})
		for _, want := range wants {
			if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
				t.Errorf("%s: %v; want %q in:\n%.1500s", format, err, want, &out)
			}
		}
	}
	rows := sideBySideTable([]*results.Record{full(), neverBack()}, []string{"a", "b"}).Rows
	if !slices.Contains(slices.Concat(rows...), "≥807 µs") {
		t.Errorf("want p99 as a bound without a ratio in %q", rows)
	}
}

func TestNoKeyIsCalledSafeUnread(t *testing.T) {
	for _, integrity := range []*results.Integrity{nil, {Slots: 5}, {Keys: 9, Unchecked: 1}} {
		rec := full()
		rec.Integrity = integrity
		if text := summary(t, rec, Options{}); strings.Contains(text, "no key lost") {
			t.Errorf("%+v:\n%s", integrity, text)
		}
	}
}

func TestSlowLastRequests(t *testing.T) {
	for _, c := range []struct {
		requests int64
		seconds  float64
		outcome  string
		warns    bool
	}{
		{200, 6, gate.CannotTell, true},
		{200, 0.39, gate.CannotTell, true},
		{200, 0.37, gate.CannotTell, false},
		{200, 0.21, gate.Held, false},
		{0, 6, gate.Held, false}, // a load that ends by its duration
	} {
		rec := &results.Record{Totals: results.Totals{Requests: 200, Succeeded: 200, Late: 10, WindowSeconds: 0.19, OpsPerSec: 1000, Seconds: c.seconds}}
		rec.Config.Requests = c.requests
		got := judged(t, rec, "throughput > 900").Gates[0]
		if codes := assess.Run(rec).Notices().Codes(); got.Outcome != c.outcome || slices.Contains(codes, "slow_last_requests") != c.warns {
			t.Errorf("%+v: got %s and %q", c, got.Outcome, codes)
		}
	}
}

func TestGatedOutageFitsTheScreen(t *testing.T) {
	rec := judged(t, neverBack(), "downtime < 30s", "lost-writes < 1")
	text := summary(t, rec, Options{Path: "runs/x/run.json", Page: "runs/x/report.html", Height: 24})
	if strings.Count(text, "\n") > 23 || strings.Count(text, "Gate ") != 2 || !strings.Contains(text, "≥3.84 s") {
		t.Errorf("want the outage and both gates in 23 lines:\n%s", text)
	}
}
