package capacity

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestStoredSentencesBecomeNotices(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, severalFile), []byte(`{"schema": 1, "systems": [{"schema": 1}, {"schema": 1, "warnings": ["a", "b"]}]}`), 0o644); err != nil {
		t.Fatal(err)
	}
	found, err := Reader.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := found.(*Report).Systems[1].Notices.Serious().Texts(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got the warnings %q", got)
	}
}
