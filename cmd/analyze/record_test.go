package main

import (
	"errors"
	"os"
	"strings"
	"testing"

	"slotbench/internal/load/recording"
	"slotbench/internal/testkit"
)

// The second node is empty and idle, which in a recording is no sign of a missing file.
func TestCommandsTakeARecording(t *testing.T) {
	testkit.Long(t)
	r := &recording.Recording{Dir: t.TempDir()}
	r.Nodes = []recording.Node{{Log: "1.log", Dump: "1.rdb"}, {Log: "2.log", Dump: "2.rdb"}}
	keys := shard(numbered("user:%d", 900, 10), 0, 2)
	err := r.Save()
	for name, text := range map[string]string{
		"1.rdb": rdbOf(keys), "1.log": `1700000000.000100 [0 a:1] "get" "` + keys[0].name + "\"\n", "2.rdb": rdbOf(nil), "2.log": "",
	} {
		err = errors.Join(err, os.WriteFile(r.Path(name), []byte(text), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{{"top"}, {"dump"}, {"templates"}, {"anonymize"}, {"schemes"}, {"plan", "--nodes", "2"}, {"diff", r.Dir}} {
		expect(t, append(command, r.Dir))
	}
	if text := expect(t, []string{"keys", "--format", "json", r.Dir}); strings.Contains(text, "missing_keys") || strings.Contains(text, "empty_input") {
		t.Errorf("a needless doubt: %s", text)
	}
}

func TestCacheReadsTheINFOOfARecording(t *testing.T) {
	const info = "used_memory:4000000\r\nmaxmemory:4000000\r\nmaxmemory_policy:allkeys-lfu\r\nkeyspace_hits:0\r\nkeyspace_misses:0\r\ntotal_error_replies:0\r\n"
	for after, want := range map[string][]string{
		"evicted_keys:0":         {"maxmemory is 4.00 MB", "4.00 MB give", "with allkeys-lfu", "--monitor 25m", "!perhaps"},
		"evicted_keys:9":         {"perhaps", "evicted keys before"},
		"errorstat_OOM:count=90": {"perhaps", "refused 90 writes"},
	} {
		r := &recording.Recording{Dir: t.TempDir()}
		r.Nodes = []recording.Node{{Log: "log", Before: "before", After: "after", Touched: true}}
		err := r.Save()
		for name, text := range map[string]string{"log": readFile(t, evenReads(t, 5000, 3000)), "before": info + "evicted_keys:0", "after": info + after} {
			err = errors.Join(err, os.WriteFile(r.Path(name), []byte(text), 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		expect(t, []string{"cache", r.Dir, "--value-size", "10kb"}, want...)
	}
}

func TestFitKeepsTheRecordedSlots(t *testing.T) {
	testkit.Long(t)
	r := &recording.Recording{Dir: t.TempDir()}
	r.Cluster = true
	r.Nodes = []recording.Node{
		{Log: "1.log", Dump: "1.rdb", Before: "info", Slots: "0-9999"},
		{Log: "2.log", Dump: "2.rdb", Before: "info", Slots: "10000-16383"},
	}
	keys := shard(numbered("user:%d", 900, 10), 0, 2)
	err := r.Save()
	for name, text := range map[string]string{
		"1.rdb": rdbOf(keys), "1.log": `1700000000.000100 [0 a:1] "get" "` + keys[0].name + "\"\n", "2.rdb": rdbOf(nil), "2.log": "",
		"info": "redis_version:7.0.15\r\n",
	} {
		err = errors.Join(err, os.WriteFile(r.Path(name), []byte(text), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	const end = "- node: 0\n  slots: 0-9999\n- node: 1\n  slots: 10000-16383\n"
	if text := expect(t, []string{"fit", r.Dir}); !strings.HasSuffix(text, end) {
		t.Errorf("the file does not end with the slots of the nodes:\n%s", text)
	}
	if text := expect(t, []string{"fit", r.Dir, "--by-slot=false"}); strings.Contains(text, "- node:") {
		t.Errorf("the keys are in other slots, but the file has the recorded layout:\n%s", text)
	}
}
