package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestByMemoryMeansBytes(t *testing.T) {
	keys := writeKeys(t, numbered("user:%d", 100, 100))
	for _, command := range []string{"keys", "top", "templates", "plan"} {
		want, _ := analyzeOK(t, "", command, keys, "--by", "bytes", "--format", "csv")
		if got, _ := analyzeOK(t, "", command, keys, "--by", "memory", "--format", "csv"); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", command, got, want)
		}
	}
}

func TestOutNamedLikeAFile(t *testing.T) {
	keys := writeKeys(t, numbered("user:%d", 10, 100))
	for name, format := range map[string]string{"pr.md": "markdown", "r.csv": "csv", "r.json": "json", "v1.2": ""} {
		_, messages := analyzeOK(t, "", "keys", keys, "--out", filepath.Join(t.TempDir(), name))
		if hinted := strings.Contains(messages, "--format "+format); hinted != (format != "") {
			t.Errorf("%s: got %q", name, messages)
		}
	}
}

func TestSeveralSizesLeadToKeys(t *testing.T) {
	code, _, messages := analyze(t, "", "plan", "my keys", "--add", "1", "--nodes", "3,6,12")
	if code != exitUsage || !strings.Contains(messages, "\n  analyze keys 'my keys' --nodes 3,6,12\n") {
		t.Errorf("exit code %d: %s", code, messages)
	}
}

func TestAGuessedNameLeadsToTheRealOne(t *testing.T) {
	for line, want := range map[string]string{
		"size x --reserve 10%":      "did you mean --headroom?",
		"size x --rate-reserve 10%": "did you mean --rate-headroom?",
		"keys x --shards 3":         "did you mean --nodes?",
		"latency x --slo p99<1ms":   "did you mean --gate?",
		"cache x --warm-up 10%":     "did you mean --warmup?",
		"fit x --output y":          "did you mean --out?",
		"anonymize x --seed y":      "--secret",
		"anonymize x --output csv":  "--format csv",
		"merge a.part --by bytes":   "analyze keys node1.part",
	} {
		code, _, messages := analyze(t, "", strings.Fields(line)...)
		if code != exitUsage || !strings.Contains(messages, want) {
			t.Errorf("%s: exit code %d, want %q in: %s", line, code, want, messages)
		}
	}
}
