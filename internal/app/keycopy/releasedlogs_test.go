package keycopy

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"slotbench/internal/testkit"
)

// Each folder in testdata/releases holds two logs that this release has written: server.jsonl of
// two copies from a running server, which lost the key "deleted" in between, and backup.jsonl of a
// copy from its RDB file. The target then had the keys that this test gives it.
func TestLogsOfReleasesContinue(t *testing.T) {
	t.Parallel()
	source, target := start(t), start(t)
	source.Text("MSET", "kept", "1", "changed", "new")
	source.Value("HSET", "hash", "field", "value")
	targetAddr := regexp.MustCompile(`"target":\["([^"]+)"`)
	for _, release := range []string{"0.13.0", "0.14.0", "0.15.0"} {
		for _, name := range []string{"server.jsonl", "backup.jsonl"} {
			target.Text("FLUSHALL")
			target.Text("MSET", "kept", "1", "changed", "old", "gone", "1", "own", "the target's own")
			target.Value("HSET", "hash", "field", "value")
			text := testkit.ReadFile(t, filepath.Join("testdata/releases", release, name))
			text = bytes.ReplaceAll(text, targetAddr.FindSubmatch(text)[1], []byte(target.addr))
			log := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(log, text, 0o600); err != nil {
				t.Fatal(err)
			}
			mustCopy(t, Running(source.nodes()), target.nodes(), Options{Log: log, Delete: true, Assume: []string{AssumeDeleted}})
			got := target.Text("GET", "changed") + ", " + target.Text("GET", "gone") + ", " + target.Text("GET", "own")
			if want := "new, , the target's own"; got != want {
				t.Errorf("%s of %s: the keys changed, gone and own hold %q, want %q", name, release, got, want)
			}
		}
	}
}
