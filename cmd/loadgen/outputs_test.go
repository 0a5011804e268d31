package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestOutputsReplaceNoInput(t *testing.T) {
	t.Chdir(t.TempDir())
	const content = "name: mine\n"
	if err := os.WriteFile("mine.yaml", []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"calibrate -w mine.yaml --out ./mine.yaml",
		"calibrate --value-file mine.yaml --out mine.yaml",
		"memtier -p 1 --json-out-file mine.yaml -- --password-file mine.yaml",
		"memtier -p 1 --tls --cacert mine.yaml --out-file mine.yaml",
	} {
		var out bytes.Buffer
		if code := execute(strings.Fields(line), &out, &out); code != exitUsage || !strings.Contains(out.String(), "would replace the input") {
			t.Errorf("%s: exit %d: %s", line, code, &out)
		}
	}
	if now, err := os.ReadFile("mine.yaml"); string(now) != content {
		t.Errorf("the input holds %q; %v", now, err)
	}
}
