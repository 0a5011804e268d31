package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
)

// analyze runs the command line with the given standard input.
func analyze(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "stdin")
	if err := os.WriteFile(path, []byte(stdin), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var out, messages bytes.Buffer
	code = execute(args, file, &out, &messages)
	return code, out.String(), messages.String()
}

// analyzeOK is like analyze, for a command that must succeed.
func analyzeOK(t *testing.T, stdin string, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := analyze(t, stdin, args...)
	if code != exitOK {
		t.Errorf("%q: exit %d: %s", args, code, stderr)
	}
	return stdout, stderr
}

func TestGolden(t *testing.T) {
	testkit.Long(t)
	for _, test := range []struct {
		name string
		code int
		args []string
	}{
		{"first.table", exitOK, []string{"keys", "testdata/shop.csv"}},
		{"shop.table", exitOK, []string{"keys", "testdata/shop.csv", "--by", "ops", "--top", "5", "--slots", "1024,16384", "--details"}},
		{"shop.md", exitOK, []string{"keys", "testdata/shop.csv", "--format", "markdown", "--nodes", "4", "--top", "3"}},
		{"shop.json", exitOK, []string{"keys", "testdata/shop.csv", "--format", "json", "--slots", "1024", "--top", "4", "--threads", "1"}},
		{"keys.table", exitOK, []string{"keys", "testdata/keys.txt", "--top", "4"}},
		{"keys.md", exitOK, []string{"keys", "testdata/keys.txt", "--format", "markdown", "--top", "4"}},
		{"keys.json", exitOK, []string{"keys", "testdata/keys.txt", "--format", "json", "--slots", "1024", "--top", "4"}},
		{"raw.table", exitOK, []string{"keys", "--input", "raw", "testdata/keys.txt", "--top", "4", "--nodes", "64", "--details"}},
		{"nothing.table", exitOK, []string{"keys", "-"}},
		{"nothing.json", exitOK, []string{"keys", "-", "--format", "json", "--slots", "1024"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			code, stdout, stderr := analyze(t, "", test.args...)
			if code != test.code {
				t.Fatalf("exit %d, want %d: %s", code, test.code, stderr)
			}
			golden := filepath.Join("testdata", "golden", test.name)
			if strings.HasSuffix(test.name, ".json") {
				equalJSON(t, decode(t, stdout), decode(t, testkit.ReadGolden(t, golden, stdout)), "")
			} else {
				testkit.Golden(t, golden, undated(stdout))
			}
		})
	}
}

func decode(t *testing.T, text string) any {
	t.Helper()
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}

// equalJSON compares two JSON values. Numbers may differ by rounding, which
// depends on the processor.
func equalJSON(t *testing.T, got, want any, path string) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		got, _ := got.(map[string]any)
		if len(got) != len(want) {
			t.Fatalf("%s: %d fields, want %d", path, len(got), len(want))
		}
		for name := range want {
			equalJSON(t, got[name], want[name], path+"."+name)
		}
	case []any:
		got, _ := got.([]any)
		if len(got) != len(want) {
			t.Fatalf("%s: %d elements, want %d", path, len(got), len(want))
		}
		for i := range want {
			equalJSON(t, got[i], want[i], fmt.Sprintf("%s[%d]", path, i))
		}
	case float64:
		if got, ok := got.(float64); !ok || math.Abs(got-want) > 1e-9*math.Max(1, math.Abs(want)) {
			t.Fatalf("%s = %v, want %v", path, got, want)
		}
	default:
		if got != want {
			t.Fatalf("%s = %v, want %v", path, got, want)
		}
	}
}

func TestUsage(t *testing.T) {
	for _, test := range []struct {
		args []string
		want []string
	}{
		{[]string{"keys"}, []string{"no INPUT"}},
		{[]string{"key"}, []string{`unknown command "key"`}},
		{[]string{"keys", "x", "--nope"}, []string{"--nope"}},
		{[]string{"keys", "x", "--nodes", "many"}, []string{"--nodes"}},
		{[]string{"keys", "-", "-", "--nodes", "0", "--slots", "1000", "--top", "-1", "--by", "heat", "--input", "zip", "--format", "xml", "--threads", "-1"},
			[]string{"--nodes 0", "slot count 1000", "--top -1", `measure "heat"`, `input format "zip"`, `--format "xml"`, "--threads -1", "named 2 times"}},
	} {
		code, stdout, stderr := analyze(t, "", test.args...)
		if code != exitUsage || stdout != "" {
			t.Errorf("%v: exit %d, stdout %q", test.args, code, stdout)
		}
		for _, want := range test.want {
			if !strings.Contains(stderr, want) {
				t.Errorf("%v: stderr %q does not contain %q", test.args, stderr, want)
			}
		}
	}
}

func TestFailures(t *testing.T) {
	code, stdout, stderr := analyze(t, "", "keys", "testdata/none")
	if code != exitFailed || stdout != "" || !strings.Contains(stderr, "testdata/none: no such file") {
		t.Errorf("exit %d, %q, %q", code, stdout, stderr)
	}
	code, stdout, stderr = analyze(t, "a\nb\n", "keys", "testdata/none", "-")
	if code != exitFailed || !strings.Contains(stdout, "- error: ") || !strings.Contains(stdout, "2 keys") || !strings.Contains(stderr, "testdata/none") {
		t.Errorf("exit %d, %q, %q", code, stdout, stderr)
	}
	code, stdout, stderr = analyze(t, "a\n", "keys", "-", "--by", "ops")
	if code != exitFailed || stdout != "" || !strings.Contains(stderr, "have no operations") || strings.Contains(stderr, "CONFIG SET") {
		t.Errorf("exit %d, %q, %q", code, stdout, stderr)
	}
	code, _, stderr = analyze(t, "key,bytes\na,1\nb,x\n", "keys", "-")
	if code != exitFailed || !strings.Contains(stderr, "-, line 3 (offset 14)") || !strings.Contains(stderr, "1 bad line:") {
		t.Errorf("exit %d, %q", code, stderr)
	}
	file, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var messages bytes.Buffer
	if code := execute([]string{"keys", "testdata/keys.txt"}, file, file, &messages); code != exitFailed || !strings.Contains(messages.String(), "write the report") {
		t.Errorf("exit %d, %q", code, messages.String())
	}
}

func TestHelpShowsExamples(t *testing.T) {
	for _, args := range [][]string{nil, {"--help"}, {"keys", "--help"}, {"--version"}} {
		code, stdout, stderr := analyze(t, "", args...)
		if code != exitOK || stderr != "" || stdout == "" {
			t.Errorf("%v: exit %d, %q", args, code, stderr)
		}
		if slices.Contains(args, "--version") {
			continue
		}
		if !strings.Contains(stdout, "  analyze keys dump.rdb") {
			t.Errorf("%v: no example in %q", args, stdout)
		}
	}
}

// TestInterrupt checks that Ctrl-C prints the report on the keys read so far,
// and marks it as partial, even if the input sends nothing more.
func TestInterrupt(t *testing.T) {
	for _, format := range []string{"json", "table"} {
		read, write, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		var out, messages bytes.Buffer
		done := make(chan int)
		go func() { done <- execute([]string{"keys", "-", "--format", format}, read, &out, &messages) }()
		// This is more than a pipe can hold. Once the write returns, analyze
		// has started reading, so its signal handler is installed.
		if _, err := write.WriteString(strings.Repeat("key:1\n", 100_000)); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Kill(os.Getpid(), syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		if code := <-done; code != exitFailed || !strings.Contains(messages.String(), "interrupted") {
			t.Fatalf("exit %d, %q", code, messages.String())
		}
		write.Close()
		read.Close()
		if format == "table" {
			if !strings.Contains(out.String(), "- error: ") {
				t.Fatalf("output = %q, want the prefix PARTIAL", out.String())
			}
			continue
		}
		report := decode(t, out.String()).(map[string]any)
		if keys := report["keys"].(float64); report["partial"] != true || keys < 1 || keys > 100_000 {
			t.Fatalf("partial = %v with %v keys, want true with 1 to 100000 keys", report["partial"], keys)
		}
	}
}

func TestJSONHasEverySlotOfEachCount(t *testing.T) {
	r := keysReport(t, "", "testdata/shop.csv", "--slots", "2048,32768")
	for i, slots := range []int{2048, 32768} {
		if keys := r.BySlots[i].Histogram; len(keys) != slots || lists.Sum(keys) != 401 {
			t.Errorf("%d keys in %d slots, want 401 in %d", lists.Sum(keys), len(keys), slots)
		}
	}
}
