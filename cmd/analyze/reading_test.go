package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// damagedDump is an RDB file with one key and a wrong checksum.
const damagedDump = "REDIS0011\xfe\x00\x00\x01a\x01b\xff12345678"

// TestReadingFlags checks that the flags for reading work in every command that
// reads.
func TestReadingFlags(t *testing.T) {
	testkit.Long(t)
	path := filepath.Join(t.TempDir(), "dump.rdb")
	if err := os.WriteFile(path, []byte(damagedDump), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"keys", "plan", "templates", "anonymize", "fit", "schemes"} {
		t.Run(command, func(t *testing.T) {
			code, _, stderr := analyze(t, "", command, path, "--checksum", "always")
			if code != exitFailed || !strings.Contains(stderr, "checksum is wrong") {
				t.Errorf("--checksum always: exit %d: %s", code, stderr)
			}
			_, stderr = analyzeOK(t, "", command, path, "--checksum", "never")
			if strings.Contains(stderr, "checksum") {
				t.Errorf("--checksum never still reported the checksum: %s", stderr)
			}
			code, _, stderr = analyze(t, "", command, path, "--checksum", "x", "--threads", "-1")
			if code != exitUsage || strings.Count(stderr, "\n") != 2 {
				t.Errorf("two invalid flags: exit %d, stderr %q; want a usage error with two lines", code, stderr)
			}
		})
	}
}

// TestMissingMeasure ranks keys by a measure that no input contains. The
// command must fail, with an error that names the remedy.
func TestMissingMeasure(t *testing.T) {
	for _, command := range []string{"keys", "templates"} {
		for _, by := range []string{"bytes", "ops"} {
			code, stdout, stderr := analyze(t, "a\nb\n", command, "-", "--by", by)
			if code != exitFailed || stdout != "" || !strings.Contains(stderr, "have no") || !strings.Contains(stderr, "; want ") {
				t.Errorf("%s --by %s: exit %d, %q, %q", command, by, code, stdout, stderr)
			}
		}
	}
}
