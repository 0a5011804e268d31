package main

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/text/shell"
)

// TestMistakesGetALineThatRuns pastes the line that each mistake is answered with.
func TestMistakesGetALineThatRuns(t *testing.T) {
	t.Chdir(t.TempDir())
	for typed, want := range map[string]string{
		"redis valkey --name redis -c50":                  "loadgen local:redis local:valkey --name redis -c50",
		"run reference redis":                             "loadgen run reference local:redis",
		"compare reference 'reference --nodes 4'":         "loadgen versus reference 'reference --nodes 4'",
		"compare reference redis://u:secret@127.0.0.1:1":  "loadgen versus reference redis://127.0.0.1:1",
		"--nodes 3,6,12 --token secret":                   "loadgen sweep --vary nodes=3,6,12",
		"run -P 1,16 --server-arg 'requirepass secret'":   "loadgen sweep --server-arg 'requirepass SECRET' --vary pipeline=1,16",
		"--rate=1k,2k 'redis://:secret@127.0.0.1:1 -P 2'": "loadgen sweep 'redis://127.0.0.1:1 -P 2' --vary rate=1k,2k",
	} {
		args, _ := shell.Split(typed)
		var messages strings.Builder
		code := execute(args, io.Discard, &messages)
		_, hint := shell.CutScript(messages.String())
		if code != exitUsage || strings.TrimSpace(hint) != want || strings.Contains(messages.String(), "secret") {
			t.Errorf("%s: exit code %d and %q, want the line %s", typed, code, &messages, want)
			continue
		}
		args, _ = shell.Split(hint)
		cmd, rest, err := newRoot(newProgram(io.Discard, io.Discard)).Find(args[1:])
		if err == nil {
			err = cmd.ParseFlags(rest)
		}
		if err == nil {
			err = cmd.ValidateArgs(cmd.Flags().Args())
		}
		if err != nil {
			t.Errorf("%s is refused: %v", want, err)
		}
	}
}

func TestMistakesAreExplained(t *testing.T) {
	t.Chdir(t.TempDir())
	for typed, want := range map[string]string{
		"--password secret":         "use --password-file, or REDISCLI_AUTH",
		"migrate --password=secret": "use --password-file, or REDISCLI_AUTH",
		"--baseline runs/old":       "loadgen compare runs/old runs/new",
		"--duration 5x":             `--duration "5x": want a time with a unit`,
		"-c 99999999999999999999":   "want a number with fewer digits",
		"'reference --nodes x'":     `--nodes "x": want a whole number`,
		"unix:///no/such.sock":      "loadgen: nothing listens on /no/such.sock",
	} {
		args, _ := shell.Split(typed)
		var messages strings.Builder
		execute(args, io.Discard, &messages)
		if got := messages.String(); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %q, want %q", typed, got, want)
		}
	}
}

func TestMigrateMovesTheFlagsOfARunIntoItsSystems(t *testing.T) {
	for args, want := range map[string]string{
		"--warmup 5s": "loadgen migrate 'reference --warmup 5s'\n",
		"local:redis --threads=2 local:valkey -c 8 --sizes 1,2": "loadgen migrate 'local:redis --threads=2 -c 8' 'local:valkey --threads=2 -c 8' --sizes 1,2\n",
		"--target reference,local:redis --warmup 5s":            "loadgen migrate 'reference --warmup 5s' 'local:redis --warmup 5s'\n",
		"--duration 5s": "--duration does not apply to migrate: leave it out\n",
		"--keys 5":      "--keys does not apply to migrate: leave it out\n",
	} {
		var stdout, stderr bytes.Buffer
		code := execute(strings.Fields("migrate "+args), &stdout, &stderr)
		if code != exitUsage || !strings.HasSuffix(stderr.String(), want) {
			t.Errorf("migrate %s: exit %d, %q, want %q", args, code, &stderr, want)
		}
	}
}

func TestWarmupOfAMigratingSystemIsKept(t *testing.T) {
	if got := *experiment.UntilEvents(run.Options{Warmup: new(time.Minute)}).Warmup; got != time.Minute {
		t.Errorf("the warm-up is %s, want the given minute", got)
	}
}
