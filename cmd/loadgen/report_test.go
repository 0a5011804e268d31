package main

import (
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"slotbench/results"
)

// TestReportFiles checks which files a run writes besides its record. The
// report command must write the same files again.
func TestReportFiles(t *testing.T) {
	dir := t.TempDir()
	record := &results.Record{Schema: results.Schema, Name: "mixed", Verdict: results.Verdict{Status: results.Valid}}
	if err := results.WriteRun(dir, record); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr strings.Builder
	if code := execute([]string{"report", "--files", dir}, &stdout, &stderr); code != exitOK {
		t.Fatalf("exit %d: %s", code, stderr.String())
	}
	page, err := os.ReadFile(strings.TrimSpace(stdout.String()))
	if err != nil || !regexp.MustCompile(`<title>[^<]*mixed`).Match(page) {
		t.Errorf("want an HTML page with the run's name in its title; got error %v, page %.600s", err, page)
	}
	for _, args := range [][]string{{"report", "--format", "hgrm", dir, dir}, {"report", "--format", "xml", dir}, {"report", "--files"}} {
		if code := execute(args, io.Discard, io.Discard); code != exitUsage {
			t.Errorf("%q: exit %d, want %d", args, code, exitUsage)
		}
	}
}
