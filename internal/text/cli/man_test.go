package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestManPages(t *testing.T) {
	run := func(*cobra.Command, []string) {}
	root := &cobra.Command{Use: "program", Short: "does things", Run: run}
	work := &cobra.Command{Use: "work", Short: "works hard", Long: "Kinds of work:\n  hard    much\n  soft    little\n.rdb files, 'a*b*' and \\n.", Run: run}
	work.Flags().Int("hours", 8, "`time` for user:* and <id>")
	root.AddCommand(work, &cobra.Command{Use: "topic", Short: "a page of the manual"})
	AddMan(root, fmt.Errorf)
	folder := t.TempDir()
	if err := writeMan(root, folder); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	names := []string{}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if want := []string{"program-work.1", "program.1"}; !slices.Equal(names, want) {
		t.Errorf("pages %q, want %q", names, want)
	}
	text, err := os.ReadFile(filepath.Join(folder, "program-work.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"works hard", "--hours time", "time for user:* and <id> (default 8)", "\n\\&.rdb files, 'a*b*", `and \\n.`,
		"\n  hard    much\n  soft    little\n"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("program-work.1 lacks %q:\n%s", want, text)
		}
	}
}

func TestManWantsAFolder(t *testing.T) {
	root := &cobra.Command{Use: "program", SilenceErrors: true, SilenceUsage: true}
	AddMan(root, fmt.Errorf)
	root.SetArgs([]string{"man"})
	if err := root.Execute(); err == nil || !strings.Contains(err.Error(), "one folder") {
		t.Errorf("man without a folder: got %v, want a usage error", err)
	}
	folder := filepath.Join(t.TempDir(), "new")
	root.SetArgs([]string{"man", folder})
	if err := root.Execute(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(folder, "program.1")); err != nil {
		t.Error(err)
	}
}
