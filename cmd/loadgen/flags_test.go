package main

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/text/shell"
)

func TestTheRecordHasTheGivenFlags(t *testing.T) {
	onOneCPU(t)
	got := fmt.Sprint(witnessRun(t, "-P4 --fill-misses --warm-up=2s 'reference -c 7'").Flags)
	want := "{pipeline 4 [-P4] false} {fill-misses true [--fill-misses] false} {warmup 2s [--warm-up=2s] false}"
	if !strings.Contains(got, want) || !strings.HasSuffix(got, "{connections 7 [-c 7] true}]") {
		t.Errorf("got %s, want %s, and the system's own -c last", got, want)
	}
}

func TestGivenFlagsHaveNoSecrets(t *testing.T) {
	f := newRun(newProgram(nil, nil)).Flags()
	for _, line := range []string{
		"--token sesame", "--token=sesame", "--join nats://sesame@host:4222", "--join=tls://me:sesame@host",
		"--target redis://me:sesame@host", "--target=redis://host?password=sesame",
		"--vs 'redis://:sesame@host -P 2'", "--vs-flag '--token sesame'", `--vs 'local:redis --server-arg "masterauth sesame"'`,
		"--server-arg 'requirepass sesame'", "--server-arg=--requirepass=sesame", "--driver-option password=sesame",
	} {
		words, _ := shell.Split(line + " -c 7")
		if got := fmt.Sprint(givenFlags(f, words, false)); strings.Contains(got, "sesame") || !strings.Contains(got, "connections 7") {
			t.Errorf("%s: got %s", line, got)
		}
	}
}
