package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// referenceWidth is the width of paragraphs in the pages of the manual.
const referenceWidth = 130

// Reference returns the commands of a program with all their options, as Markdown. An
// option that several commands describe alike stands in full under the first of them.
func Reference(root *cobra.Command) string {
	var b strings.Builder
	commands := Commands(root)[1:]
	fmt.Fprint(&b, "| Command | What it does |\n|---|---|\n")
	for _, task := range root.Groups() {
		fmt.Fprintf(&b, "| **%s** | |\n", task.Title)
		for _, cmd := range commandsFor(root, task.ID) {
			anchor := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
			fmt.Fprintf(&b, "| [%s](#%s) | %s |\n", cmd.CommandPath(), anchor, asMarkdown(cmd.Short))
		}
	}
	describedUnder := map[string]*cobra.Command{} // by the row of an option
	for _, cmd := range commands {
		fmt.Fprintf(&b, "\n## %s\n\n`%s`\n", cmd.CommandPath(), useLine(cmd))
		if purpose, _, _ := strings.Cut(cmd.Long, "\n\n"); purpose != "" {
			b.WriteString(paragraph(asMarkdown(purpose)))
		}
		head := "\n| Option | Meaning |\n|---|---|\n"
		shared := map[*cobra.Command][]*pflag.Flag{}
		for _, f := range Options(cmd) {
			row := fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(optionName(f), "|", `\|`), asMarkdown(wholeUsage(f)))
			if first := describedUnder[row]; first != nil {
				shared[first] = append(shared[first], f)
				continue
			}
			describedUnder[row] = cmd
			b.WriteString(head + row)
			head = ""
		}
		for _, first := range commands {
			if names := lists.Map(shared[first], func(f *pflag.Flag) string { return "`--" + f.Name + "`" }); len(names) > 0 {
				b.WriteString(paragraph(fmt.Sprintf("As in `%s`: %s.", first.CommandPath(), strings.Join(names, ", "))))
			}
		}
	}
	return b.String()
}

func paragraph(text string) string {
	return "\n" + strings.Join(human.Wrap(strings.ReplaceAll(text, "\n", " "), referenceWidth), "\n") + "\n"
}

// markedUp matches values in quotes, and words that Markdown would not show as they are.
var markedUp = regexp.MustCompile(`\B'[^']+'\B|[^\s(]*(?:[*<>\[~_\\]|://)[^\s,;)]*`)

// asMarkdown returns a description for a paragraph or a cell of a table.
func asMarkdown(text string) string {
	return strings.ReplaceAll(markedUp.ReplaceAllString(text, "`$0`"), "|", `\|`)
}
