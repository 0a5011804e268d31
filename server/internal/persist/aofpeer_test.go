package persist

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// aofCheck returns the path of redis-check-aof. The program must be in the
// folder of redis-server.
func aofCheck(t testing.TB) string {
	t.Helper()
	binary := peer.Redis7.Binary(t)
	if real, err := filepath.EvalSymlinks(binary); err == nil {
		binary = real
	}
	for _, name := range []string{filepath.Join(filepath.Dir(binary), "redis-check-aof"), "redis-check-aof"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("redis-check-aof not found: install it with scripts/peers")
	return ""
}

// startOn runs a real Redis server whose append-only file is in dir.
func startOn(t testing.TB, dir string, args ...string) *peer.Conn {
	t.Helper()
	c := peer.Dial(t, peer.Redis7.Start(t, append([]string{"--dir", dir, "--appendonly", "yes"}, args...)...))
	for strings.HasPrefix(string(c.Do("ping")), "-LOADING") {
	}
	return c
}

// TestRealServerLoadsOurFiles checks that a real Redis server loads the files
// of this package, even after a rewrite and a crash. redis-check-aof must find
// no errors in them.
func TestRealServerLoadsOurFiles(t *testing.T) {
	check := aofCheck(t)
	dir := t.TempDir()
	m := newModel(t, dir)
	m.options.Timestamps = true
	m.must(m.aof.Start(t.Context()))
	m.do("set", "a", "old")
	m.must(m.aof.BeginRewrite(t.Context()))
	m.aof.rewrites.Wait()
	for i := range 1000 {
		m.do("set", fmt.Sprint("key", i), strings.Repeat("v", i))
	}
	m.must(m.aof.Flush())
	for name, at := range map[string]string{"after a crash": crashed(t, dir), "as it is": dir} {
		if at == dir {
			m.must(m.aof.TurnOff())
		}
		output, err := exec.Command(check, filepath.Join(at, "appendonlydir", "appendonly.aof.manifest")).CombinedOutput()
		if err != nil || !strings.Contains(string(output), "All AOF files and manifest are valid") {
			t.Errorf("%s: redis-check-aof: %v\n%s", name, err, output)
		}
		c := startOn(t, at)
		if n := c.Text("dbsize"); n != "1001" {
			t.Errorf("%s: a real server loaded %s keys, want 1001", name, n)
		}
		if got := c.Text("get", "key999"); got != m.keys["key999"] || c.Text("get", "a") != "old" {
			t.Errorf("%s: a real server loaded different values", name)
		}
	}
}

// TestFilesOfARealServer loads and continues the files of a real Redis server.
// Afterwards, the real server must be able to load them again.
func TestFilesOfARealServer(t *testing.T) {
	dir := t.TempDir()
	name := "my app.aof" // the manifest writes this name in quotes
	c := startOn(t, dir, "--aof-use-rdb-preamble", "no", "--appendfsync", "always", "--appendfilename", name, "--aof-timestamp-enabled", "yes")
	for i := range 100 {
		c.Do("set", fmt.Sprint("key", i), fmt.Sprint(i))
	}
	c.Do("bgrewriteaof")
	c.Do("multi")
	c.Do("set", "a", "1")
	c.Do("append", "a", "2")
	c.Do("exec")
	for !strings.Contains(c.Text("info", "persistence"), "aof_rewrite_in_progress:0") {
	}
	at := crashed(t, dir)
	m := newModel(t, at)
	m.aof.config.Filename, m.aof.folder.name = name, name
	loaded, err := m.aof.Load(t.Context(), m)
	if err != nil || len(m.keys) != 101 || m.keys["a"] != "12" || loaded.CutBytes != 0 {
		t.Fatalf("Load: %d keys, %+v, %v; want 101 keys, a=12 and nothing cut off", len(m.keys), loaded, err)
	}
	m.must(m.aof.Start(t.Context()))
	m.do("set", "more", "keys")
	m.must(m.aof.TurnOff())
	if n := startOn(t, at, "--appendfilename", name).Text("dbsize"); n != "102" {
		t.Errorf("the real server loaded %s keys, want 102", n)
	}
}
