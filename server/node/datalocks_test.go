package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server"
)

func savingIn(dir string) func(*server.Config) {
	return func(c *server.Config) {
		c.Dir = dir
		c.Saving.Points = []server.SavePoint{{Seconds: 3600, Changes: 1}}
	}
}

func appendingIn(dir string) func(*server.Config) {
	return func(c *server.Config) {
		c.Dir = dir
		c.AppendOnly.On = true
	}
}

func TestSecondOwnerOfDataFilesIsRefused(t *testing.T) {
	for file, in := range map[string]func(string) func(*server.Config){"dump.rdb": savingIn, "appendonly.aof": appendingIn} {
		dir := t.TempDir()
		startNode(t, in(dir))
		second := testConfig(t)
		in(dir)(&second)
		if _, err := New(Config{Server: second}); err == nil || !strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), "--dir") {
			t.Errorf("a second node on %s: got %v, want a refusal with advice", file, err)
		}
		second.Saving.Filename = "second.rdb"
		second.AppendOnly.Folder = "second"
		startConfigured(t, Config{Server: second})
	}
}

func TestOwnerRemovesTheSnapshotsThatCrashesHaveLeft(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{".dump.rdb4611686018427387904": false, ".dump.rdb20270110093000": true, ".other.rdb4611686018427387904": true}
	for name := range stays {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("REDIS"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	startNode(t, savingIn(dir))
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: want it to stay: %v; got %v", name, want, err)
		}
	}
}

// Nodes that save nothing by themselves share a folder, until a command makes a second one write.
func TestCommandsWriteNoFileOfAnotherNode(t *testing.T) {
	dir := t.TempDir()
	inDir := func(c *server.Config) { c.Dir = dir }
	first, second := dial(t, startNode(t, inDir)), dial(t, startNode(t, inDir))
	first.expect("SAVE", "+OK\r\n")
	testkit.Until(t, "the first node has loaded its keys", func() bool { return first.do("CONFIG SET appendonly yes") == "+OK\r\n" })
	for _, line := range []string{"SAVE", "BGSAVE", "SHUTDOWN SAVE", "BGREWRITEAOF", "CONFIG SET appendonly yes", `CONFIG SET save "60 1"`} {
		if got := second.do(line); !strings.HasPrefix(got, "-ERR") {
			t.Errorf("%s = %q, want an error", line, got)
		}
	}
}

func TestNewDataFilesArePrivate(t *testing.T) {
	dir := t.TempDir()
	c := dialLoaded(t, startNode(t, appendingIn(dir)))
	wantPerm := func(name string, want os.FileMode) {
		t.Helper()
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v; want the permissions %v", name, info, err, want)
		}
	}
	c.Text("SAVE")
	wantPerm("dump.rdb", 0o600)
	wantPerm("appendonlydir", 0o700)
	if err := os.Chmod(filepath.Join(dir, "dump.rdb"), 0o640); err != nil {
		t.Fatal(err)
	}
	c.Text("SAVE")
	wantPerm("dump.rdb", 0o640)
}
