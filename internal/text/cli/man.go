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
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/outfile"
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
			return writeMan(root, args[0], time.Now())
		},
	})
}

// writeMan writes a man page for a command, and one for each command below it.
func writeMan(cmd *cobra.Command, folder string, date time.Time) error {
	for _, child := range documented(cmd) {
		if err := writeMan(child, folder, date); err != nil {
			return err
		}
	}
	return outfile.Write(filepath.Join(folder, pageName(cmd)+".1"), []byte(manPage(cmd, date)), 0o644)
}

// documented returns the subcommands that the help lists, and that have a man page.
func documented(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return !c.IsAvailableCommand() })
}

func pageName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// manPage returns the page of a command in roff. It shows each option as --help does.
func manPage(cmd *cobra.Command, date time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH \"%s\" 1 \"%s\" \"slotbench %s\" slotbench\n", roff(strings.ToUpper(pageName(cmd))), date.Format("Jan 2006"), buildinfo.Version())
	b.WriteString(".nh\n.ad l\n") // break lines only between words, so that names and addresses can be copied
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", roff(pageName(cmd)), roff(cmd.Short))
	fmt.Fprintf(&b, ".SH SYNOPSIS\n\\fB%s\\fP\n", roff(cmd.UseLine()))
	b.WriteString(".SH DESCRIPTION\n")
	writeParagraphs(&b, cmp.Or(cmd.Long, cmd.Short))
	for i, f := range Options(cmd) {
		if i == 0 {
			b.WriteString(".SH OPTIONS\n")
		}
		fmt.Fprintf(&b, ".TP\n\\fB%s\\fP\n%s\n", roff(optionName(f)), roff(wholeUsage(f)))
	}
	if cmd.Example != "" {
		b.WriteString(".SH EXAMPLE\n")
		writeVerbatim(&b, shell.AsInstalled(cmd.Example))
	}
	related := documented(cmd)
	if cmd.HasParent() {
		related = slices.Insert(related, 0, cmd.Parent())
	}
	if len(related) > 0 {
		names := lists.Map(related, func(c *cobra.Command) string { return `\fB` + roff(pageName(c)) + `\fP(1)` })
		fmt.Fprintf(&b, ".SH SEE ALSO\n%s\n", strings.Join(names, ", "))
	}
	return b.String()
}

// blocks matches the parts of a description: a run of indented lines, which is a
// list or a table, or a paragraph.
var blocks = regexp.MustCompile(`(?m)(^ .*\n?)+|(^[^ \n].*\n?)+`)

func writeParagraphs(b *strings.Builder, text string) {
	for _, block := range blocks.FindAllString(text, -1) {
		b.WriteString(".PP\n")
		if block[0] == ' ' {
			writeVerbatim(b, block)
		} else {
			b.WriteString(roff(strings.TrimSpace(block)) + "\n")
		}
	}
}

// writeVerbatim keeps the line breaks of a text. The text may be 80 columns wide, so
// it is not indented.
func writeVerbatim(b *strings.Builder, text string) {
	fmt.Fprintf(b, ".in 0\n.EX\n%s\n.EE\n.in\n", roff(strings.TrimRight(text, "\n")))
}

// roffEscapes keeps roff from interpreting a character, or from replacing it by a
// typographic one that a shell would not understand.
var roffEscapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`, "\n.", "\n\\&.")

// roff escapes a text that may stand at the beginning of a line.
func roff(text string) string { return roffEscapes.Replace("\n" + text)[1:] }
