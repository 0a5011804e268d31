package sides

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNamingEachFileIsAWayPastARefusal(t *testing.T) {
	folder := t.TempDir()
	dump := func(folder, key, value string) string {
		path := filepath.Join(folder, key+".rdb")
		text := "REDIS0009\xfe\x00\x00\x01" + key + "\x01" + value + "\xff" + strings.Repeat("\x00", 8)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	a, b, otherA := dump(folder, "a", "1"), dump(folder, "b", "1"), dump(t.TempDir(), "a", "2")
	for _, c := range []struct {
		paths   []string
		refused bool
	}{{[]string{folder}, true}, {[]string{a, b}, false}, {[]string{a, otherA}, true}} {
		files, err := (&Job{Source: Source{paths: c.paths}, Target: "redis://:sesame@new", CommandLine: append([]string{"copy"}, c.paths...)}).inventory(t.Context())
		if err == nil {
			files.Close()
		}
		if (err != nil) != c.refused || (c.refused && !strings.Contains(err.Error(), ".rdb`\nThese commands omit")) {
			t.Errorf("%s: %v, want a refusal: %t", c.paths, err, c.refused)
		}
	}
}
