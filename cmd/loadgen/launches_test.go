package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// countingServer returns a program that runs a server, and a function that returns how often it did.
func countingServer(t *testing.T, s *peer.Server) (path string, starts func() int) {
	path = filepath.Join(t.TempDir(), "server")
	script := "#!/bin/sh\necho >>\"$0.log\"\nexec '" + s.Binary(t) + "' \"$@\"\n"
	if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return path, func() int { return len(testkit.ReadFile(t, path+".log")) }
}

// manyNodes is a cluster size that the repeated starts of one server, as on a taken port, do not reach.
const manyNodes = 10

func TestServerOptionsAreCheckedWithoutACluster(t *testing.T) {
	t.Parallel()
	for _, bad := range []string{"no-such-option 1", "rename-command CONFIG OTHER"} {
		server, starts := countingServer(t, peer.Any)
		p := start(t, "run", "local:redis", "local:redis --server-arg '"+bad+"'", "--binary", server, "--nodes", strconv.Itoa(manyNodes))
		if code := p.wait(); code != exitFailed || starts() >= manyNodes {
			t.Errorf("%s: exit %d after %d servers; want a failure before any cluster:\n%s", bad, code, starts(), p.stderr.String())
		}
	}
}

// TestStrategiesAreListedWithoutACluster uses a gate that is refused once the strategies are known.
func TestStrategiesAreListedWithoutACluster(t *testing.T) {
	t.Parallel()
	server, starts := countingServer(t, peer.Redis7)
	p := start(t, "migrate", "local:redis", "--binary", server, "--nodes", strconv.Itoa(manyNodes), "--gate", "migration <= +10%")
	if code := p.wait(); !strings.Contains(p.stderr.String(), "needs a second system or strategy") || starts() >= manyNodes {
		t.Errorf("exit %d after %d servers; want a refusal before any cluster:\n%s", code, starts(), p.stderr.String())
	}
}
