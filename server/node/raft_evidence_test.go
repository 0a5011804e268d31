package node

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// withAppendOnly turns on a member's append-only file, and gives it time to restart.
func withAppendOnly(c *server.Config) {
	c.AppendOnly.On = true
	c.Cluster.TimeoutMillis = 5000
}

// awaitHealth waits until the member's health contains a text.
func (m *member) awaitHealth(t *testing.T, want string) {
	t.Helper()
	testkit.Until(t, "health with "+want, func() bool {
		answer, err := http.Get("http://" + m.addr + "/v1/cluster/health")
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		return err == nil && strings.Contains(string(text), want)
	})
}

// lag makes a replica stop copying, until it is given another primary or address.
func (m *member) lag() { m.node.replica.Follow("127.0.0.1", m.node.server.Port()) }

// backUp copies the member's append-only file, and returns a function that puts the
// copy back.
func (m *member) backUp(t *testing.T) (restore func()) {
	t.Helper()
	folder := filepath.Join(m.config.Dir, m.config.AppendOnly.Folder)
	backup := filepath.Join(t.TempDir(), "backup")
	if err := os.CopyFS(backup, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.RemoveAll(folder), os.Rename(backup, folder)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRaftIntactFileBeatsLaggingReplica restarts a primary whose last write has
// reached only its own file.
func TestRaftIntactFileBeatsLaggingReplica(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, withAppendOnly)
	replicate(t, b, a)
	b.lag()
	awaitReply(t, a.client, "SET later value", "+OK")
	a.stop()
	a.start(t)
	awaitReply(t, a.client, "GET later", "value")
	awaitReply(t, b.client, "DBSIZE", ":2\r\n")
	c.awaitHealth(t, `"status": "ok"`)
}

// TestRaftRestartedReplicaBeatsOldFolder restarts a whole shard. The primary's
// folder is a backup from before it had a replica.
func TestRaftRestartedReplicaBeatsOldFolder(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, withKeptPorts(t, withAppendOnly))
	awaitReply(t, a.client, "SET key old", "+OK")
	restore := a.backUp(t)
	replicate(t, b, a)
	awaitReply(t, a.client, "SET later value", "+OK")
	awaitReply(t, b.client, "DBSIZE", ":2\r\n")
	awaitReply(t, b.client, "INFO persistence", "aof_rewrite_in_progress:0") // until then, its file is from before the full sync
	a.config.Port = 0                                                        // it returns at a new address
	a.stop()
	b.stop()
	restore()
	b.start(t)
	a.start(t)
	awaitReply(t, b.client, "GET later", "value")
	awaitReply(t, a.client, "DBSIZE", ":2\r\n")
	c.awaitHealth(t, `"status": "ok"`)
}

// TestRaftKeepsDivergedKeys lets a lagging replica replace a dead primary. That comes
// back with a write that its successor lacks, and must save it. Redis must load
// the copy, and the append-only file with its annotations.
func TestRaftKeepsDivergedKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	a, b, c := startThree(t, func(c *server.Config) { c.AppendOnly.On = true })
	replicate(t, b, a)
	awaitReply(t, b.client, "INFO persistence", "aof_rewrite_in_progress:0")
	b.lag()
	awaitReply(t, a.client, "SET lost value", "+OK")
	a.stop()
	awaitReply(t, b.client, "SET later value", "+OK")
	a.start(t)
	c.awaitHealth(t, "had diverged from its primary")
	copies, _ := filepath.Glob(filepath.Join(a.config.Dir, "diverged-*.rdb"))
	if len(copies) != 1 {
		t.Fatalf("the copies are %q, want one", copies)
	}
	a.stop()
	a.start(t)
	if got := a.node.diverged.warnings(); len(got) != 1 || !strings.Contains(got[0], copies[0]) {
		t.Errorf("after a restart, the warnings are %q, want one that names %s", got, copies[0])
	}
	saved := t.TempDir()
	if err := os.Rename(copies[0], filepath.Join(saved, "dump.rdb")); err != nil {
		t.Fatal(err)
	}
	c.awaitHealth(t, `"status": "ok"`)
	b.stop()
	t.Run("Redis", func(t *testing.T) {
		awaitReply(t, dial(t, peer.Redis7.Start(t, "--dir", saved)), "GET lost", "value")
		awaitReply(t, dial(t, peer.Redis7.Start(t, "--dir", b.config.Dir, "--appendonly", "yes")), "GET later", "value")
	})
}
