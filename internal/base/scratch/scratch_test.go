package scratch

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestAFileHasTheNameOfItsInputUntilItIsRemoved(t *testing.T) {
	root := t.TempDir()
	t.Setenv("TMPDIR", root)
	var s Space
	path, err := s.TempFile("backups/dump.rdb")
	modified := time.Unix(1_700_000_000, 0)
	if err = errors.Join(err, Store(t.Context(), path, strings.NewReader("data"), modified)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() != 4 || !info.ModTime().Equal(modified) {
		t.Errorf("stored %+v, %v", info, err)
	}
	if err := s.Error(fmt.Errorf("%s: %w", path, os.ErrInvalid)); !errors.Is(err, os.ErrInvalid) || !strings.HasPrefix(err.Error(), "backups/dump.rdb: ") {
		t.Errorf("the error is %q", err)
	}
	s.Remove()
	if left, err := os.ReadDir(root); err != nil || len(left) > 0 {
		t.Errorf("left %v, %v", left, err)
	}
}
