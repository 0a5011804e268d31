package trend

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/base/lists"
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
		"two tests":          {twoTests, []string{compare.Held}},
		"an edited workload": {edited, []string{compare.CannotTell, compare.Held}},
	} {
		got := lists.Map(analyse(t, c.runs, "GET: p99 < 1s").Gates, func(r compare.GateResult) string { return r.Outcome })
		if !slices.Equal(slices.Sorted(slices.Values(got)), c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
