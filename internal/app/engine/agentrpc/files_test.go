package agentrpc

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFilesReachTheAgents(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ours, other := filepath.Join(dir, "values.tsv"), filepath.Join(dir, "other.tsv")
	content := bytes.Repeat([]byte("12345"), chunkBytes/2)
	if err := errors.Join(os.WriteFile(ours, content, 0o600), os.WriteFile(other, make([]byte, len(content)), 0o600)); err != nil {
		t.Fatal(err)
	}
	offered, err := identify(ours)
	if err != nil {
		t.Fatal(err)
	}
	// The path stands for what the agents have in the file's place.
	for path, wantChunks := range map[string]int{ours: 0, other: 3, filepath.Join(dir, "missing.tsv"): 3} {
		f := gather(t, calm, 0, 0)
		offered.Path = path
		chunks := 0
		for range 2 { // runs
			if err := f.group.sendFile(t.Context(), offered, func(float64) { chunks++ }); err != nil {
				t.Fatal(err)
			}
		}
		driver := f.drive(t)
		found := (*f.workers[1].locates.Load())(ours)
		if got, err := os.ReadFile(found); !bytes.Equal(got, content) || chunks != wantChunks || !strings.HasSuffix(found, ".tsv") {
			t.Errorf("with %s, an agent has %d bytes in %s after %d chunks: %v", path, len(got), found, chunks, err)
		}
		f.dismiss(t, driver)
		if _, err := os.Stat(found); (err == nil) != (found == ours) {
			t.Errorf("%s after the session: %v", found, err)
		}
	}
	if CheckFile("-") == nil || CheckFile(os.DevNull) == nil {
		t.Error("a pipe or a device is accepted")
	}
}
