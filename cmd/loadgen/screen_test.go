package main

import (
	"bytes"
	"strings"
	"testing"
)

// A help of 24 lines or more opens a pager in a terminal of the usual size.
func TestShortHelpFitsTheScreen(t *testing.T) {
	var out bytes.Buffer
	if code := execute([]string{"--help"}, &out, &out); code != exitOK || strings.Count(out.String(), "\n") > 23 {
		t.Errorf("exit code %d, want at most 23 lines:\n%s", code, &out)
	}
}

func TestWrongFlagsAndTopics(t *testing.T) {
	for line, want := range map[string]string{
		"run --slo bad":             "did you mean --gate?",
		"run --warm-up bad":         "did you mean --warmup?",
		"sweep --output":            "did you mean --out?",
		"sweep --rounds 3":          "did you mean --runs?",
		"run --migrate-at 0.2":      "--event 'at=20% migrate slots=100'",
		"capacity --slo bad":        "want METRIC < LIMIT",
		"capacity --gate p99<1s":    "give its latency limit as --slo",
		"run --json":                "did you mean --format json?",
		"run --csv":                 "did you mean --format csv-table?",
		"trend --csv":               "did you mean --format csv?",
		"-rate 500":                 "did you mean --rate? (see loadgen --help-all)",
		"run -pipeline=16":          "did you mean --pipeline?",
		"run -allow-data":           "did you mean --allow-data?",
		"-workload session":         "did you mean --workload?",
		"--slots 100":               "--migrate 100",
		"run -r 500":                "loadgen has --keys",
		"completion bash --x":       "(see loadgen completion bash --help)",
		"failover":                  "\n  loadgen run local:redis --replicas 1 --event",
		"cache --monitor 1m":        "\n  analyze cache redis://",
		"rehearse --nodes 4":        "--to 4",
		"local:redis8":              "'local:redis --binary FILE'",
		"versus valkey-9.1 redis":   "want local:valkey,",
		"versus reference testdata": "-w testdata",
		"help gates":                "Gates, exit codes and CI",
	} {
		var out bytes.Buffer
		wantCode := exitUsage
		if strings.HasPrefix(line, "help") {
			wantCode = exitOK
		}
		if code := execute(strings.Fields(line), &out, &out); code != wantCode || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit %d with %q, want %d with %q", line, code, &out, wantCode, want)
		}
	}
}
