// Package helptest holds the help of a program to its word: it gives the program
// every example, every option and every value that the help offers, and fails if
// the program refuses one. It gives every option wrong values, too. It also keeps
// the program's generated reference current.
//
// Nothing is measured. Each command line runs with a context that has ended, so a
// command checks its arguments and stops before it starts anything. The test fails
// if a command connects or starts a server all the same.
package helptest

import (
	"context"
	"io"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/cli"
)

// Program is the program whose help is tested.
type Program struct {
	// Root returns the program's commands, as they are before any command line.
	Root func(stdout io.Writer) *cobra.Command
	// Refuses reports whether an error is one in the command line.
	Refuses func(error) bool
	// Files holds the contents of the files that examples read, by name.
	Files map[string]string
	// Companions are arguments, such as "--target local:valkey", without which some
	// options make no sense. Those that a description names need no entry.
	// One that begins with names and a colon, as in "keep reuse: --target …", is tried
	// only with these options, and first. That saves a long search.
	Companions []string
	// Quick holds, by the name of a command whose examples take long to check, the arguments
	// with which its options are tried first.
	Quick map[string]string
	// Excuses are parts of errors that are about this machine or its files, and say
	// nothing about the help. That a file is missing needs no entry.
	Excuses []string
}

// Check tries all that the help of a program and of its commands offers.
func Check(t *testing.T, p Program) {
	tester := &tester{p, newRoom(t, p.Files)}
	root := p.Root(io.Discard)
	for _, hint := range cli.Hints {
		root.Example += "\n" + hint.Line
	}
	for _, cmd := range cli.Commands(root) {
		if cmd.Parent() == root && cmd.GroupID == "" {
			t.Errorf("--help does not list %s: add it with cli.AddCommands", cmd.Name())
		}
		t.Run(cmd.Name(), func(t *testing.T) {
			accepted := tester.checkExamples(t, cmd)
			if cmd.HasParent() && !cmd.DisableFlagParsing {
				tester.checkOptions(t, cmd, accepted)
				tester.checkWrongValues(t, cmd, accepted)
			}
			tester.room.checkUntouched(t)
		})
	}
}

type tester struct {
	Program
	room *room
}

// checkExamples tries the examples of a command. It returns the command's name and
// those of the examples that call it, the shortest first.
func (c *tester) checkExamples(t *testing.T, cmd *cobra.Command) (accepted [][]string) {
	path := strings.Fields(cmd.CommandPath())[1:]
	accepted = append(accepted, path) // a companion may give it its arguments
	for _, example := range Examples(cmd.Root().Name(), cmd.Example) {
		if err := c.refusal(example); err != nil {
			t.Errorf("the example %q is refused: %v", example.Args, err)
		} else if called, _, _ := cmd.Root().Find(example.Args); called == cmd {
			accepted = append(accepted, example.Args)
		}
	}
	slices.SortStableFunc(accepted, func(a, b []string) int { return len(a) - len(b) })
	return accepted
}

// checkOptions tries each value of each option, in the command lines that are known
// to be accepted, until one of them takes it.
func (c *tester) checkOptions(t *testing.T, cmd *cobra.Command, accepted [][]string) {
	if quick, has := c.Quick[cmd.Name()]; has {
		accepted = slices.Insert(accepted, 1, slices.Concat(accepted[0], words(quick)))
	}
	for _, f := range cli.Options(cmd) {
		undeclared := func(value string) bool { return !slices.Contains(cli.Choices(f), value) }
		if values := listed(f); len(values) > 1 && slices.ContainsFunc(values, undeclared) {
			t.Errorf("the help of --%s lists %q, but shells complete %q: call cli.SetChoices", f.Name, values, cli.Choices(f))
		}
		if runtime.GOOS != "linux" && strings.Contains(f.Usage, "Linux only") {
			continue
		}
		companions := c.companionsOf(cmd, f)
		for _, value := range valuesOf(f) {
			option := "--" + f.Name + "=" + value
			if err := c.refusalOfAll(accepted, companions, option); err != nil {
				t.Errorf("the help offers %s, which is refused: %v\n(if it needs another option, add that to Companions)", option, err)
			}
		}
	}
}

// companionsOf returns the companions to try with an option, the likeliest first.
func (c *tester) companionsOf(cmd *cobra.Command, f *pflag.Flag) []string {
	var own, general []string
	for _, companion := range c.Companions {
		if names, args, limited := strings.Cut(companion, ": "); !limited {
			general = append(general, companion)
		} else if slices.Contains(strings.Fields(names), f.Name) {
			own = append(own, args)
		}
	}
	return slices.Compact(slices.Concat(own, []string{"", namedBy(cmd, f)}, general))
}

// refusalOfAll returns nil if one of the command lines takes an option, with one of
// the companions. Otherwise it returns one of the errors.
func (c *tester) refusalOfAll(lines [][]string, companions []string, option string) (refused error) {
	for _, companion := range companions {
		for _, line := range lines {
			end := slices.Index(append(slices.Clone(line), "--"), "--")
			err := c.refusal(Example{Args: slices.Concat(line[:end], words(companion), []string{option}, line[end:])})
			if err == nil {
				return nil
			}
			if refused == nil || companion == "" { // that of the longest example says the most
				refused = err
			}
		}
	}
	return refused
}

// execute runs a command line with a context that has ended, and returns its output.
func (c *tester) execute(args []string) (string, error) {
	var stdout strings.Builder
	root := c.Root(&stdout)
	args = c.room.redirect(args)
	if cmd, _, _ := root.Find(args); cmd.DisableFlagParsing && !slices.Contains(args, "--print") {
		// A command that takes the arguments of another program checks them with --print.
		args = slices.Insert(args, len(strings.Fields(cmd.CommandPath()))-1, "--print")
	}
	root.SetArgs(args)
	root.SetOut(&stdout)
	root.SetErr(io.Discard)
	ended, end := context.WithCancel(context.Background())
	end()
	err := root.ExecuteContext(ended)
	return stdout.String(), err
}

// refusal runs a command line, and returns its error if that is one in the command line.
func (c *tester) refusal(e Example) error {
	stdout, err := c.execute(e.Args)
	if err != nil && c.Refuses(err) && !c.excused(err) {
		return err
	}
	if _, given := c.Files[e.Output]; e.Output != "" && !given && stdout != "" { // a later example may read it
		return os.WriteFile(e.Output, []byte(stdout), 0o600)
	}
	return nil
}

// excused reports whether an error is about this machine or its files.
func (c *tester) excused(err error) bool {
	return slices.ContainsFunc(append([]string{"no such file"}, c.Excuses...), func(part string) bool { return strings.Contains(err.Error(), part) })
}

// valuesOf returns the values of an option that the help shows, its default among them.
func valuesOf(f *pflag.Flag) []string {
	if f.Value.Type() == "bool" {
		return []string{"true"}
	}
	values := map[string]bool{cli.Default(f): true}
	for _, value := range slices.Concat(Offered(f), cli.Choices(f)) {
		values[value] = true
	}
	delete(values, "")
	return slices.Sorted(maps.Keys(values))
}

// prerequisite matches "with --switch" and "with --on-conflict replace".
var prerequisite = regexp.MustCompile(`(?:with|requires) --([a-z-]+)(?: ([a-z]+)[:,])?`)

// namedBy returns the option that the description of f names as its prerequisite, or "".
func namedBy(cmd *cobra.Command, f *pflag.Flag) string {
	match := prerequisite.FindStringSubmatch(f.Usage)
	if match == nil || cmd.Flags().Lookup(match[1]) == nil {
		return ""
	}
	values := valuesOf(cmd.Flags().Lookup(match[1]))
	if match[2] != "" {
		values = match[2:]
	}
	if len(values) == 0 {
		values = []string{"1"}
	}
	return "'--" + match[1] + "=" + values[len(values)-1] + "'"
}
