package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// helpWidth is the maximum width of a help line.
const helpWidth = 80

// The limits of the short help.
const (
	briefExampleLines = 8  // no further example begins after this many lines
	maxUngrouped      = 16 // a command with no more options than this lists all of them, without groups
)

func init() {
	cobra.EnableCommandSorting = false // the help lists commands in the order in which a program adds them
}

// Group is a group of options in the short help.
type Group struct {
	Title string
	Flags []string
}

// Help says what the short help of a program lists, which --help prints.
// --help-all prints everything.
//
// Help holds only names. Every description, default and example comes from the
// command that prints it, so a command never shows the words of another.
type Help struct {
	// Groups holds the options that most people need, by topic.
	Groups []Group
	// Shared is the set of options that many commands have in common. The short
	// help omits those that are in no group, unless a command describes them in
	// its own words. It lists all other options of a command.
	Shared *pflag.FlagSet
	// Rare names further options that the short help omits.
	Rare []string
}

// AddHelp gives a program and its commands a short help that fits a screen. It
// also adds the option --help-all, which prints the complete help. Call it
// after all commands have been added.
func AddHelp(root *cobra.Command, h Help) {
	all := false
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		var text strings.Builder
		if all {
			writeWhole(&text, cmd)
		} else {
			h.write(&text, cmd)
		}
		human.Page(cmd.OutOrStdout(), text.String())
	})
	eachCommand(root, func(cmd *cobra.Command) { addHelpAll(cmd, &all) })
	if len(os.Args) > 1 && strings.HasPrefix(os.Args[1], cobra.ShellCompRequestCmd) {
		eachCommand(root, completeChoices)
		eachCommand(root, plainUsage)
	}
}

// eachCommand calls do(c) for each command c in the tree rooted at cmd.
func eachCommand(cmd *cobra.Command, do func(*cobra.Command)) {
	do(cmd)
	for _, child := range cmd.Commands() {
		eachCommand(child, do)
	}
}

// Commands returns a program and all of its commands that the help lists.
func Commands(root *cobra.Command) (all []*cobra.Command) {
	eachCommand(root, func(cmd *cobra.Command) {
		if cmd == root || cmd.IsAvailableCommand() && cmd.Parent().IsAvailableCommand() {
			all = append(all, cmd)
		}
	})
	return all
}

// helpAll is the option --help-all of a command. It sets --help, which cobra
// obeys before it checks anything else.
type helpAll struct {
	cmd *cobra.Command
	all *bool
}

func (h helpAll) String() string   { return "false" }
func (h helpAll) Type() string     { return "bool" }
func (h helpAll) IsBoolFlag() bool { return true }

// Set implements pflag.Value.
func (h helpAll) Set(string) error {
	*h.all = true
	return h.cmd.Flags().Set("help", "true")
}

func addHelpAll(cmd *cobra.Command, all *bool) {
	if cmd.Runnable() {
		cmd.InitDefaultHelpFlag()
		cmd.Flags().Var(helpAll{cmd, all}, "help-all", "print the help with all options")
		cmd.Flags().Lookup("help-all").NoOptDefVal = "true"
	}
}

// write writes the short help of a command: what it does, examples, and its
// subcommands or common options.
func (h Help) write(w io.Writer, cmd *cobra.Command) {
	purpose, _, hasDetails := strings.Cut(cmd.Long, "\n\n")
	writeHead(w, cmd, purpose, firstExamples(cmd.Example))
	if !cmd.HasParent() {
		writeCommandNames(w, cmd)
		fmt.Fprintf(w, "\nOptions: %[1]s COMMAND --help, or --help-all. Manual: %[1]s help.\n", cmd.Name())
		return
	}
	WriteCommands(w, cmd)
	options := Options(cmd)
	unlisted := len(options)
	for _, group := range h.arrange(options) {
		writeOptions(w, group.title, group.options, briefUsage)
		unlisted -= len(group.options)
	}
	switch {
	case unlisted > 0:
		fmt.Fprintf(w, "\nMore: %s --help-all (%s and the details)\n", cmd.CommandPath(), human.Counted(unlisted, "more option"))
	case hasDetails:
		fmt.Fprintf(w, "\nMore: %s --help-all\n", cmd.CommandPath())
	}
}

// writeWhole writes the complete help of a command.
func writeWhole(w io.Writer, cmd *cobra.Command) {
	writeHead(w, cmd, cmd.Long, cmd.Example)
	WriteCommands(w, cmd)
	writeOptions(w, "Options", Options(cmd), wholeUsage)
}

func writeHead(w io.Writer, cmd *cobra.Command, purpose, examples string) {
	fmt.Fprintf(w, "%s\n\nUsage: %s\n", cmp.Or(purpose, cmd.Short), useLine(cmd))
	if examples != "" {
		fmt.Fprintf(w, "\nExamples:\n%s\n", shell.AsInstalled(examples))
	}
}

func useLine(cmd *cobra.Command) string {
	return strings.Replace(cmd.UseLine(), "[flags]", "[OPTIONS]", 1)
}

// firstExamples returns the first paragraphs of a command's examples.
func firstExamples(examples string) string {
	var first []string
	lines := 0
	for example := range strings.SplitSeq(examples, "\n\n") {
		if lines >= briefExampleLines {
			break
		}
		first = append(first, example)
		lines += strings.Count(example, "\n") + 1
	}
	return strings.Join(first, "\n")
}

// optionGroup is a Group with the options that one command has.
type optionGroup struct {
	title   string
	options []*pflag.Flag
}

// arrange chooses the options that the short help lists. Those that only this
// command has come first.
func (h Help) arrange(options []*pflag.Flag) []optionGroup {
	if len(options) <= maxUngrouped {
		return []optionGroup{{"Options", options}}
	}
	groups := []optionGroup{{title: "Options"}}
	rest := slices.Clone(options)
	for _, group := range h.Groups {
		found := optionGroup{title: group.Title}
		for _, name := range group.Flags {
			if i := slices.IndexFunc(rest, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
				found.options = append(found.options, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
		groups = append(groups, found)
	}
	groups[0].options = slices.DeleteFunc(rest, func(f *pflag.Flag) bool { return h.isShared(f) || slices.Contains(h.Rare, f.Name) })
	return groups
}

// isShared reports whether f is one of the shared options, and means the same.
func (h Help) isShared(f *pflag.Flag) bool {
	if h.Shared == nil {
		return false
	}
	shared := h.Shared.Lookup(f.Name)
	return shared != nil && shared.Usage == f.Usage
}

// WideHelp returns the lines of the help that are too wide. Each is prefixed
// with the name of the command that prints it. WideHelp is for tests.
func WideHelp(root *cobra.Command) []string {
	var wide []string
	for _, cmd := range Commands(root) {
		var text strings.Builder
		writeWhole(&text, cmd)
		for line := range strings.Lines(text.String()) {
			if displaywidth.String(strings.TrimSuffix(line, "\n")) > helpWidth {
				wide = append(wide, cmd.CommandPath()+": "+line)
			}
		}
	}
	return wide
}
