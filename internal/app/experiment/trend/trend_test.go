package trend

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// nightly returns a run for each night from 12 February on. Their p99 scatters by 2 %
// around 1 ms before edit changes them.
func nightly(n int, edit func(night int, rec *results.Record)) (runs []compare.Run) {
	r := rand.New(rand.NewPCG(1, 1))
	for night := range n {
		rec := &results.Record{
			Schema:      results.Schema,
			Name:        "mixed",
			Started:     time.Date(2026, 2, 12+night, 2, 0, 0, 0, time.UTC),
			Verdict:     results.Verdict{Status: results.Valid},
			Config:      results.Config{Target: fmt.Sprintf("redis://runner-%d:6379", night), Keys: 1000},
			Target:      results.Target{Product: "valkey", Version: "9.0.1"},
			Environment: results.Environment{CPUModel: "Xeon", CPUs: 4},
			Totals:      results.Totals{Requests: 1000, OpsPerSec: 5000 * (1 + 0.02*r.NormFloat64())},
		}
		rec.Totals.Response = results.Latency{Count: 1000, P50: 200, P99: 1000 * (1 + 0.02*r.NormFloat64()), P999: 3000}
		edit(night, rec)
		runs = append(runs, compare.Run{Path: fmt.Sprintf("night-%03d", night), Record: rec})
	}
	return runs
}

func upgraded(night int, rec *results.Record) {
	rec.Labels = map[string]string{"commit": fmt.Sprint("c", night)}
	if night >= 20 {
		rec.Target.Version = "9.1.0"
		rec.Totals.Response.P99 *= 1.18
	}
	if night >= 5 && night < 11 {
		rec.Verdict.Status = results.ClientBound
		rec.Totals.Response.P99 *= 9
	}
}

func analyse(t *testing.T, runs []compare.Run, gates ...string) *History {
	t.Helper()
	parsed, err := compare.ParseGates(gates)
	if err != nil {
		t.Fatal(err)
	}
	return Analyse(Stored{Runs: runs}, Options{Gates: parsed})
}

func written(t *testing.T, h experiment.Report, format string) string {
	t.Helper()
	var out strings.Builder
	if err := h.Output().Write(&out, format, human.Style{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAStepIsToldWithWhatElseChanged(t *testing.T) {
	h := analyse(t, nightly(40, upgraded))
	if all := h.Series[0].Changes; len(all) != 1 || all[0].Interval.Low > 0.18 || all[0].Interval.High < 0.18 || !all[0].Worse {
		t.Fatalf("got %+v, want one rise by 18 %%", all)
	}
	text := written(t, h, output.Table)
	for _, want := range []string{"between 3 and 4 March, with server version 9.0.1 → 9.1.0 and commit c19 → c20.", "of 6 runs, on 22 February,"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestTheBuiltInServerKeepsItsOldLabelOnlyInJSON(t *testing.T) {
	for mode, label := range map[string]string{"cluster": "the reference cluster", "standalone": "the reference server"} {
		h := analyse(t, nightly(10, func(_ int, rec *results.Record) {
			rec.Target.Product = "slotbench"
			rec.Target.Mode = mode
		}))
		for _, format := range []string{"table", "markdown", "html"} {
			if text := written(t, h, format); !strings.Contains(text, "the built-in server") || strings.Contains(text, "the reference") {
				t.Errorf("%s has another name in %s mode:\n%s", format, mode, text)
			}
		}
		if text := written(t, h, "json"); !strings.Contains(text, label) {
			t.Errorf("JSON lacks %q:\n%s", label, text)
		}
	}
}

func TestZerosAndGapsAreNotCalledNoChange(t *testing.T) {
	runs := nightly(20, func(night int, rec *results.Record) {
		rec.Totals.Hits = 1000
		rec.Totals.HitRatio = new(1.0)
		if night >= 10 {
			rec.Totals.Hits = 0
			rec.Totals.Misses = 950
			rec.Totals.HitRatio = new(0.0)
			rec.Totals.Errors = 50
		}
		if night == 19 {
			rec.Partial = "interrupted"
		}
	})
	for metric, wants := range map[string][]string{
		"hits": {
			"hits fell from 100 % to 0 between 21 and 22 February, and has stayed there for 9 runs.",
			"hits 0 % – – ██████████▁▁▁▁▁▁▁▁▁×",
		},
		"errors":    {"errors rose above 0 between 21 and 22 February"},
		"migration": {"No run has a usable value of migration."},
		"p50":       {"No change was found in 19 runs from 12 February to 2 March."},
	} {
		h := Analyse(Stored{Runs: runs}, Options{Metrics: []*assess.Metric{metricNamed(metric)}})
		text := strings.Join(strings.Fields(written(t, h, output.Table)), " ")
		for _, want := range wants {
			if !strings.Contains(text, want) || strings.Contains(text, "No change") != (metric == "p50") {
				t.Errorf("want only %q in\n%s", want, text)
			}
		}
	}
}

func TestUnlikeRunsFormSeparateSeries(t *testing.T) {
	for want, edit := range map[string]func(night int, rec *results.Record){
		"mixed": func(night int, rec *results.Record) { // an upgrade that was taken back
			rec.Environment.Kernel = fmt.Sprint(night % 2)
			rec.Target.Version = fmt.Sprint(night / 8 % 2)
			rec.Environment.CPUModel = []string{"", "ARM Neoverse-V1"}[night/10]
		},
		"mixed (CPUs 5); mixed (CPUs 4)":           func(night int, rec *results.Record) { rec.Environment.CPUs += night % 2 },
		"mixed (CPU model 1); mixed (CPU model 0)": func(night int, rec *results.Record) { rec.Environment.CPUModel = fmt.Sprint(night / 10) },
		"mixed (keys 1001); mixed (keys 1000)":     func(night int, rec *results.Record) { rec.Config.Keys += int64(night % 2) },
		"mixed (setting hz 1); mixed (setting hz 0)": func(night int, rec *results.Record) {
			rec.Target.Settings = map[string]string{"hz": fmt.Sprint(night % 2)}
		},
		"mixed (product valkey); mixed (product redis)": func(night int, rec *results.Record) {
			rec.Target.Product = []string{"redis", "valkey"}[night%2]
		},
	} {
		names := lists.Map(analyse(t, nightly(20, edit)).Series, func(s Series) string { return s.Name })
		if got := strings.Join(names, "; "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestGatesHoldTheNewestRunAgainstTheHistory(t *testing.T) {
	for _, c := range []struct {
		gate    string
		runs    int
		p99     float64
		verdict string
		want    string
	}{
		{"p99 < +10%", 12, 1030, results.Valid, gate.Held},
		{"p99 < +10%", 12, 1200, results.Valid, gate.Broken},
		{"p99 < +1%", 12, 1035, results.Valid, gate.CannotTell},
		{"p99 < -20%", 12, 1000, results.Valid, gate.Broken},
		{"p99 > -10%", 12, 800, results.Valid, gate.Broken},
		{"p99 > -10%", 12, 1200, results.Valid, gate.Held},
		{"p99 < +10%", 5, 1000, results.Valid, gate.CannotTell},
		{"p99 < +10%", 6, 1000, results.Valid, gate.Held},
		{"cpu < +10%", 12, 1000, results.Valid, gate.CannotTell},
		{"p99 < 2ms", 1, 1000, results.Valid, gate.Held},
		{"p99 < +10%", 12, 1000, results.Errors, gate.CannotTell},
		{"p99 < 2ms", 12, 1000, results.Errors, gate.CannotTell},
		{"p99 < +10%", 12, 1000, results.ShortOffered, gate.CannotTell},
		{"p99 < +10%", 12, 2000, results.ClientBound, gate.CannotTell},
		{"p99 < +10%", 12, 1000, results.Unsteady, gate.Held},
		{"errors < 1%", 12, 1000, results.ClientBound, gate.Held},
	} {
		runs := nightly(c.runs, func(int, *results.Record) {})
		newest := runs[c.runs-1].Record
		newest.Totals.Response.P99 = c.p99
		newest.Verdict.Status = c.verdict
		h := analyse(t, runs, c.gate)
		if got := h.Gates[0]; got.Outcome != c.want || h.Unfit != (c.verdict != results.Valid && c.want != gate.Held) {
			t.Errorf("%+v: %s", c, gate.Text(got))
		}
	}
}

func TestGatesJudgeEverySeriesOfTheLastNight(t *testing.T) {
	series := func(name string, nights int, newest float64) []compare.Run {
		return nightly(nights, func(night int, rec *results.Record) {
			rec.Name = name
			if night == nights-1 {
				rec.Totals.Response.P99 = newest
			}
		})
	}
	h := analyse(t, slices.Concat(series("a", 12, 1000), series("b", 12, 2000), series("ended", 11, 2000)), "p99 < +10%")
	got := lists.Map(h.Gates, func(g gate.Result) string { return g.Side + " " + g.Outcome })
	if want := []string{"a held", "b broken"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	const stopped = "ended: Its runs have stopped: the last one is from 22 February"
	if text := written(t, h, output.Table); !strings.Contains(text, stopped) {
		t.Errorf("no %q in\n%s", stopped, text)
	}
	if got := h.Omissions(output.JSON); len(got) != 1 || !strings.HasPrefix(got[0], stopped) {
		t.Errorf("next to JSON: %q", got)
	}
}

func store(t *testing.T, runs []compare.Run) (dir string) {
	dir = t.TempDir()
	for _, run := range runs {
		text, _ := json.Marshal(run.Record)
		put(t, filepath.Join(dir, run.Path, results.RunFile), text)
	}
	return dir
}

func put(t *testing.T, path string, text []byte) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o644)); err != nil {
		t.Fatal(err)
	}
}

func TestADamagedRecordStopsGatesOnlyIfItMayBeTheNewest(t *testing.T) {
	dir := store(t, nightly(12, func(int, *results.Record) {}))
	limit, _ := compare.ParseGate("p99 < +10%")
	put(t, filepath.Join(dir, "notes.json"), []byte("[]"))
	for _, step := range [][2]string{{"night-003/run.json", gate.Held}, {"night-012/undo.json", gate.CannotTell}} {
		put(t, filepath.Join(dir, step[0]), []byte(`{"schema": 1, "na`))
		stored, err := Read(t.Context(), []string{filepath.Join(dir, "*"), filepath.Join(dir, "night-011", results.RunFile)}, func(float64) {})
		if err != nil || len(stored.Runs) != 11 {
			t.Fatalf("%d runs, %v; want 11", len(stored.Runs), err)
		}
		if got := Analyse(stored, Options{Gates: []compare.Gate{limit}}).Gates[0]; got.Outcome != step[1] {
			t.Errorf("with %s: %s", step[0], gate.Text(got))
		}
	}
}

func TestAKeptHistoryGivesTheSameReports(t *testing.T) {
	h := analyse(t, nightly(30, func(night int, rec *results.Record) {
		upgraded(night, rec)
		rec.Name = "=<script>\x1b[2J"
	}), "p99 < +10%")
	dir := t.TempDir()
	if err := h.Keep(dir); err != nil {
		t.Fatal(err)
	}
	again, err := Reader.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, format := range Formats {
		if written(t, again, format) != written(t, h, format) {
			t.Errorf("%s differs", format)
		}
	}
	for format, unsafe := range map[string]string{output.HTML: "<script>", output.Table: "\x1b", output.CSV: "\n="} {
		if strings.Contains(written(t, h, format), unsafe) {
			t.Errorf("%s holds %q", format, unsafe)
		}
	}
}

func TestAHistoryWithoutBatchesIsStillRead(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, file), []byte(`{"schema": 1, "lines": [{"name": "mixed", "current": true,
		"runs": [{"started": "2026-03-01T02:00:00Z", "verdict": "VALID"}, {"started": "2026-03-02T02:00:00Z", "verdict": "UNSTEADY"}],
		"series": [{"metric": "p99", "unit": "µs", "values": [500, 900], "levels": [500, null]}]}]}`))
	h, err := readKept(dir)
	if err != nil {
		t.Fatal(err)
	}
	if text := written(t, h, output.Table); !strings.Contains(text, "p99 of 1 run, on 2 March: the run is UNSTEADY") {
		t.Error(text)
	}
}

// The action wants a list of objects with the texts name and unit and the number value.
// It also takes the texts range and extra.
func TestFormatsOfGitHubActionBenchmark(t *testing.T) {
	runs := nightly(12, func(int, *results.Record) {})
	newest := runs[11].Record
	for format, want := range map[string][3]any{
		FormatSmaller: {"mixed: p99", "µs", newest.Totals.Response.P99},
		FormatBigger:  {"mixed: throughput", "op/s", newest.Totals.OpsPerSec},
	} {
		var all []map[string]any
		if err := json.Unmarshal([]byte(written(t, analyse(t, runs), format)), &all); err != nil {
			t.Fatal(err)
		}
		if got := [3]any{all[0]["name"], all[0]["unit"], all[0]["value"]}; got != want {
			t.Errorf("%s: got %v, want %v", format, got, want)
		}
	}
	newest.Partial = "interrupted"
	if got := written(t, analyse(t, runs), FormatSmaller); !strings.HasPrefix(got, `[{"name":"usable results","unit":"count","value":0,`) {
		t.Errorf("a partial run gave %s", got)
	}
	if got := analyse(t, runs).Omissions(FormatSmaller); len(got) == 0 || !strings.Contains(got[0], "night-011") {
		t.Errorf("the partial run is not named: %q", got)
	}
}

func FuzzKeptHistory(f *testing.F) {
	seed, _ := json.Marshal(Analyse(Stored{Runs: nightly(24, upgraded)}, Options{}))
	f.Add(seed)
	f.Fuzz(func(t *testing.T, text []byte) {
		dir := t.TempDir()
		put(t, filepath.Join(dir, file), text)
		if h, err := readKept(dir); err == nil {
			for _, format := range h.Output().FilledFormats() {
				written(t, h, format)
			}
		}
	})
}

func TestWorstCasesAreJudgedByTheWorstRun(t *testing.T) {
	runs := nightly(5, func(night int, rec *results.Record) {
		rec.Labels = map[string]string{batchLabel: "one"}
		rec.Config.Target = "redis://db:6379"
		rec.Totals.Response.Max = 4000
		rec.Events = []results.Event{{Outcome: results.EventDone, Unavailable: new(0.5), Outage: &results.Outage{}}}
		if night == 2 {
			rec.Totals.Response.Max = 1.5e6
			rec.Events[0].Unavailable = new(5.0)
			rec.Events[0].Outage.Unfinished = true
		}
	})
	for _, c := range []struct {
		gate, outcome string
		value         float64
	}{
		{"max < 1s", gate.Broken, 1.5e6},
		{"max < 2s", gate.Held, 1.5e6},
		{"downtime < 1s", gate.Broken, 5},
		{"downtime < 9s", gate.CannotTell, 5},
	} {
		if got := analyse(t, runs, c.gate).Gates[0]; got.Outcome != c.outcome || got.Value == nil || *got.Value != c.value {
			t.Errorf("got %+v, want %+v", got, c)
		}
	}
}

func TestALimitOnFailedIterationsAcceptsOnlyTheirErrors(t *testing.T) {
	for failedRequests, want := range map[int64]string{100: gate.Held, 101: gate.CannotTell} {
		runs := nightly(12, func(int, *results.Record) {})
		newest := runs[len(runs)-1].Record
		newest.Verdict.Status = results.Errors
		newest.Totals.Errors = failedRequests
		newest.Totals.Iterations = &results.Iterations{Dispersion: 1, All: results.Iteration{Completed: 400, Failed: 100}}
		got := analyse(t, runs, "p99 < +10%", "p99 < 2ms", "iteration.failed < 25%").Gates
		if got[0].Outcome != want || got[1].Outcome != want {
			t.Errorf("%d failed requests: %+v, want %s", failedRequests, got, want)
		}
	}
}

func TestHistoryOutlastsAnotherPlaceInTheLine(t *testing.T) {
	for field, want := range map[string]int{"seed": 1, "key": 2} {
		runs := nightly(8, func(night int, rec *results.Record) {
			stage := map[string]any{}
			if night >= 4 {
				stage[field] = 3
			}
			rec.Config.Workload = map[string]any{"commands": stage, "preload": []any{stage}}
		})
		if got := len(sortIntoSeries(runs)); got != want {
			t.Errorf("another %s gives %d series, want %d", field, got, want)
		}
	}
}
