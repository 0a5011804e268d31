package main

import (
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gist"
)

func TestFolderHasTheGistOfEachReport(t *testing.T) {
	dir := t.TempDir()
	for command, want := range map[string]string{"keys": "| node ", "templates": "`user:<int>`"} {
		analyzeOK(t, "user:1\nuser:2\nuser:3\n", command, "-", "--out", dir)
		g, err := gist.Decode(testkit.ReadFile(t, filepath.Join(dir, "analyze-"+command+gist.Extension)))
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := gist.Summary([]gist.Part{{Gist: g}}).Markdown(&out); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), "3 keys") || !strings.Contains(out.String(), want) {
			t.Errorf("%s: want the answer and %q:\n%s", command, want, &out)
		}
	}
}
