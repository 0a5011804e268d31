package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

func TestSummaryOfThreeSidesFitsAScreen(t *testing.T) {
	sides := []compare.Side{contender("reference", 5, 1), contender("local:redis", 5, 0.8), contender("local:valkey", 5, 1)}
	for _, run := range sides[0].Runs {
		run.Record.Target.Product = "slotbench"
	}
	for _, side := range sides {
		for _, run := range side.Runs { // the rows of a migration need a higher screen
			run.Record.Migrations = nil
			run.Record.Config.MigrateSlots = 0
			run.Record.Integrity = nil
		}
	}
	c, err := compare.Compare(sides, compare.Options{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := ComparisonSummary(&out, c, Options{Width: 80, Height: 24, Path: "runs/vs"}); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	if lines := strings.Count(text, "\n"); lines > 23 {
		t.Errorf("the summary has %d lines", lines)
	}
	golden(t, "compare-three.summary.txt", []byte(text))
}

func TestRepairScriptIsNotWrapped(t *testing.T) {
	command := "  redis-cli -p 7000 " + strings.Repeat("a-long-word ", 20) + "&&\n  redis-cli ping\n"
	failure := "slot 7 could not be closed.\nRun these commands:\n" + strings.TrimSuffix(command, "\n")
	rec := full()
	rec.Migrations[0].Error = failure
	rec.Verdict = results.Verdict{Status: results.Errors, Reasons: []string{"migration: " + failure}}
	for name, write := range map[string]func(*strings.Builder) error{
		"summary":  func(w *strings.Builder) error { return Summary(w, rec, Options{Width: 80}) },
		"table":    func(w *strings.Builder) error { return Table(w, rec, Options{Width: 80}) },
		"markdown": func(w *strings.Builder) error { return Write(w, output.Markdown, rec, Options{}) },
	} {
		var out strings.Builder
		if err := write(&out); err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(out.String(), "\n      ", "\n") // Markdown indents it
		if !strings.Contains(text, "\n"+command) || strings.Count(text, "redis-cli ping") != 1 {
			t.Errorf("%s: want the script once, on lines of its own:\n%s", name, text)
		}
	}
}

func TestNoWarningRepeatsTheConclusion(t *testing.T) {
	sides := []compare.Side{contender("a", 8, 1), contender("b", 8, 1)}
	sides[1].Runs[0].Record.DroppedStallMillis = 60_000
	c, err := compare.Compare(sides, compare.Options{Seed: 1, Primary: metricNamed("p99")})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := ComparisonSummary(&out, c, Options{}); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); !strings.Contains(text, "No conclusion") || strings.Count(text, "stalled") != 1 {
		t.Errorf("want the stall once, in the conclusion:\n%s", text)
	}
}
