package main

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"slotbench/internal/testkit"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/cli/helptest"
	"slotbench/internal/text/shell"
)

func TestHelpFitsATerminal(t *testing.T) {
	for _, line := range cli.WideHelp(newRoot(&program{})) {
		t.Errorf("help line is too wide: %s", line)
	}
}

func TestHelpIsTrue(t *testing.T) {
	testkit.Long(t)
	empty, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer empty.Close()
	helptest.Check(t, helptest.Program{
		Root: func(stdout io.Writer) *cobra.Command {
			return newRoot(newProgram(empty, stdout, io.Discard))
		},
		Refuses:    isMisuse,
		Companions: []string{"rediss://HOST:PORT", "--topology rediss://HOST:PORT", "--port 7000", "rediss://HOST:PORT --port 7000", "--plan plan.json", "--dragonfly-threads 4"},
		Excuses:    []string{"address already in use"},
	})
}

func TestHintsNameRealFlags(t *testing.T) { helptest.CheckHints(t, newRoot(&program{}), "../..") }

func TestHintsNameThePackagedProgram(t *testing.T) {
	before := os.Args
	t.Cleanup(func() { os.Args = before })
	os.Args = []string{shell.PackagePrefix + "analyze"}
	for _, line := range []string{"--help", "keys --help-all", "help sizing", "bigkeys", "latency", "keys " + writeKeys(t, numbered("user:%d", 1, 100))} {
		var out strings.Builder
		execute(strings.Fields(line), nil, &out, &out)
		if text := out.String(); strings.Contains(text, "\n  analyze ") || !strings.Contains(text, os.Args[0]) {
			t.Errorf("%s: a system package has no program analyze, but prints:\n%s", line, text)
		}
	}
}

// TestNextStepsCanBePasted runs the commands that analyze keys suggests. They must be
// about the same keys and nodes.
func TestNextStepsCanBePasted(t *testing.T) {
	for flags, keys := range map[string][]stored{
		"--nodes 5":     append(numbered("{shop}:%d", 100, 100), numbered("user:%d", 100, 100)...),
		"--min-bytes 5": numbered("user:%d", 1, 100),
	} {
		report, _ := analyzeOK(t, "", append([]string{"keys", writeKeys(t, keys)}, strings.Fields(flags)...)...)
		steps := helptest.Examples("analyze", report)
		if len(steps) != 2 {
			t.Errorf("want two commands in:\n%s", report)
		}
		for _, step := range steps {
			analyzeOK(t, "", step.Args...)
			if !strings.Contains(strings.Join(step.Args, " "), flags) {
				t.Errorf("the suggestion %q lacks %s", step.Args, flags)
			}
		}
	}
}
