package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// recordedOn writes a recording of two nodes that both got the same commands.
func recordedOn(t *testing.T, info string, settings map[string]string, commands ...string) string {
	t.Helper()
	r := recording.Recording{Dir: t.TempDir()}
	r.Cluster = true
	files := map[string]string{"info.txt": info}
	for i, log := range []string{"node1.log", "node2.log"} {
		for _, command := range commands {
			files[log] += fmt.Sprintf("1700000000.00000%d [0 127.0.0.1:%d] \"%s\"\n", i, 1000+i, strings.ReplaceAll(command, " ", `" "`))
		}
		r.Nodes = append(r.Nodes, recording.Node{Log: log, Before: "info.txt", Settings: settings})
	}
	for name, text := range files {
		if err := os.WriteFile(r.Path(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Save(); err != nil {
		t.Fatal(err)
	}
	return r.Dir
}

func replayed(t *testing.T, exit int, args ...string) *results.Record {
	t.Helper()
	p := start(t, append([]string{"replay", "--format", "json", "--files=false", "--timeout", testkit.Timeout.String()}, args...)...)
	p.expectExit(exit)
	return p.record()
}

func noticesWith(rec *results.Record, code notice.Code) notice.List {
	return rec.Notices.Where(func(n notice.Notice) bool { return n.Code == code })
}

func TestATargetLikeTheRecordedServer(t *testing.T) {
	testkit.Long(t)
	const memory = "1000000000"
	dir := recordedOn(t, "redis_version:7.0.15\r\naof_enabled:1\r\n",
		map[string]string{"maxmemory": memory, "maxmemory-policy": "allkeys-lfu", "hz": "20", "save": "900 1", "maxclients": "1"}, "SET a 1")
	for name, c := range map[string]struct {
		flags   []string
		nodes   int
		want    string // appendonly, maxmemory, hz and save
		differs bool
	}{
		"as recorded":          {nil, 2, "yes " + memory + " 20 900 1", false},
		"the user's settings":  {[]string{"--server-arg", "hz=30", "--server-arg", "save 800 2"}, 2, "yes " + memory + " 30 800 2", false},
		"an event on one node": {[]string{"--event", "at=0s save node=0"}, 2, "yes " + memory + " 20 900 1", false},
		"fewer nodes":          {[]string{"--nodes", "1"}, 1, "yes 0 20 900 1", true},
		"an existing server":   {[]string{"--target", "redis://" + startBuiltIn(t)}, 1, "no 0 10 ", true},
	} {
		rec := replayed(t, 0, append(c.flags, dir)...)
		if (rec.Target.Mode == "cluster") != (c.nodes > 1) {
			t.Errorf("%s: the target's mode is %s", name, rec.Target.Mode)
		}
		s := rec.Target.Settings
		got := strings.Join([]string{s["appendonly"], s["maxmemory"], s["hz"], s["save"]}, " ")
		if differ := noticesWith(rec, "recorded_settings_differ"); got != c.want || len(rec.Nodes) != c.nodes || (len(differ) > 0) != c.differs {
			t.Errorf("%s: %d nodes with %q and the notices %v; want %+v", name, len(rec.Nodes), got, differ, c)
		}
	}
}

func TestCommandsThatTheReferenceServerLacks(t *testing.T) {
	testkit.Long(t)
	const valkey = "redis_version:7.2.4\r\nvalkey_version:9.0.0\r\n"
	newer := []string{"HEXPIRE h 9 FIELDS 1 a", "ZRANK z a withscore", "SET a 1 IFEQ 2"}
	path := filepath.Dir(peer.Valkey.Binary(t))
	t.Setenv("PATH", "")
	for _, command := range newer {
		start(t, "replay", recordedOn(t, valkey, nil, command)).expectExit(2)
	}
	replayed(t, 0, recordedOn(t, valkey, nil, "SET ifeq ifeq", "ZRANK z withscore"))
	dir := recordedOn(t, valkey, nil, newer...)
	if rec := replayed(t, 1, dir, "--target", "reference"); len(noticesWith(rec, "target_lacks_commands")) != 1 {
		t.Errorf("a named target: the notices are %v", rec.Notices)
	}
	t.Setenv("PATH", path)
	if rec := replayed(t, 0, dir, "--nodes", "1"); rec.Config.Target != "local:valkey" || rec.Totals.Errors > 0 {
		t.Errorf("%d errors on %s", rec.Totals.Errors, rec.Config.Target)
	}
}
