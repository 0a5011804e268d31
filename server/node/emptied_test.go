package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// TestFlushedKeysAfterAKillAsRedis deletes all keys in several ways. It then
// starts a node with a copy of the snapshot file, as if the server had been
// killed. The number of keys must be the same as with a real server's file.
func TestFlushedKeysAfterAKillAsRedis(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		name, points string
		commands     [][]string
	}{
		{"FLUSHALL", "3600 1", [][]string{{"FLUSHALL"}}},
		{"FLUSHALL without save points", "", [][]string{{"FLUSHALL"}}},
		{"FLUSHDB", "3600 1", [][]string{{"FLUSHDB"}}},
		{"a transaction", "3600 1", [][]string{{"MULTI"}, {"FLUSHALL"}, {"EXEC"}}},
		{"a script", "3600 1", [][]string{{"EVAL", "return redis.call('flushall')", "0"}}},
	} {
		t.Run(test.name, func(t *testing.T) {
			theirs, ours := t.TempDir(), t.TempDir()
			keysOf := func(addr, dir string) string {
				c := peer.Dial(t, addr)
				c.Text("SET", "a", "1")
				c.Text("SAVE")
				for _, args := range test.commands {
					c.Value(args...)
				}
				data, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
				if err != nil {
					t.Fatal(err)
				}
				killed := t.TempDir()
				if err := os.WriteFile(filepath.Join(killed, "dump.rdb"), data, 0o600); err != nil {
					t.Fatal(err)
				}
				again := peer.Dial(t, startNode(t, inFolder(killed)))
				awaitLoaded(t, again)
				return again.Text("DBSIZE")
			}
			want := keysOf(peer.Redis7.Start(t, "--dir", theirs, "--save", test.points), theirs)
			got := keysOf(startNode(t, func(c *server.Config) {
				c.Dir = ours
				if err := c.SetParameter("save", test.points); err != nil {
					t.Fatal(err)
				}
			}), ours)
			if got != want {
				t.Errorf("%s keys, Redis has %s", got, want)
			}
		})
	}
}

// TestWritesAfterAFailedShutdownAsRedis checks that a server continues to
// accept writes if SHUTDOWN cannot save the data, as in Redis.
func TestWritesAfterAFailedShutdownAsRedis(t *testing.T) {
	theirs, ours := t.TempDir(), t.TempDir()
	a := peer.Dial(t, peer.Redis7.Start(t, "--dir", theirs, "--save", "3600 1"))
	b := peer.Dial(t, startNode(t, func(c *server.Config) {
		c.Dir, c.Saving.Points = ours, []server.SavePoint{{Seconds: 3600, Changes: 1}}
	}))
	for c, dir := range map[*peer.Conn]string{a: theirs, b: ours} {
		c.Text("SET", "k", "v")
		dump := filepath.Join(dir, "dump.rdb")
		if err := os.Mkdir(dump, 0o755); err != nil { // a folder at the path of the new file makes saving fail
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Remove(dump) }) // so that the node can save when it ends
		if got := string(c.Do("SHUTDOWN")); !strings.HasPrefix(got, "-ERR Errors trying to SHUTDOWN") {
			t.Errorf("SHUTDOWN = %q, want an error", got)
		}
	}
	sameAnswers(t, a, b, "SET k w", "GET k")
}
