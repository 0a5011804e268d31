// Package cli holds the parts that the programs' command lines share: man
// pages, the width of the help, signals, and the flags for reaching servers.
//
// # Adding a flag or a command
//
// Register it, a command under its task with [AddCommands], and its help follows. option.go shows
// how to word a description, and [SetChoices] declares the values that shells complete. A flag of
// loadgen run appears in the short --help if a group in cmd/loadgen/root.go names it. A command that
// shares flags and refuses some calls [Hide].
//
// TestHelpIsTrue tries every example and offered value with a context that has ended, so check the
// arguments before you start anything. A flag that needs another gets a line in that test's
// Companions. Then run scripts/docs-reference.
package cli

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"slotbench/internal/base/buildinfo"
	"slotbench/internal/text/shell"
)

// AddMan adds the command "man FOLDER", which writes the program's man pages.
// Only scripts/package needs it, so --help does not list it. The usageError function
// builds the error for an invalid command line.
func AddMan(root *cobra.Command, usageError func(format string, args ...any) error) {
	root.AddCommand(&cobra.Command{
		Use:    "man FOLDER",
		Short:  "Write the man pages into a folder",
		Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usageError("man wants one folder to write the pages into, not %d", len(args))
			}
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			return writeMan(root, args[0])
		},
	})
}

// writeMan writes a man page for each command. It changes the commands: cobra reads their texts
// as Markdown, and would show an option with its zero value even if its default is another.
func writeMan(root *cobra.Command, folder string) error {
	eachCommand(root, func(cmd *cobra.Command) {
		cmd.DisableAutoGenTag = true
		cmd.Long = blocks.ReplaceAllStringFunc(cmp.Or(cmd.Long, cmd.Short), blockInMarkdown) + optionsInMarkdown(cmd)
		cmd.Example = shell.AsInstalled(cmd.Example)
	})
	eachCommand(root, func(cmd *cobra.Command) { // afterwards, since commands share options
		cmd.InitDefaultHelpFlag()
		cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	})
	return doc.GenManTree(root, &doc.GenManHeader{Source: "slotbench " + buildinfo.Version(), Manual: "slotbench"}, folder)
}

// optionsInMarkdown returns a section that shows each option as --help does.
func optionsInMarkdown(cmd *cobra.Command) (section string) {
	for _, f := range Options(cmd) {
		section = cmp.Or(section, "\n# OPTIONS\n")
		section += fmt.Sprintf("\n**%s**\n: %s\n", escapeMarkdown(optionName(f)), escapeMarkdown(wholeUsage(f)))
	}
	return section
}

// blocks matches the parts of a description: a run of indented lines, which is a
// list or a table, or a paragraph.
var blocks = regexp.MustCompile(`(?m)(^ .*\n?)+|(^[^ \n].*\n?)+`)

func blockInMarkdown(block string) string {
	if block[0] == ' ' {
		return "\n```\n" + strings.TrimRight(block, "\n") + "\n```\n\n"
	}
	return escapeMarkdown(strings.ReplaceAll(strings.TrimSpace(block), "\n", " ")) + "\n"
}

// markdownMarks matches the characters that Markdown would interpret within a line.
var markdownMarks = regexp.MustCompile("[\\\\`*_<\\[&]")

func escapeMarkdown(text string) string { return markdownMarks.ReplaceAllString(text, `\$0`) }
