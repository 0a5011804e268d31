package operate

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestStoredSentencesBecomeNotices(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, costsFile), []byte(`{"warnings": ["a", "b"]}`), 0o644); err != nil {
		t.Fatal(err)
	}
	found, err := Reader.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := found.(*Report).Costs.Notices.Serious().Texts(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got the warnings %q", got)
	}
}
