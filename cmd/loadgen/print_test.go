package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/results"
	"slotbench/results/report"
)

// TestPrint checks that a run normally prints only a summary. It prints the
// whole report if the user asks for all figures or gives a format, even if that
// format is table, the default.
func TestPrint(t *testing.T) {
	record := &results.Record{Schema: results.Schema, Name: "mixed", Verdict: results.Verdict{Status: results.Valid}}
	out := t.TempDir()
	if err := os.WriteFile(filepath.Join(out, report.FileHTML), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const detail = "\nLoad generator\n"
	page := "Report: " + filepath.Join(out, report.FileHTML)
	for _, c := range []struct {
		args       string
		want, lack string
	}{
		{"", page, detail},
		{"--details", detail, "\nNext\n"},
		{"--details", page, "\nNext\n"},
		{"--format table", detail, "\nNext\n"},
		{"--format json", `"schema"`, "Verdict: "},
		{"--format json --details", `"schema"`, "Verdict: "},
	} {
		var stdout bytes.Buffer
		o := parsed(t, strings.Fields(c.args)...)
		o.program = newProgram(&stdout, nil)
		if err := o.print(record, filepath.Join(out, results.RunFile)); err != nil {
			t.Fatal(err)
		}
		text := stdout.String()
		unwrapped := strings.Join(strings.Fields(text), " ") // where a line breaks depends on the length of TMPDIR
		if !strings.Contains(text+unwrapped, c.want) || strings.Contains(text, c.lack) {
			t.Errorf("%q: want %q, not %q:\n%s", c.args, c.want, c.lack, text)
		}
	}
}
