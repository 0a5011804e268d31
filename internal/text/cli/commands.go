package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/base/lists"
)

// AddCommands adds the commands for one task to a program. The help lists tasks and
// commands in the order in which they were added.
func AddCommands(root *cobra.Command, task string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: task, Title: task})
	for _, cmd := range commands {
		cmd.GroupID = task
	}
	root.AddCommand(commands...)
}

// Sibling returns the command of some name in the program to which cmd belongs.
func Sibling(cmd *cobra.Command, name string) *cobra.Command {
	found, _, _ := cmd.Root().Find([]string{name})
	return found
}

// commandsFor returns the subcommands that the help lists for a task, or with "" for none.
func commandsFor(cmd *cobra.Command, task string) []*cobra.Command {
	return lists.Where(cmd.Commands(), func(c *cobra.Command) bool { return c.IsAvailableCommand() && c.GroupID == task })
}

// WriteCommands lists the subcommands of cmd by task, each with what it does.
func WriteCommands(w io.Writer, cmd *cobra.Command) {
	for _, task := range slices.Concat(cmd.Groups(), []*cobra.Group{{Title: "Commands"}}) {
		for i, child := range commandsFor(cmd, task.ID) {
			if i == 0 {
				fmt.Fprintf(w, "\n%s:\n", task.Title)
			}
			fmt.Fprint(w, columns("  "+child.Name(), commandColumns, child.Short))
		}
	}
}

// writeCommandNames gives each task of a program one line, with the names of its commands.
func writeCommandNames(w io.Writer, root *cobra.Command) {
	fmt.Fprintf(w, "\nCommands (%s help says what each does):\n", root.Name())
	for _, task := range root.Groups() {
		names := lists.Map(commandsFor(root, task.ID), (*cobra.Command).Name)
		fmt.Fprint(w, columns("  "+task.Title+":", taskColumns, strings.Join(names, ", ")))
	}
}
