package sides

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/app/keycopy"
)

func TestDeleteForOneNodeNeedsConsent(t *testing.T) {
	folder := filepath.Dir(writeDump(t, filepath.Join(t.TempDir(), "dump.rdb"), keyspace{"b": "v"}, 0, "")) // in slot 3300
	nodes := strings.Repeat("a", 40) + " 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-8191\n" +
		strings.Repeat("b", 40) + " 127.0.0.1:7001@17001 master - 0 0 2 connected 8192-16383\n"
	if err := os.WriteFile(filepath.Join(folder, "nodes.conf"), []byte(nodes), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		options keycopy.Options
		refused bool
	}{
		{keycopy.Options{}, false},
		{keycopy.Options{Delete: true}, true},
		{keycopy.Options{Delete: true, Assume: []string{keycopy.AssumePartial}}, false},
	} {
		files, err := (&Job{Source: Source{paths: []string{folder}}, Options: c.options}).inventory(t.Context())
		if err == nil {
			files.Close()
		}
		if (err != nil) != c.refused {
			t.Errorf("%+v: %v, want a refusal: %t", c.options, err, c.refused)
		}
	}
}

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
