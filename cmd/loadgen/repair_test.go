package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRepairListsWhatIsLeft runs the repair command without an argument: first
// with nothing to undo, then with runs that have left changes behind.
func TestRepairListsWhatIsLeft(t *testing.T) {
	t.Chdir(t.TempDir())
	list := func() string {
		var stdout strings.Builder
		if code := execute([]string{"repair"}, &stdout, io.Discard); code != exitOK {
			t.Fatalf("exit %d", code)
		}
		return stdout.String()
	}
	if got := list(); got != "No run in runs has left anything behind.\n" {
		t.Errorf("with no runs, got %q; want a message that nothing is left behind", got)
	}
	for name, text := range map[string]string{
		"runs/1/owed.json":       `{"target":"redis://127.0.0.1:1","changes":{"schema":1,"prefix":"a:"}}`,
		"runs/2/001-A/owed.json": `{"target":"redis://127.0.0.1:2","changes":{"schema":1,"prefix":"b:"}}`,
		"runs/3/owed.json":       `not a record`,
		"runs/4/run.json":        `{}`,
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want := `redis://127.0.0.1:1, unless that run is under way:
  to be removed: keys under the prefix "a:"
  loadgen repair runs/1/owed.json
redis://127.0.0.1:2, unless that run is under way:
  to be removed: keys under the prefix "b:"
  loadgen repair runs/2/001-A/owed.json
`
	if got := list(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
