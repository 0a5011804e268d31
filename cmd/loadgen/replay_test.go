package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// replayedLog has a script that names its key by the clock, a second database, and a consumer.
const replayedLog = `1700000000.000100 [0 a:1] "eval" "redis.call('set','job:'..redis.call('time')[1],1)" "0"
1700000000.000101 [0 lua] "set" "job:1700000000" "1"
1700000000.000200 [2 a:2] "incr" "k0"
1700000000.000300 [0 a:3] "brpop" "queue" "0"
1700000000.000400 [0 a:1] "multi"
1700000000.000401 [0 a:1] "lpush" "queue" "a" "b"
1700000000.000402 [0 a:1] "del" "k1"
1700000000.000403 [0 a:1] "exec"
`

func TestReplayLeavesTheTargetAsItWas(t *testing.T) {
	dir := t.TempDir()
	s := newSession(t, "--dir", dir)
	ctx := t.Context()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	leaves := func(keyspace string) {
		t.Helper()
		if info := s.admin.Info(ctx, "keyspace").Val(); strings.Count(info, "keys=") != strings.Count(keyspace, "keys=") || !strings.Contains(info, keyspace) {
			t.Fatalf("want %q: %s", keyspace, info)
		}
	}
	for i := range 50 {
		check(s.admin.Set(ctx, fmt.Sprint("k", i), strings.Repeat("x", 200_000), 0).Err())
	}
	check(s.admin.Save(ctx).Err())
	dump, log := filepath.Join(dir, "start.rdb"), filepath.Join(dir, "log")
	check(os.Rename(filepath.Join(dir, "dump.rdb"), dump))
	check(os.WriteFile(log, []byte(replayedLog), 0o600))
	line := fmt.Sprintf("replay %s %s --target redis://ADDR --format json", dump, log)

	s.run(line, 2, "--allow-data")
	s.run(line+" --allow-data", 0, "trace_scripts_replaced")
	s.counts(map[string]int{"restore": 50, "incr": 1, "lpush": 1})
	leaves("db0:keys=50,")

	check(s.admin.FlushAll(ctx).Err())
	s.run(line, 0, "trace_scripts_replaced") // the script's key would lack the prefix
	leaves("")

	s.run(line+" --overwrite", 0, "")
	s.counts(map[string]int{"restore": 50, "incr": 1, "lpush": 1})
	leaves("")

	check(s.admin.ConfigSet(ctx, "maxmemory", "5mb").Err())
	s.run(line, 1, "do not fit")
	leaves("")
}
