package keyset

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/testkit"
)

// TestFoldersOfSnapshots arranges real files of Dragonfly as users may have them.
func TestFoldersOfSnapshots(t *testing.T) {
	stored := testkit.Decoded(t, "../../redis/rdb/testdata/snapshots")
	const whole = "lzf/dump-*>d/dump-* " // what * matches is kept
	for _, c := range []struct{ name, files, inputs, want string }{
		{"folder", whole, "d", "84 keys in [d/dump-summary.dfs]."},
		{"summary", whole, "d/dump-summary.dfs", "84 keys in [d/dump-summary.dfs]."},
		{"all files", whole, "d/*", "84 keys in [d/dump-summary.dfs]."},
		{"numbered files", whole, "d/dump-0*", "84 keys in [d/dump-summary.dfs]."},
		{"timestamp", "zstd/dump-*>d/dump-2026-01-02T03:04:05-*", "d", "87 keys"},
		{"one thread", whole, "d/dump-0001.dfs", "only the keys of one thread"},
		{"one thread, renamed", "lzf/dump-0001.dfs>d/x.rdb", "d", "only the keys of one thread"},
		{"summary, renamed", "lzf/dump-summary.dfs>d/x.rdb", "d", "must be a file NAME-summary.dfs"},
		{"during the next save", whole + "zstd/dump-*>d/dump-*.tmp", "d", "84 keys in [d/dump-summary.dfs]."},
		{"during the first save", "zstd/dump-*>d/dump-*.tmp", "d", "has not finished"},
		{"last file missing", "lzf/dump-s*>d/dump-s* lzf/dump-0000*>d/dump-0000*", "d", "dump-0001.dfs is missing"},
		{"summary missing", "lzf/dump-0*>d/dump-0*", "d", "dump-summary.dfs is missing"},
		{"mixed", whole + "zstd/dump-0001*>d/dump-0001*", "d", "dump-0001.dfs belongs to another snapshot"},
		{"left by more threads", "zstd/dump-*>d/dump-* " + whole, "d", "dump-0002.dfs belongs to another snapshot"},
		{"one file twice", whole + "lzf/dump-0000*>d/dump-0001*", "d", "of another thread"},
		{"two snapshots", whole + "zstd/dump-*>d/new-*", "d", "without proof"},
		{"two snapshots by pattern", whole + "zstd/dump-*>d/new-*", "d/*", "they count twice"},
		{"with an RDB file", whole + "lzf/dump-0001.dfs>d/dump.rdb", "d", "without proof"},
		{"two nodes by summary", whole + "zstd/dump-*>d/new-*", "d/*summary.dfs", "171 keys"},
		{"two nodes in folders", "lzf/dump-*>d/a/dump-* zstd/dump-*>d/b/dump-*", "d/*/*", "171 keys"},
		{"a copy", whole + "lzf/dump-*>e/dump-*", "?", "84 keys in [d/dump-summary.dfs]. e/dump-summary.dfs is left out"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for rule := range strings.FieldsSeq(c.files) {
				from, to, _ := strings.Cut(rule, ">")
				copyMatching(t, filepath.Join(stored, from), to)
			}
			inputs, _ := filepath.Glob(c.inputs)
			for _, o := range []Options{{Threads: 2}, {Threads: 1, Checksums: ChecksumNever}} {
				s, err := Read(t.Context(), inputs, o)
				got := fmt.Sprintf("%d keys in %v. %s", s.Keys, s.Names, strings.Join(s.Notices().Of(Duplicate, Overlap, backupfiles.Ambiguous, PartOfSnapshot).Texts(), " "))
				if err != nil {
					got = err.Error()
				}
				if !strings.Contains(got, c.want) || (strings.HasSuffix(c.want, ".") && got != c.want+" ") {
					t.Errorf("got %q, want %q", got, c.want)
				}
			}
		})
	}
}

// TestExpiriesOfASnapshot reads 12 sessions with a TTL, and a set of which only the members expire.
func TestExpiriesOfASnapshot(t *testing.T) {
	s, err := Read(t.Context(), []string{testkit.Decoded(t, "../../redis/rdb/testdata/snapshots/lzf")}, Options{})
	if expiring := s.Keys - s.Values.TTLs[NoTTL].Keys; err != nil || expiring != 12 {
		t.Errorf("%d keys expire, want 12: %v", expiring, err)
	}
}

// copyMatching copies the files that match a pattern. A * in to stands for what the * at the
// end of the pattern has matched.
func copyMatching(t *testing.T, pattern, to string) {
	files, _ := filepath.Glob(pattern)
	for _, file := range files {
		content, err := os.ReadFile(file)
		path := strings.Replace(to, "*", strings.TrimPrefix(file, strings.TrimSuffix(pattern, "*")), 1)
		if err = cmp.Or(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}
