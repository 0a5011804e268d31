package migrate

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// TestRunsOfOlderReleasesStandSideBySide has runs without a stored comparison.
func TestRunsOfOlderReleasesStandSideBySide(t *testing.T) {
	move := func(target, strategy string, seconds float64, partial string) compare.Run {
		return compare.Run{Path: target + strategy, Record: &results.Record{
			Config: results.Config{Target: target}, Target: results.Target{Product: "valkey", Version: "9.1.0"},
			Totals: results.Totals{Requests: 1000}, Verdict: results.Verdict{Status: results.Valid}, Partial: partial,
			Migrations: []results.Migration{{Strategy: strategy, Slots: 2, Seconds: seconds, Legs: 5, ProbeRequests: 20}, {Slots: 2, Seconds: seconds}},
		}}
	}
	size := shape{keys: 700, valueBytes: 1024, slots: 2}
	compared, err := readComparison(t.TempDir(), size, []compare.Run{
		move("local:valkey", "key-by-key", 2, ""), move("local:valkey", "atomic", 0.5, ""), move("local:redis", "atomic", 0, "it is too old"),
	})
	r := &Report{}
	var out strings.Builder
	if err := errors.Join(err, r.add(size, compared), r.Output().Write(&out, output.Table, human.Style{Width: 80})); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"migration time 2.00 s 500 ms –", "method key by key atomic –", "VALID VALID no result", "- local:redis --strategy atomic: it is too old",
		"median of 5 moves 5 moves", "probes added up to 20 ops/s"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("want %q in:\n%s", want, &out)
		}
	}
}

func TestOneSystemAndSizeGetOneTableAndNoChart(t *testing.T) {
	size := shape{keys: 1953, valueBytes: 1024, slots: 1000}
	compared, err := readComparison(t.TempDir(), size, []compare.Run{{Path: "run", Record: &results.Record{
		Config: results.Config{Target: "redis://host"}, Totals: results.Totals{Requests: 1000}, Verdict: results.Verdict{Status: results.Valid},
		Outside: &results.Latency{Count: 1000}, Integrity: &results.Integrity{Keys: 1953},
		Migrations: []results.Migration{{Strategy: "pushed", Slots: 1000, Keys: 2140, Bytes: 2e6, Seconds: 1, Legs: 15, PauseMillis: new(5.0)}},
	}}})
	r := &Report{}
	var out strings.Builder
	if err := errors.Join(err, r.add(size, compared), r.Output().Write(&out, output.Table, human.Style{Width: 80})); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"migration time", "pushed; median", "2,140 keys", "only the keys that the run wrote"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("want %q once in:\n%s", want, &out)
		}
	}
	if !strings.Contains(out.String(), "Verdict: VALID\n migration time ") || strings.Contains(out.String(), "\n verdict ") {
		t.Errorf("want the migration time right below the only verdict:\n%s", &out)
	}
	if files, _ := r.Output().Files(); slices.ContainsFunc(files, func(f output.File) bool { return f.Name == "report-1.svg" }) {
		t.Error("the folder has report-1.svg, which no report shows")
	}
	for _, s := range r.Document().Sections {
		if len(s.Charts) > 0 {
			t.Errorf("%q has a chart of one point", s.Title)
		}
	}
}

func TestInterruptedMoveSaysHowFarItCame(t *testing.T) {
	for want, moves := range map[string][]results.Migration{
		"the run ended when 1,367 of 3,000 slots had moved, with 4,449 keys in 8.69 s": {
			{Slots: 1367, Asked: 3000, Keys: 4449, Seconds: 8.69, Error: "context canceled"},
		},
		versus.NoWholeRun: nil,
	} {
		run := compare.Run{Record: &results.Record{Partial: "interrupted", Migrations: moves}}
		side := compare.Side{Name: "local:redis", Runs: []compare.Run{run}, Failure: versus.NoWholeRun}
		r := &Report{}
		var out strings.Builder
		err := r.add(shape{keys: 9765, slots: 3000}, &versus.Report{Sides: []compare.Side{side}})
		if err := errors.Join(err, r.Output().Write(&out, output.Table, human.Style{})); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in:\n%s", want, &out)
		}
	}
}

func TestRowFailsWithAnyMove(t *testing.T) {
	for want, record := range map[string]*results.Record{
		"BUSYKEY":       {Migrations: []results.Migration{{}, {Error: "BUSYKEY"}}},
		"a slot stayed": {Migrations: []results.Migration{{}}, Harm: []string{"a slot stayed"}},
		"":              {Migrations: []results.Migration{{}, {}}},
	} {
		var row moveCost
		if row.Fill(record); row.Error != want {
			t.Errorf("the row has the error %q, want %q", row.Error, want)
		}
	}
}

func TestPageDrawsEachSizeOverTime(t *testing.T) {
	r := &Report{}
	for _, keys := range []int64{10, 500} {
		size := shape{keys: keys, valueBytes: 1024, slots: 2}
		compared, err := readComparison(t.TempDir(), size, []compare.Run{{Path: "run", Record: &results.Record{
			Config: results.Config{Target: "local:redis"}, Totals: results.Totals{Requests: 20, Seconds: 2}, Verdict: results.Verdict{Status: results.Valid},
			Intervals:  []results.Interval{{Seconds: 1, Requests: 10}, {AtSeconds: 1, Seconds: 1, Requests: 10}},
			Events:     []results.Event{{Name: "migration", AtSeconds: 1}},
			Migrations: []results.Migration{{Strategy: "atomic", Slots: 2, AtSeconds: 1, Seconds: 0.5}},
		}}})
		if err := errors.Join(err, r.add(size, compared)); err != nil {
			t.Fatal(err)
		}
	}
	var page strings.Builder
	if err := r.Output().Write(&page, output.HTML, human.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"over time: 500 keys", "over time: 10 keys", "p99 latency over time, by system"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
