package main

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func TestMissingPartsAndTablesAreRefusedBeforeTheLoad(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutput(t, "run --gate GTE:p99<1s --cannot-tell-exit 0", exitUsage, `want "GET" or\s+"SET"`)
	expectOutput(t, "run --phase warmup,name=warm,for=1s,rate=9 --phase steady,for=1s,rate=9 --gate warm:p99<1s", exitUsage, `called\s+"warm"`)
	expectOutput(t, "redis-benchmark -t ping -- --target reference --gate GET:p99<1s", exitUsage, `"PING_INLINE"`)
	expectOutput(t, "redis-benchmark -t set,get -- --target reference --gate INCR:p99<1s", exitUsage, `want\s+"SET"\s+or\s+"GET"`)
	for format, why := range map[string]string{"csv-phases": "--phase", "csv-events": "--event", "csv-replicas": "--read-from", "csv-node-series": "slices"} {
		expectOutput(t, "versus reference reference --format "+format, exitUsage, why)
	}
}

func TestAGateOfALineJudgesTheTestsWithItsCommand(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	line := "redis-benchmark -u redis://" + peer.Start(t) + " -c 1 -n 50 -t set,get -- --allow-data --gate GET:requests>=50"
	for _, flags := range []string{"", " --format csv-gates", " --runs 2"} {
		var stdout, stderr strings.Builder
		exit := execute(strings.Fields(line+flags), &stdout, &stderr)
		if both := stdout.String() + stderr.String(); exit != exitOK || !strings.Contains(both, "passed") || strings.Contains(both, "cannot tell") {
			t.Errorf("%q: exit code %d:\n%s", flags, exit, both)
		}
	}
}
