package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/load/recording"
	"slotbench/internal/redis/peer"
	"slotbench/internal/text/shell"
)

func luaFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "limiter.lua")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRecordPrintsTheCommandThatAddsAScript(t *testing.T) {
	const sha1 = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db" // of "return 1"
	r := &recording.Recording{Dir: filepath.Join(t.TempDir(), "my shop")}
	r.Nodes = []recording.Node{{Log: "log"}}
	if err := os.Rename(filepath.Dir(monitorLog(t, [][]string{{"EVALSHA", sha1, "0"}, {"GET", "a"}})), r.Dir); err != nil {
		t.Fatal(err)
	}
	if err := r.Save(); err != nil {
		t.Fatal(err)
	}
	_, warning := analyzeOK(t, "", "record", r.Dir)
	_, remedy := shell.CutScript(warning)
	words, err := shell.Split(strings.TrimSpace(remedy))
	if err != nil || len(words) == 0 || !strings.Contains(warning, sha1+": 50.0 % of the requests") {
		t.Fatalf("%v in %s", err, warning)
	}
	words[len(words)-1] = luaFile(t, "return 1\n")
	expect(t, words[1:], "limiter.lua", "!warning")
	expect(t, []string{"record", r.Dir}, "has the source of every script")
	if code, _, stderr := analyze(t, "", "record", r.Dir, "--duration", "1s"); code != exitUsage || !strings.Contains(stderr, "--duration") {
		t.Errorf("exit %d: %s", code, stderr)
	}
}

func TestRecordReadsItsScriptsFirst(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "shop")
	args := []string{"record", "redis://" + peer.Start(t), "--keys", "touched", "--duration", "1ms", "--out", dir, "--script"}
	if code, _, stderr := analyze(t, "", append(args, dir+".lua")...); code != exitUsage || recording.Is(dir) {
		t.Errorf("exit %d for a missing file: %s", code, stderr)
	}
	expect(t, append(args, luaFile(t, "return 1")), "no request calls it", "limiter.lua")
}

func TestRecordDoesNotRepeatAMistypedURL(t *testing.T) {
	if code, _, stderr := analyze(t, "", "record", "redsi://me:sesame@127.0.0.1"); code != exitUsage || strings.Contains(stderr, "sesame") {
		t.Errorf("exit %d: %s", code, stderr)
	}
}
