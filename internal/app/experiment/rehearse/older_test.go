package rehearse

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestStoredSentencesBecomeNotices(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, reportFile), []byte(`{"schema": 1, "doubts": ["a"], "warnings": ["b"]}`), 0o644); err != nil {
		t.Fatal(err)
	}
	found, err := Reader.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := found.(*Report).Notices.Serious().Texts(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got the warnings %q", got)
	}
}
