package testkit

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
)

// recorder collects the failures of a test instead of failing.
type recorder struct {
	testing.TB
	said string
}

func (r *recorder) Errorf(format string, args ...any) { r.said += fmt.Sprintf(format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Errorf(format, args...) }

func TestUntil(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		calls := 0
		Until(r, "the third call", func() bool { calls++; return calls == 3 })
		if calls != 3 || r.said != "" {
			t.Errorf("got %d calls and the failure %q, want 3 and none", calls, r.said)
		}
		Until(r, "pigs fly", func() bool { return false })
		if want := "timed out after 2m0s: waiting until pigs fly"; r.said != want {
			t.Errorf("got %q, want %q", r.said, want)
		}
	})
}

func TestGolden(t *testing.T) {
	defer func(was bool) { rewrite = was }(rewrite)
	path := filepath.Join(t.TempDir(), "new", "golden")
	r := &recorder{TB: t}
	rewrite = true
	Golden(r, path, "a\nb\nc\n")
	rewrite = false
	Golden(r, path, []byte("a\nb\nc\n"))
	if r.said != "" {
		t.Fatalf("equal texts fail: %s", r.said)
	}
	Golden(r, path, "a\nx\ny\nc\n")
	if want := "from line 2 (- file, + test):\n- b\n+ x\n+ y\n"; !strings.HasSuffix(r.said, want) {
		t.Errorf("got %q, want it to end with %q", r.said, want)
	}
}
