package newmetric_test

import (
	"encoding/csv"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/capacity"
	"slotbench/internal/app/experiment/migrate"
	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/report"
	"slotbench/results/tables"
)

const testdata = "../../../../cmd/loadgen/testdata/"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRun returns a run whose new metric has a value.
func newRun(value int64) *results.Record {
	rec := &results.Record{
		Schema: results.Schema, Name: "mixed", Started: time.Unix(value, 0),
		Totals:      results.Totals{Requests: value, Succeeded: value, Seconds: 1, OpsPerSec: 500},
		Command:     []string{"loadgen", "--seed", "4711"},
		Config:      results.Config{Connections: 5, Driver: "rare-library"},
		Environment: results.Environment{CPUs: 3, CPUModel: "Abacus"},
		Migrations:  []results.Migration{{Slots: 1, Seconds: 1}},
	}
	assess.Fill(rec)
	return rec
}

// stored returns the report of an experiment in testdata, with new runs in some of its folders.
func stored(t *testing.T, reader experiment.Reader, path string, runs ...string) output.Report {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(testdata+path)))
	for i, run := range runs {
		text, err := results.Marshal(newRun(int64(737 + i)))
		check(t, errors.Join(err, os.WriteFile(filepath.Join(dir, run, results.RunFile), text, 0o644)))
	}
	found, err := reader.Read(dir)
	check(t, err)
	return found.Output()
}

// searched returns the report of a capacity search under the conditions of a run.
func searched(rec *results.Record) output.Report {
	search := &results.Capacity{Name: rec.Name, Command: rec.Command, Config: rec.Config, Environment: rec.Environment}
	return (&capacity.Report{Systems: []capacity.Record{{Capacity: search}}}).Output()
}

// checkConditions checks that a report has the load, the CPUs and the command of newRun.
func checkConditions(t *testing.T, name string, r output.Report) {
	for format, parts := range map[string][]string{
		"markdown":    {"driver rare-library", "Abacus", "--seed 4711"},
		"html":        {"driver rare-library", "Abacus", "--seed 4711"},
		"csv-summary": {",rare-library"},
	} {
		var out strings.Builder
		check(t, r.Write(&out, format, human.Style{}))
		for _, want := range parts {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s as %s lacks %q:\n%.600s", name, format, want, &out)
			}
		}
	}
}

func TestEveryReportHasIt(t *testing.T) {
	sides := []compare.Side{{Name: "a", Runs: []compare.Run{{Path: "a", Record: newRun(737)}}}, {Name: "b", Runs: []compare.Run{{Path: "b", Record: newRun(738)}}}}
	compared, err := compare.Compare(sides, compare.Options{})
	check(t, err)
	for name, r := range map[string]output.Report{
		"run":        report.RunOutput(newRun(737)),
		"comparison": report.ComparisonOutput(compared, sides, ""),
		"migrate":    stored(t, migrate.Reader, "stored/migrate", "move"),
		"sweep":      stored(t, sweep.Reader, "releases/afbaf0d/sweep", "round01-point001", "round01-point002"),
		"capacity":   searched(newRun(737)),
	} {
		checkConditions(t, name, r)
		var rows strings.Builder
		check(t, r.Write(&rows, output.CSV, human.Style{}))
		if !strings.HasPrefix(rows.String(), strings.Join(tables.Columns(), ",")+"\n"+name+",") {
			t.Errorf("%s has a header of its own, or another kind:\n%s", name, &rows)
		}
		if name == "capacity" { // its result is a rate: it keeps no run that could have the metric
			continue
		}
		for _, format := range output.WithTables(tables.SheetName) {
			if strings.HasPrefix(format, output.CSV) {
				checkColumn(t, name, r, format)
				continue
			}
			want := `(?s)novelty of the run.*\b737\b`
			if format == output.JSON {
				want = `novelty[^}]*\b737\b`
			}
			var out strings.Builder
			check(t, r.Write(&out, format, human.Style{}))
			if !regexp.MustCompile(want).MatchString(out.String()) {
				t.Errorf("%s as %s does not match %s:\n%.2000s", name, format, want, &out)
			}
		}
	}
}

// checkColumn checks that the first row of a CSV has the new metric.
func checkColumn(t *testing.T, name string, r output.Report, format string) {
	var out strings.Builder
	check(t, r.Write(&out, format, human.Style{}))
	lines, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	check(t, err)
	if at := slices.Index(lines[0], "novelty"); at < 0 || lines[1][at] != "737" {
		t.Errorf("%s as %s lacks the new metric:\n%s", name, format, &out)
	}
}

func TestGatesTakeIt(t *testing.T) {
	gates, err := compare.ParseGates([]string{"novelty > 700", "novelty > 800"})
	check(t, err)
	if got := compare.JudgeRun(gates, newRun(737)); got[0].Outcome != gate.Held || got[1].Outcome != gate.Broken {
		t.Errorf("want only the first of %+v passed", got)
	}
}
