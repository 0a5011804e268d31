package report

import (
	"strings"
	"testing"
)

func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{"a:é": "a:é", "a\x00": `"a\x00"`, `"a"`: `"\"a\""`, "\xff": `"\xff"`} {
		if got := Printable(text); got != want {
			t.Errorf("printable(%q) = %s", text, got)
		}
	}
}

func TestShortenedNamesDiffer(t *testing.T) {
	long := strings.Repeat("production_", 5)
	names := []string{"short", long + "users:*", long + "orders:*", long + "a:" + long, long + "b:" + long, long + "b:" + long + "x" + long}
	seen := map[string]bool{}
	for i, short := range ShortenAll(names) {
		if seen[short] || i > 0 && !strings.Contains(short, "…") {
			t.Errorf("%s became %s", names[i], short)
		}
		seen[short] = true
	}
}
