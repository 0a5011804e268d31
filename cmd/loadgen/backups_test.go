package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// savedShards returns a folder with the data folders of three shards. The first has an
// append-only file, and a dump from before its keys.
func savedShards(t *testing.T, keys int) string {
	folder := t.TempDir()
	for i, appendOnly := range []string{"yes", "no", "no"} {
		dir := filepath.Join(folder, fmt.Sprint(i))
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		server := peer.Dial(t, peer.Start(t, "--dir", dir, "--appendonly", appendOnly, "--appendfsync", "always"))
		server.Do("SAVE")
		command := []string{"MSET"}
		for n := range keys {
			if key := fmt.Sprint("user:", n); int(slot.Of([]byte(key)))*3/int(slot.DefaultCount) == i {
				command = append(command, key, "x")
			}
		}
		if server.Do(command...); appendOnly == "no" {
			server.Do("SAVE")
		}
	}
	return folder
}

func TestCopyOfABackupLosesNoShard(t *testing.T) {
	testkit.Long(t)
	folder, target, log := savedShards(t, 900), peer.Start(t), filepath.Join(t.TempDir(), "copy.jsonl")
	copyIt := func(source string, flags ...string) *loadgenProcess {
		return start(t, append([]string{"copy", source, "redis://" + target, "--log", log}, flags...)...)
	}
	copyIt(folder).expectExit(0)
	if err := os.RemoveAll(filepath.Join(folder, "1")); err != nil {
		t.Fatal(err)
	}
	copyIt(folder).expectExit(exitUsage)
	copyIt(filepath.Join(folder, "2")).expectExit(exitUsage)
	copyIt(folder, "--assume", "partial").expectExit(exitFailed)
	copyIt(filepath.Join(folder, "2", "dump.rdb")).expectExit(exitFailed)
	if keys := string(peer.Dial(t, target).Do("DBSIZE")); !strings.Contains(keys, "900") {
		t.Errorf("the target has %q keys, want 900", keys)
	}
}

func TestCopyRefusesTwoBackups(t *testing.T) {
	testkit.Long(t)
	folder, target := t.TempDir(), peer.Start(t)
	for name, keys := range map[string]int{"prod": 900, "staging": 600} {
		if err := os.CopyFS(filepath.Join(folder, name), os.DirFS(savedShards(t, keys))); err != nil {
			t.Fatal(err)
		}
	}
	p := start(t, "copy", folder, "redis://"+target, "--log", filepath.Join(t.TempDir(), "copy.jsonl"))
	p.expectExit(exitUsage)
	if said := p.stderr.String(); !strings.Contains(said, "prod/2/dump.rdb") || !strings.Contains(said, "staging/2/dump.rdb") {
		t.Errorf("the refusal does not list both backups: %s", said)
	}
	if keys := string(peer.Dial(t, target).Do("DBSIZE")); !strings.HasPrefix(keys, ":0") {
		t.Errorf("the target has %q keys, want none", keys)
	}
	var copied []string
	for _, command := range regexp.MustCompile("`\\S+ (copy [^`]*)`").FindAllStringSubmatch(p.stderr.String(), -1) {
		words, err := exec.Command("/bin/sh", "-c", "echo "+command[1]).Output()
		if err != nil {
			t.Fatal(err)
		}
		other := peer.Start(t)
		start(t, append(strings.Fields(strings.ReplaceAll(string(words), target, other)), "--log", filepath.Join(t.TempDir(), "copy.jsonl"))...).expectExit(0)
		copied = append(copied, strings.TrimSpace(string(peer.Dial(t, other).Do("DBSIZE"))))
	}
	if slices.Sort(copied); !slices.Equal(copied, []string{":600", ":900"}) {
		t.Errorf("the suggested commands copy %s keys, want each backup once: %s", copied, p.stderr.String())
	}
}

func TestReplayRestoresABackup(t *testing.T) {
	testkit.Long(t)
	folder, target := savedShards(t, 900), peer.Start(t)
	if err := os.WriteFile(filepath.Join(folder, "monitor.log"), []byte(`1700000000.1 [0 127.0.0.1:1] "GET" "user:1"`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	rec := replayed(t, 0, folder, "--target", "redis://"+target, "--keep", "--overwrite")
	if keys := string(peer.Dial(t, target).Do("KEYS", "user:*")); strings.Count(keys, "user:") != 900 || !rec.Notices.Has(backupfiles.Described) {
		t.Errorf("the target has %d keys, want 900; notices: %s", strings.Count(keys, "user:"), rec.Notices.Codes())
	}
}
