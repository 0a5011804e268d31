package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/gist"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/output/outputtest"
	"slotbench/results"
	"slotbench/results/compare"
)

// writeAnalysis stores what analyze keys --out leaves for a summary.
func writeAnalysis(t *testing.T, dir string) {
	t.Helper()
	table := human.NewTable("key pattern", "share").Names(0)
	table.Add("user:*", "60 %")
	doc := &human.Document{
		Title:    "Keyspace",
		Origin:   human.Origin{Subject: outputtest.UserText},
		Sections: []human.Section{{Lead: human.Say("Slot skew: 1.5, caused by " + outputtest.UserText), Table: table}},
	}
	text, err := gist.Of(doc).Encode()
	if err := errors.Join(err, results.WriteFile(filepath.Join(dir, "analyze-keys.gist"), text)); err != nil {
		t.Fatal(err)
	}
}

// writeTests stores a line of redis-benchmark that has run each test once, and passed a gate.
func writeTests(t *testing.T, dir string, names ...string) []compare.Run {
	t.Helper()
	runs, err := rundir.ReadRuns(writeRuns(t, dir, "one", len(names), 1), nil)
	gates, gateErr := compare.ParseGates([]string{"errors < 1%"})
	if err := errors.Join(err, gateErr); err != nil {
		t.Fatal(err)
	}
	for i, run := range runs {
		run.Record.Name = "redis-benchmark-" + names[i]
		run.Record.Gates = compare.JudgeRun(gates, run.Record)
		if err := results.WriteRun(run.Path, run.Record); err != nil {
			t.Fatal(err)
		}
	}
	return runs
}

func TestSummaryOfEveryKindOfResult(t *testing.T) {
	testkit.Long(t)
	golden, err := filepath.Abs(filepath.Join("testdata", "reports", "summary.txt"))
	if err != nil {
		t.Fatal(err)
	}
	enterStoredResults(t)
	writeAnalysis(t, "hot")
	writeSuite(t, "suite", "set,get", 2, 1, 2)
	writeTests(t, "tests", "set", "get")
	expectOutput(t, "trend nights --metric throughput --out trend", exitOK)
	summary := storedResult{line: "report hot before versus after run sweep capacity migrate operate rehearse trend suite tests"}
	markdown := summary.print(t, output.Markdown)
	testkit.Golden(t, golden, markdown)
	page := summary.print(t, output.HTML)
	for format, text := range map[string]string{output.Markdown: markdown, output.HTML: page, output.Table: summary.print(t, output.Table)} {
		for _, want := range []string{"1. Keyspace", "2. 3 runs side by side", "From before, after, run", "From versus", "From rehearse", "From tests"} {
			if !strings.Contains(text, want) {
				t.Errorf("%s lacks %q", format, want)
			}
		}
	}
	if strings.Contains(markdown+page, "<u>") {
		t.Error("a user's text has become markup")
	}
}

func TestReportLeavesOutNoResultSilently(t *testing.T) {
	t.Chdir(t.TempDir())
	writeRuns(t, "all/deep/below", "one", 1, 1)
	writeAnalysis(t, "all/hot")
	if err := os.Symlink("..", "all/deep/loop"); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, "report all", exitOK, "Summary of 2 results", "From all/deep/below/one-0", "From all/hot")
	expectOutput(t, "report all --gate errors<1%", exitUsage, "--gate does not apply")
	for _, format := range []string{"csv-summary", "csv-table", "csv", "json"} {
		expectOutput(t, "report all --format "+format, exitUsage, "all/deep/below is a folder of runs", "collects only runs")
		expectOutput(t, "report all/deep/below all/hot --format "+format, exitOK, "5000|4[0-9]{3}", "the output lacks all/hot")
	}
	expectOutput(t, "report all "+t.TempDir(), exitUsage, "^loadgen: .* holds no result")
	expectOutput(t, "report all/deep/below all/hot --files", exitOK, "only analyze can write the files in all/hot")

	for _, name := range []string{"old/analyze-top.html", "old/analyze-top.json", "cut/analyze-top.gist", "broken/" + versus.OrderFile} {
		if err := results.WriteFile(name, []byte("{")); err != nil {
			t.Fatal(err)
		}
	}
	expectOutput(t, "report all old", exitOK, "From all/hot", "Its report is in old/analyze-top.html")
	expectOutput(t, "report all cut", exitUsage, "From all/hot", "Cannot be shown", "loadgen: cut/analyze-top.gist")
	for _, format := range []string{"table", "markdown", "html"} {
		expectOutput(t, "report all/deep/below broken --format "+format, exitUsage, "Cannot be shown", "loadgen: cannot report broken")
	}
}

func TestStoredTestsShareOneTable(t *testing.T) {
	t.Chdir(t.TempDir())
	runs := writeTests(t, "tests", "set", "get")
	expectOutput(t, "report tests", exitOK, `^Gates passed: .*2 tests`, `response p99 +throughput +response p50 +errors +gates\n SET .*passed\n GET .*passed\n`)
	expectOutput(t, "report tests --details", exitOK, "2 runs side by side")

	moved := writeTests(t, "moved", "set", "get")[0]
	moved.Record.Migrations = []results.Migration{{Slots: 20, Seconds: 0.25}}
	if err := results.WriteRun(moved.Path, moved.Record); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, "report moved", exitOK, "migration time")

	cut, err := versus.OfTests(runs, []string{"redis-benchmark-incr"})
	if err != nil {
		t.Fatal(err)
	}
	if gate.Worst(cut.Comparison.Gates) == gate.Held {
		t.Error("the gate has passed on a test that never ran")
	}
}
