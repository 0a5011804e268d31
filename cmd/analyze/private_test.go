package main

import (
	"os"
	"testing"
)

// TestReportFilesArePrivate checks that other users cannot read the names of keys in the files of --out.
func TestReportFilesArePrivate(t *testing.T) {
	dir := t.TempDir()
	if code, _, stderr := analyze(t, "user:1\nuser:2\n", "keys", "-", "--out", dir); code != exitOK {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		if info, err := file.Info(); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: want the mode 0600, got %v, %v", file.Name(), info, err)
		}
	}
}
