package trend

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

func TestAGateJudgesTheSeriesWithItsPart(t *testing.T) {
	sending := func(rec *results.Record, workload, command string) {
		rec.Name = workload
		rec.Config.Workload = map[string]any{"operations": []any{map[string]any{"command": command}}}
		rec.Operations = []results.Operation{{Name: command, Requests: 1000, Response: rec.Totals.Response}}
	}
	twoTests := slices.Concat(
		nightly(3, func(_ int, rec *results.Record) { sending(rec, "reads", "GET") }),
		nightly(3, func(_ int, rec *results.Record) { sending(rec, "writes", "SET") }))
	edited := nightly(3, func(night int, rec *results.Record) {
		sending(rec, "mine", []string{"GET", "GET", "MGET"}[night])
		rec.Started = rec.Started.AddDate(0, 0, -night).Add(time.Duration(night) * time.Minute)
	})
	for name, c := range map[string]struct {
		runs []compare.Run
		want []string
	}{
		"two tests":          {twoTests, []string{gate.Held}},
		"an edited workload": {edited, []string{gate.CannotTell, gate.Held}},
	} {
		got := lists.Map(analyse(t, c.runs, "GET: p99 < 1s").Gates, func(r gate.Result) string { return r.Outcome })
		if !slices.Equal(slices.Sorted(slices.Values(got)), c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAGateOnAPercentileCountsTheRequestsOfItsBatch(t *testing.T) {
	const nights, runsPerNight = 12, 3
	for requests, want := range map[int64]string{99: gate.CannotTell, 100: gate.Held} {
		runs := nightly(nights*runsPerNight, func(run int, rec *results.Record) {
			rec.Config.Target = "redis://runner:6379"
			rec.Started = time.Date(2026, 2, 12+run/runsPerNight, 2, 0, run%runsPerNight, 0, time.UTC)
			rec.Totals.Response.Count = requests
		})
		for _, r := range analyse(t, runs, "p99 < 1s", "p99 < +50%").Gates {
			if r.Outcome != want {
				t.Errorf("%d requests a run: got %+v, want %s", requests, r, want)
			}
		}
	}
}
