package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// placesOf returns where a process that has ended shows a text: on its screen, or in the files of its folder "run".
func placesOf(t *testing.T, p *loadgenProcess, text string) (places []string) {
	t.Helper()
	if screen := p.stdout.String() + p.stderr.String(); strings.Contains(screen, text) {
		places = append(places, "the screen:\n"+screen)
	}
	folder := filepath.Join(p.dir, "run")
	if _, err := os.Stat(folder); err != nil {
		return places
	}
	for path, content := range testkit.ReadTree(t, folder) {
		if strings.Contains(path+content, text) {
			places = append(places, path)
		}
	}
	return places
}

func TestReplayShowsNoRecordedData(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const value, token = "plum4711", "token9f8a"
	var log strings.Builder
	for i := range 600 {
		command := `"GET" "session:{` + token + `}:cart"`
		switch i % 20 {
		case 0:
			command = `"GETSET" "card:7" "` + value + `"`
		case 1:
			command = `"EVAL" "return {err=ARGV[1]..' is taken'}" "1" "card:8" "` + value + `"`
		}
		fmt.Fprintf(&log, "%.6f [0 127.0.0.1:5000] %s\n", 1.7e9+float64(i)/2000, command)
	}
	file := filepath.Join(t.TempDir(), "monitor.log")
	if err := os.WriteFile(file, []byte(log.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"default", "go-redis", "agents", "key names"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr := peer.Start(t, "--rename-command", "GETSET", "")
			args := []string{"replay", file, "--target", "redis://" + addr, "--overwrite", "--details", "--out", "run"}
			switch name {
			case "go-redis":
				args = append(args, "--driver", name)
			case "agents":
				url, _ := startAgents(t, "a")
				args = append(args, "--join", url)
			case "key names":
				args = append(args, "--key-names")
			}
			p := start(t, args...)
			p.wait()
			rec, err := results.ReadRun(filepath.Join(p.dir, "run"))
			if err != nil {
				t.Fatal(err, p.stderr.String())
			}
			if examples := rec.ErrorExamples; examples != `"ERR unknown command, from GETSET", "other-error, from EVAL"` {
				t.Errorf("the errors are described as %s", examples)
			}
			if places := placesOf(t, p, value); len(places) > 0 {
				t.Errorf("the value is in %s", places)
			}
			if places := placesOf(t, p, token); (len(places) > 0) != (name == "key names") {
				t.Errorf("the hash tag is in %s", places)
			}
		})
	}
}

func TestSecretOfACommandEventIsNotShown(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const secret = "plum-4711"
	const set = "at=100ms command node=0 run='CONFIG SET masterauth " + secret + "'"
	const get = "at=200ms command node=0 run='CONFIG GET masterauth'"
	workload := filepath.Join(t.TempDir(), "own.yaml")
	text := "name: own\nkeys: 100\nfamilies: [{name: k, key: 'k:%d', value_size: 8}]\noperations: [{command: GET}]\nevents:\n  - " + set + "\n"
	if err := os.WriteFile(workload, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		exit int
	}{
		"a run":           {withEvents([]string{"--details"}, set, get), exitOK},
		"an error reply":  {withEvents(nil, "at=100ms command node=0 run='NOSUCH "+secret+"'"), exitFailed},
		"a dry run":       {withEvents([]string{"--dry-run"}, set), exitOK},
		"a workload":      {[]string{"-w", workload}, exitOK},
		"one system's":    {[]string{`reference --event "` + set + `"`, "reference"}, exitOK},
		"a sweep":         {[]string{"sweep", "--dry-run", "--vary", "event=" + set + "," + get}, exitOK},
		"a wrong flag":    {[]string{"--evnt", set}, exitUsage},
		"no flag":         {[]string{set}, exitUsage},
		"no outer quotes": {[]string{"--event", "command", "node=0", "run=AUTH " + secret}, exitUsage},
		"no inner quotes": {withEvents(nil, "command node=0 run=AUTH "+secret), exitUsage},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := start(t, slices.Concat(c.args, lightSteps, []string{"--nodes", "1", "--duration", "1s"})...)
			p.expectExit(c.exit)
			if places := placesOf(t, p, secret); len(places) > 0 {
				t.Errorf("the secret is in %s", places)
			}
		})
	}
}

// A command line without the arguments of its events cannot be pasted.
func TestRefusalOfADrillNamesOnlyTheFlag(t *testing.T) {
	t.Parallel()
	addr := peer.Start(t)
	peer.Dial(t, addr).Text("SET", "own", "value")
	p := start(t, "redis://"+addr, "--event", "at=1s command node=0 run='CONFIG SET hz 50' undo='CONFIG SET hz 10'")
	p.expectExit(exitUsage)
	if text := p.stderr.String(); !strings.Contains(text, "repeat your command with --allow-data") {
		t.Errorf("got %q", text)
	}
}

// TestFailedUndoIsRepaired lets an undo command fail, so that it remains in the undo file.
func TestFailedUndoIsRepaired(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const secret = "plum-4711"
	addr := peer.Start(t)
	server := peer.Dial(t, addr)
	event := "at=100ms command node=0 run=PING undo='RENAME " + secret + " undone'"
	p := start(t, slices.Concat([]string{"redis://" + addr, "--duration", "1s", "--event", event}, lightSteps)...)
	p.expectExit(exitFailed)
	if places := placesOf(t, p, secret); len(places) != 1 || filepath.Base(places[0]) != rollbacklog.FileName {
		t.Errorf("the secret is in %s, want only the undo file", places)
	}
	if info, err := os.Stat(filepath.Join(p.dir, "run", rollbacklog.FileName)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others can read the undo file: %v, %v", info, err)
	}
	server.Do("SET", secret, "1")
	repair := start(t, "repair", filepath.Join(p.dir, "run"))
	repair.expectExit(exitOK)
	if keys := server.Keys(); !slices.Equal(keys, []string{"undone"}) || len(placesOf(t, repair, secret)) > 0 {
		t.Errorf("the repair leaves the keys %q, and shows the secret in %s", keys, placesOf(t, repair, secret))
	}
}
