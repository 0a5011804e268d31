package main

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/text/cli"
	"slotbench/internal/text/cli/helptest"
	"slotbench/server/node"
)

// output returns what the server prints for arguments that make it end at once.
func output(t *testing.T, args ...string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	if code := node.Main(t.Context(), args, &stdout, &stderr); code != 0 {
		t.Errorf("server %q: exit code %d: %s", args, code, stderr.String())
	}
	return stdout.String()
}

// optionWithDefault matches an option in the help, once that stands on one line.
var optionWithDefault = regexp.MustCompile(`--([a-z0-9-]+) .*? \(("[^"]*")\)`)

// TestHelpIsTrue tries the examples, and each option with its default and with the
// values that it offers. With --version, the server checks its options and does not start.
func TestHelpIsTrue(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("redis.conf", []byte("maxmemory 1gb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	examples := helptest.Examples("server", output(t, "--help"))
	for _, example := range examples {
		output(t, append(example.Args, "--version")...)
	}
	defaults := optionWithDefault.FindAllStringSubmatch(strings.Join(strings.Fields(output(t, "--help-all")), " "), -1)
	if len(examples) == 0 || len(defaults) == 0 {
		t.Fatalf("found %d examples and %d defaults in the help", len(examples), len(defaults))
	}
	for _, option := range defaults {
		if value, _ := strconv.Unquote(option[2]); value != "" && option[1] != "OPTION" {
			output(t, "--"+option[1], value, "--version")
		}
	}
	for _, f := range cli.Options(describe("")) {
		for _, value := range helptest.Offered(f) {
			output(t, "--"+f.Name, value, "--version")
		}
	}
	if code := node.Main(t.Context(), []string{"--loglevel", "loud", "--version"}, os.Stdout, new(strings.Builder)); code != exitUsage {
		t.Errorf("--version does not check the options: exit code %d", code)
	}
}

func TestWrongValuesAreExplained(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, f := range cli.Options(describe("")) {
		for _, value := range helptest.WrongValues(f) {
			var messages strings.Builder
			node.Main(t.Context(), []string{"--" + f.Name, value, "--version"}, io.Discard, &messages)
			if helptest.GoError.MatchString(messages.String()) {
				t.Errorf("--%s %s: %s", f.Name, value, &messages)
			}
		}
	}
}

func TestCompletionOfControl(t *testing.T) {
	root := describe("")
	complete, found := root.GetFlagCompletionFunc("control")
	if !found {
		t.Fatal("--control has no completions")
	}
	values, _ := complete(root, nil, "")
	if !slices.Contains(values, "raft") {
		t.Errorf("--control is completed to %q", values)
	}
	for _, value := range values {
		output(t, "--control", value, "--version")
	}
}
