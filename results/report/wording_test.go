package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

func builtInRun() *results.Record {
	return &results.Record{
		Schema: results.Schema, Name: "mixed",
		Config: results.Config{Target: "reference", Connections: 5},
		Target: results.Target{Product: referenceProduct, Version: "7.0.0", Mode: "cluster"},
		Totals: results.Totals{Requests: 500, Succeeded: 500, Seconds: 1, OpsPerSec: 500},
	}
}

// wordsIn returns a report with single spaces between its words.
func wordsIn(t *testing.T, r output.Report, format string) string {
	var out strings.Builder
	if err := r.Write(&out, format, human.Style{}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestTheBuiltInServerHasOneName(t *testing.T) {
	for _, format := range []string{"table", "markdown", "html"} {
		text := wordsIn(t, RunOutput(builtInRun()), format)
		if !strings.Contains(text, "built-in server") || strings.Contains(text, "the reference") {
			t.Errorf("%s has another name: %s", format, text)
		}
	}
	if got := SystemName(builtInRun()); got != "the reference cluster" {
		t.Errorf("the label in a trend's JSON has become %q", got)
	}
}

func TestAnOptionOfOneSideHasARow(t *testing.T) {
	filling := builtInRun()
	filling.Config.FillMisses = true
	sides := []compare.Side{
		{Name: "a", Runs: []compare.Run{{Path: "a", Record: builtInRun()}}},
		{Name: "b", Runs: []compare.Run{{Path: "b", Record: filling}}},
	}
	compared, err := compare.Compare(sides, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const want = "| client options | default | misses are filled |"
	if text := wordsIn(t, ComparisonOutput(compared, sides, ""), "markdown"); !strings.Contains(text, want) {
		t.Errorf("want %q in %s", want, text)
	}
}
