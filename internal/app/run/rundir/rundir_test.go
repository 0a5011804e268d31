package rundir

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/results"
)

func TestClaimFolder(t *testing.T) {
	dir := t.TempDir()
	release, err := Claim(filepath.Join(dir, "a", "b"))
	if err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(filepath.Join(dir, "a", "b")); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir = %v, %v; want an empty folder", entries, err)
	}
	release()
	if _, err := os.Stat(filepath.Join(dir, "a")); err == nil {
		t.Error("release left an empty folder behind")
	}
	blocked := filepath.Join(dir, "file")
	if err := os.WriteFile(blocked, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Claim(filepath.Join(blocked, "run")); err == nil || !strings.Contains(err.Error(), "--out "+blocked) {
		t.Errorf("claiming a folder under a regular file: got %v, want an error that names --out", err)
	}
}

// TestMoveAside checks that an older record is moved together with its report
// files, and that other files stay in the folder.
func TestMoveAside(t *testing.T) {
	dir := t.TempDir()
	var stderr bytes.Buffer
	note := func(text string) { stderr.WriteString(text) }
	for _, older := range []string{"older-1", "older-2"} {
		if err := results.WriteRun(dir, &results.Record{Schema: results.Schema, Name: older}); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"report.md", "notes.txt"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(older), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := MoveAside(dir, results.RunFile, note); err != nil {
			t.Fatal(err)
		}
		record, err := results.ReadRun(filepath.Join(dir, older))
		if err != nil || record.Name != older || !IsFile(filepath.Join(dir, older, "report.md")) || !strings.Contains(stderr.String(), filepath.Join(dir, older)) {
			t.Errorf("the old record was not moved with its report, or the move was not announced: record %+v, error %v, stderr %s", record, err, stderr.String())
		}
		if IsFile(filepath.Join(dir, results.RunFile)) || !IsFile(filepath.Join(dir, "notes.txt")) {
			t.Error("want the old record moved, and notes.txt left in its place")
		}
	}
}
