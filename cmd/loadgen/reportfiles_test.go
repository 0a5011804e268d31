package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/results/report"
)

// TestReportFilesThatCannotBeWritten creates a folder with the name of the HTML
// report, so that the report can't be written. The run must still write its
// record. It must then report the error and fail.
func TestReportFilesThatCannotBeWritten(t *testing.T) {
	t.Parallel()
	out := filepath.Join(t.TempDir(), "run")
	if err := os.MkdirAll(filepath.Join(out, report.FileHTML), 0o700); err != nil {
		t.Fatal(err)
	}
	p := simulate(t, plain, "run --nodes 1 --rate 100 --duration 200ms --warmup 0s --keys 100 --out", out)
	if code := p.exit; code != exitFailed || !strings.Contains(p.stderr.String(), filepath.Join(out, report.FileHTML)) ||
		!strings.Contains(p.stderr.String(), "loadgen report --files "+out) {
		t.Errorf("exit %d:\n%s", code, p.stderr.String())
	}
	text := p.stdout.String()
	unwrapped := strings.Join(strings.Fields(text), " ") // where a line breaks depends on the length of TMPDIR
	if !strings.Contains(unwrapped, " Details: loadgen report "+out) || strings.Contains(text, report.FileHTML) {
		t.Errorf("the summary must name the record, and not the missing page:\n%s", text)
	}
	for _, name := range []string{"run.json", "report.md"} {
		if _, err := os.Stat(filepath.Join(out, name)); err != nil {
			t.Errorf("the run did not write its other files: %v", err)
		}
	}
}
