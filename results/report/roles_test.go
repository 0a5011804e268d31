package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
)

// scaledOutAndIn returns a run with two migrations, the second of which takes the given time.
func scaledOutAndIn(seconds float64) *results.Record {
	rec := full()
	rec.Migrations = nil
	rec.Events = nil
	served := func(perSec float64) *results.Window {
		return &results.Window{Seconds: 1, OpsPerSec: 900, ServedPerSec: &perSec}
	}
	for i, took := range []float64{1, seconds} {
		at := float64(1 + 3*i)
		roles := &results.Roles{
			Source:       results.Role{Nodes: 3, During: results.RolePeriod{Samples: 1000, P99US: new(2e3), MaxUS: new(9e3), CPUs: new(took / 10)}},
			Destination:  results.Role{Nodes: 1, During: results.RolePeriod{CPUs: new(0.05)}},
			Redirected:   results.Role{During: results.RolePeriod{Samples: 2, MaxUS: new(70e3)}},
			SourceAtMost: results.RolePeriod{P99US: new(2e3), MaxUS: new(70e3)},
		}
		rec.Migrations = append(rec.Migrations, results.Migration{Slots: 5, AtSeconds: at, Seconds: took, Roles: roles})
		rec.Events = append(rec.Events, results.Event{Kind: "migrate", AtSeconds: at, Before: served(900), During: served(600 / took), After: served(950)})
	}
	return rec
}

func TestMigrationsByRoleAndOneByOne(t *testing.T) {
	runs := []*results.Record{scaledOutAndIn(2), scaledOutAndIn(3)}
	for _, c := range []struct {
		runs   int
		format string
		want   []string
	}{
		{1, "csv-roles", []string{"2,source,during,3,,1000,,2000,9000,0.2,,,max_us:at_least", "1,redirected,during,,,2,,,70000"}},
		{1, output.Markdown, []string{"source (3)", "| 2.00 ms | ≥9.00 ms | 0.200 |"}},
		{2, "csv-table", []string{",source_cpus,", ",destination_cpus,", ",busiest_cpus,", ",migration_1_s,", ",1,900,600,950,3,900,200,950"}},
		{2, output.Markdown, []string{
			"CPUs of source | 0.200 | 0.300 |", "migration 2 of 2 | 2.00 s | 3.00 s |", "throughput during | 300 ops/s | 200 ops/s |",
		}},
	} {
		var out strings.Builder
		if err := WriteRuns(&out, c.format, runs[:c.runs], []string{"a", "b"}[:c.runs], Options{}); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
				t.Errorf("%s of %d runs lacks %q:\n%.4000s", c.format, c.runs, want, &out)
			}
		}
	}
}

func TestShortPeriodHasNoRate(t *testing.T) {
	const rate = 73.5
	for _, c := range []struct {
		seconds  float64
		requests int64
		shown    bool
	}{
		{0.0025, 0, false},
		{0.0025, 300, false},
		{0.03, 19, false},
		{0.03, 20, true},
		{0.2, 0, true}, // a closed loop that stalls
	} {
		rec := scaledOutAndIn(2)
		rec.Events[0].After = &results.Window{Seconds: c.seconds, Requests: c.requests, OpsPerSec: rate, ServedPerSec: new(rate)}
		rec.Migrations[0].Roles.Source.After.OpsPerSec = new(rate)
		runs := []*results.Record{rec, scaledOutAndIn(3)}
		for format, n := range map[string]int{output.Markdown: 1, "csv-roles": 1, "csv-events": 1, "csv-table": 2} {
			var out strings.Builder
			if err := WriteRuns(&out, format, runs[:n], []string{"a", "b"}[:n], Options{}); err != nil {
				t.Fatal(err)
			}
			if shown := strings.Contains(out.String(), "73.5"); shown != c.shown {
				t.Errorf("%s shows a rate for %d requests in %g s: %t", format, c.requests, c.seconds, shown)
			}
		}
	}
}

func TestSummaryOfSeveralEvents(t *testing.T) {
	rec := outage()
	scaleOut := results.Event{Name: "migration", Kind: "migrate", AtSeconds: 8, Target: "a:1, b:1, c:1 → d:1"}
	rec.Events = append(rec.Events, rec.Events[0], scaleOut)
	text := summary(t, rec, Options{})
	for _, want := range []string{"in 2 outages together", "3 nodes → d:1"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}
