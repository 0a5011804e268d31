package main

import (
	"bytes"
	"encoding/csv"
	"slices"
	"testing"

	"slotbench/results/tables"
)

// TestResultsOfAllKindsFormOneTable checks that appended rows can be told apart, and have the figures that a chart needs.
func TestResultsOfAllKindsFormOneTable(t *testing.T) {
	t.Parallel()
	ofAll := []string{"time", "system", "target", "product", "workload", "nodes", "replicas", "p99_us"}
	ofRuns := slices.Concat(ofAll, []string{"throughput_ops_per_s", "requests", "errors", "errors_share", "duration_s", "verdict"})
	for kind, c := range map[string]struct {
		line   []string
		filled []string
	}{
		"run":        {[]string{"report", "testdata/releases/0.15.0/night"}, ofRuns},
		"comparison": {[]string{"compare", "testdata/releases/afbaf0d/fast", "testdata/releases/afbaf0d/slow"}, ofRuns},
		"sweep":      {[]string{"report", "testdata/releases/afbaf0d/sweep"}, ofRuns},
		"capacity":   {[]string{"report", "testdata/stored/capacity"}, ofAll},
	} {
		var stdout, stderr bytes.Buffer
		exit := execute(append(c.line, "--format", "csv"), &stdout, &stderr)
		rows, err := csv.NewReader(&stdout).ReadAll()
		if exit != exitOK || err != nil || len(rows) < 2 || !slices.Equal(rows[0], tables.Columns()) {
			t.Fatalf("%s: exit %d, %v: want the shared header and a row, got %q\n%s", kind, exit, err, rows, &stderr)
		}
		cell := func(column string) string { return rows[1][slices.Index(rows[0], column)] }
		if cell("kind") != kind {
			t.Errorf("%s: the row's kind is %q", kind, cell("kind"))
		}
		for _, column := range c.filled {
			if cell(column) == "" {
				t.Errorf("%s: %s is empty", kind, column)
			}
		}
	}
}
