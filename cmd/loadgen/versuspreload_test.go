package main

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// TestTurnsPreloadAnExistingServerOnce counts the SETs of three repetitions that only read.
func TestTurnsPreloadAnExistingServerOnce(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const keys, valueBytes = 200, 10_000
	for name, c := range map[string]struct {
		flags     string
		oneServer bool
		preloads  int
	}{
		"two servers":           {"", false, 1},
		"a load that adds keys": {"--fill-misses", false, 3},
		"one server":            {"", true, 6},
	} {
		t.Run(name, func(t *testing.T) {
			a, dir := peer.Start(t), t.TempDir()
			b := a
			if !c.oneServer {
				b = peer.Start(t)
			}
			server := peer.Dial(t, a)
			server.Text("SET", "mine", "1")
			line := fmt.Sprintf("run %s --vs %s --turns 50ms --runs 3 --duration 100ms --warmup 0s -w uniform --ratio 0:1 --rate 2000 -c 2 "+
				"--keys %d --value-size %d --allow-data %s --out", a, b, keys, valueBytes, c.flags)
			var out bytes.Buffer
			if code := execute(append(strings.Fields(line), dir), &out, &out); code != exitOK {
				t.Fatalf("exit code %d:\n%s", code, &out)
			}
			_, calls, _ := strings.Cut(server.Text("INFO", "commandstats"), "cmdstat_set:")
			var sets int
			if _, err := fmt.Sscanf(calls, "calls=%d", &sets); err != nil || sets/keys != c.preloads {
				t.Errorf("%d SETs (%v), want %d for each of %d keys", sets, err, c.preloads, keys)
			}
			if ofA, ofB := server.Keys(), peer.Dial(t, b).Keys(); len(ofA) != 1 || (a != b && len(ofB) > 0) {
				t.Errorf("the servers are left with %q and %q", ofA, ofB)
			}
			folders, _ := filepath.Glob(filepath.Join(dir, "00?-?"))
			for _, folder := range folders {
				rec, err := results.ReadRun(folder)
				if err != nil {
					t.Fatal(err)
				}
				grown := rec.Nodes[0].Growth
				if rec.Totals.Misses > 0 || grown.Keys != keys || grown.Bytes < 0.8*keys*valueBytes || grown.Bytes > 1.5*keys*valueBytes {
					t.Errorf("%s: %d misses, and a growth of %+v", folder, rec.Totals.Misses, grown)
				}
			}
		})
	}
}

// TestRangesIncludePreloadAndCleanUp reads dry runs in which each of the two takes 20 minutes.
func TestRangesIncludePreloadAndCleanUp(t *testing.T) {
	t.Parallel()
	a, b := peer.Start(t), peer.Start(t)
	for line, minutes := range map[string]int{
		"capacity " + a:                             40,
		"versus " + a + " " + b:                     40,
		"versus --rate 500 --ttl 9h " + a + " " + b: 5 * 40,
	} {
		var out bytes.Buffer
		execute(strings.Fields(line+" -w uniform --keys 12000 --preload-rate 10 --dry-run"), &out, &out)
		_, text, _ := strings.Cut(strings.Join(strings.Fields(out.String()), " "), "it takes between ")
		var least, most int
		if _, err := fmt.Sscanf(text, "%d min and %d min", &least, &most); err != nil || least > minutes || least < minutes/2 || most <= minutes {
			t.Errorf("%s: want a range around %d min (%v):\n%s", line, minutes, err, &out)
		}
	}
}
