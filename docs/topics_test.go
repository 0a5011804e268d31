package docs

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func help(args ...string) (string, error) {
	var out bytes.Buffer
	root := &cobra.Command{Use: "program", SilenceErrors: true, SilenceUsage: true, Run: func(*cobra.Command, []string) {}}
	root.AddCommand(&cobra.Command{Use: "work", Long: "works hard", Run: func(*cobra.Command, []string) {}})
	AddTopics(root, fmt.Errorf)
	root.SetOut(&out)
	root.SetArgs(append([]string{"help"}, args...))
	err := root.Execute()
	return out.String(), err
}

func TestHelpPrintsEachPage(t *testing.T) {
	list, err := help()
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range Pages() {
		if !strings.Contains(list, page.Name) {
			t.Errorf("help does not list %s", page.Name)
		}
		if got, err := help(page.Name); err != nil || got != page.Terminal() {
			t.Errorf("help %s: %v, %.80q", page.Name, err, got)
		}
	}
	if got, err := help("work"); err != nil || !strings.Contains(got, "works hard") {
		t.Errorf("help work: %v, %q", err, got)
	}
}

func TestUnknownTopic(t *testing.T) {
	_, err := help("record-formt")
	if err == nil || !strings.Contains(err.Error(), `"record-formt"`) || !strings.Contains(err.Error(), "did you mean record-format") {
		t.Errorf("got %v, want an error that names the topic and suggests record-format", err)
	}
}

func TestEverySubjectHasItsPage(t *testing.T) {
	for word, name := range subjects {
		want, err := help(name)
		if got, _ := help(word); err != nil || got != want {
			t.Errorf("help %s does not print the page %s: %v", word, name, err)
		}
	}
}

func TestUnknownTopicNamesPagesThatMentionIt(t *testing.T) {
	_, err := help("maxmemory")
	if err == nil || !strings.Contains(err.Error(), "the word appears in ") || !strings.Contains(err.Error(), "program help lists them") {
		t.Errorf("got %v, want pages that mention the word", err)
	}
}

func TestShellsCompleteCommandsAndTopics(t *testing.T) {
	var out bytes.Buffer
	root := &cobra.Command{Use: "program"}
	root.AddCommand(&cobra.Command{Use: "work", Run: func(*cobra.Command, []string) {}})
	AddTopics(root, fmt.Errorf)
	root.SetOut(&out)
	root.SetErr(io.Discard)
	root.SetArgs([]string{cobra.ShellCompRequestCmd, "help", "wor"})
	err := root.Execute()
	if got := strings.Fields(out.String()); err != nil || !slices.Contains(got, "work") || !slices.Contains(got, "workload-format") || slices.Contains(got, "events") {
		t.Errorf("help wor is completed to %q, %v", got, err)
	}
}

func TestGuideComesFirst(t *testing.T) {
	list, _ := help()
	before, after, _ := strings.Cut(list, "The reference:")
	for i, page := range Pages() {
		part := after
		if !strings.HasPrefix(page.Path, "reference/") {
			part = before
		}
		if !strings.Contains(part, "\n  "+page.Name+" ") || (i < len(guide) && page.Name != guide[i]) {
			t.Errorf("help lists %s in the wrong place: see guide in docs.go", page.Path)
		}
	}
}

var helpHint = regexp.MustCompile(`\b(?:loadgen|analyze|server)\s+help\s+([a-z][a-z-]*)`)

// TestHintsNameCurrentPages reads the sources. A word of subjects would print a page too,
// but perhaps not the one that has the answer now.
func TestHintsNameCurrentPages(t *testing.T) {
	hints := 0
	check := func(file string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.Contains(file, "testdata") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		for line := range strings.Lines(strings.ReplaceAll(read(t, file), "help\n", "help ")) {
			if !strings.Contains(line, " help ") { // many times faster than the expression
				continue
			}
			for _, m := range helpHint.FindAllStringSubmatch(line, -1) {
				hints++
				if page := Find(m[1]); page == nil || page.Name != m[1] {
					t.Errorf("%s: %q names no page of the manual", file, m[0])
				}
			}
		}
		return nil
	}
	for _, folder := range []string{"cmd", "examples", "internal", "results", "server", "targets", "workloads"} {
		if err := filepath.WalkDir(filepath.Join("..", folder), check); err != nil {
			t.Fatal(err)
		}
	}
	if hints == 0 {
		t.Error("no hint was found")
	}
}
