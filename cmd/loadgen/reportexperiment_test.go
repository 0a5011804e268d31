package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/run/rundir"
	"slotbench/results"
	"slotbench/results/costs"
)

// TestReportOfAnExperiment reads the folders that experiments leave. TestVersus
// does that for a comparison.
func TestReportOfAnExperiment(t *testing.T) {
	t.Chdir(t.TempDir())
	const workload = `{name: m, keys: 10700, value_size: "30", operations: [{command: GET}],
families: [{name: slot, key: "m:%d:%[slot]s", slots: "350 350", share: 700}, {name: background, key: "b:%d", share: 10000}]}`
	moved := &results.Record{
		Schema: results.Schema, Config: results.Config{Target: "local:redis"},
		Migrations: []results.Migration{{Strategy: "atomic", Seconds: 2}}, Totals: results.Totals{Requests: 1},
	}
	err := errors.Join(
		rundir.WriteJSON("c/capacity.json", results.Capacity{Schema: results.CapacitySchema, Idle: results.CapacityFinding{PerSec: 12345}}),
		rundir.WriteJSON("newer/capacity.json", results.Capacity{Schema: results.CapacitySchema + 1}),
		rundir.WriteJSON("o/operate.json", costs.OperatingCosts{Tasks: []costs.OperatorTask{{Task: "remove a node"}}}),
		results.WriteFile(filepath.Join("m", "run", "workload.yaml"), []byte(workload)),
		results.WriteRun(filepath.Join("m", "run"), moved))
	if err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"c --format json": "12345",
		"o --format csv":  "remove a node",
		"m --format json": `"strategy":"atomic","keys":700,"value_bytes":30,"seconds":2,`,
		"m --format html": "2.00 s",
		"o --format html": "<svg",
		"c --format csv":  "\ncapacity,",
		"o --files":       "report.html",
		"m":               "local:redis",
	} {
		var stdout, stderr strings.Builder
		if code := execute(strings.Fields("report "+args), &stdout, &stderr); code != exitOK || !strings.Contains(stdout.String(), want) {
			t.Errorf("report %s: exit %d, want %q in:\n%s%s", args, code, want, &stdout, &stderr)
		}
	}
	for _, args := range []string{"c --format hgrm", "c o --format json", "newer"} {
		if code := execute(strings.Fields("report "+args), io.Discard, io.Discard); code != exitUsage {
			t.Errorf("report %s: exit %d, want %d", args, code, exitUsage)
		}
	}
	if err := errors.Join(rundir.WriteJSON("o/report.html", ""), results.WriteRun("nights/1", moved)); err != nil {
		t.Fatal(err)
	}
	var rows, said strings.Builder
	code := execute(strings.Fields("report o nights nights/1 --format csv-summary"), &rows, &said)
	if code != exitOK || strings.Count(rows.String(), "\n") != 2 || !strings.Contains(said.String(), "the output lacks o:") {
		t.Errorf("exit %d; want the run's row, and a word on the experiment:\n%s%s", code, &rows, &said)
	}
	for args, want := range map[string]string{
		"report o c --format csv":                  "collects only runs and comparisons, and there are none",
		"sweep --vary pipeline=1,2 --out nights/1": "would be replaced",
	} {
		var stderr strings.Builder
		if code := execute(strings.Fields(args), io.Discard, &stderr); code != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit %d, want %d and %q: %s", args, code, exitUsage, want, &stderr)
		}
	}
}

func TestReportFindsRuns(t *testing.T) {
	t.Chdir(t.TempDir())
	for i, name := range []string{"b", "c", "a"} {
		dir := filepath.Join(rundir.Runs, name)
		at := time.Unix(int64(1e9+i), 0)
		record := &results.Record{Schema: results.Schema, Name: "load-" + name, Started: at}
		if err := errors.Join(results.WriteRun(dir, record), os.Chtimes(filepath.Join(dir, results.RunFile), at, at)); err != nil {
			t.Fatal(err)
		}
	}
	for args, rows := range map[string]int{"": 1, rundir.Runs: 3} {
		var out, said strings.Builder
		code := execute(strings.Fields("report --format csv-summary "+args), &out, &said)
		if code != exitOK || strings.Count(out.String(), "\n") != 1+rows || !strings.Contains(out.String(), "load-a") {
			t.Errorf("report %s: exit %d, want %d rows with the latest run:\n%s%s", args, code, rows, &out, &said)
		}
	}
}
