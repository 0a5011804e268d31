package top

import (
	"strings"
	"testing"

	"slotbench/internal/app/analyze/dump"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// A node of a backup has the name of its file.
func TestNodeIsNoFormula(t *testing.T) {
	r := &Report{Top: []Key{{Row: dump.Row{Key: "=k", Node: "@a.rdb"}}}}
	var got strings.Builder
	err := report.Output(r).Write(&got, output.CSV, human.Style{})
	if err != nil || !strings.Contains(got.String(), ",'=k,") || !strings.Contains(got.String(), ",'@a.rdb,") {
		t.Errorf("got %q (%v)", &got, err)
	}
}
