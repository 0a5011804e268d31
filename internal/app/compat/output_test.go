package compat

import (
	"strings"
	"testing"

	"slotbench/results"
	"slotbench/results/report"
)

// TestRatesAfterAStall uses a run whose last answers came 3 s after its end.
func TestRatesAfterAStall(t *testing.T) {
	rec := &results.Record{
		Totals:     results.Totals{Succeeded: 1000, Seconds: 4, WindowSeconds: 1, Late: 223, OpsPerSec: 777},
		Operations: []results.Operation{{Name: "GET", Requests: 1000, OpsPerSec: 777}},
	}
	check := func(form, text string, err error) {
		t.Helper()
		if err != nil || !strings.Contains(text, "250.00") || strings.Contains(text, "777.00") {
			t.Errorf("%s: want only the rate 250.00, got %v and:\n%s", form, err, text)
		}
	}
	for form, output := range map[string]Output{"report": {}, "CSV": {CSV: true}, "quiet": {Quiet: true}} {
		var out strings.Builder
		err := (&Translation{Output: output, Runs: []Run{{Title: "GET"}}}).WriteTest(&out, 0, rec, true)
		check(form, out.String(), err)
	}
	options := report.MemtierOptions{Configuration: []report.MemtierField{}}
	var table, document strings.Builder
	err := report.MemtierTable(&table, []*results.Record{rec}, options)
	check("table", table.String(), err)
	err = report.MemtierRuns(&document, []*results.Record{rec}, options)
	check("JSON", document.String(), err)
}
