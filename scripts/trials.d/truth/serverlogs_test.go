package truth

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestReadLogs(t *testing.T) {
	dir := t.TempDir()
	text := `12:M 18 Dec 2026 15:13:29.000 * Failover election won: I'm the new master.
not a log line
13:M 18 Dec 2026 15:13:33.500 * Marking node a () as failing (quorum reached).
14:M 18 Dec 2026 15:13:33.499 * FAIL message received from b () about a ()
15:S 18 Dec 2026 15:13:34.250 * Starting a failover election for epoch 7.
15:S 18 Dec 2026 15:13:34.260 * Failover election won: I'm the new primary.
`
	if err := os.WriteFile(filepath.Join(dir, serverLog), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	killed := time.Date(2026, 12, 18, 15, 13, 30, 0, time.Local)
	found, err := readLogs(dir, killed)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]time.Duration{"agreed": 3499, "election": 4250, "promoted": 4260} {
		if got := found[name].Sub(killed); got != want*time.Millisecond {
			t.Errorf("stage %s was reached %s after the kill, want %d ms", name, got, want)
		}
	}
	if _, err := readLogs(dir, killed.Add(time.Minute)); err == nil {
		t.Error("readLogs succeeded although the servers logged nothing after the kill; want an error")
	}
}
