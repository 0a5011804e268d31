// Command server is one node of the built-in server, with redis-server's
// command line.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/docs"
	"slotbench/internal/base/host"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/shell"
	"slotbench/server"
	"slotbench/server/node"
)

const exitUsage = 2

func main() {
	host.RestartWithOneMallocArena()
	stderr := cli.Stderr(os.Stderr)
	switch {
	case len(os.Args) > 1 && os.Args[1] == "help":
		os.Exit(help(os.Args[2:], os.Stdout, stderr))
	case len(os.Args) > 1 && isForShell(os.Args[1]):
		if describe(os.Args[1]).Execute() != nil { // Execute has printed the error
			os.Exit(exitUsage)
		}
		return
	}
	ctx, _ := cli.Interruptible(context.Background(), func(os.Signal) error { return nil }, cli.EndBy)
	os.Exit(node.Main(ctx, os.Args[1:], os.Stdout, stderr))
}

// help prints a page of the manual. Without a topic, it prints the short
// help and the list of pages.
func help(topics []string, stdout, stderr io.Writer) int {
	if len(topics) == 0 {
		code := node.Main(context.Background(), []string{"--help"}, stdout, stderr)
		fmt.Fprintf(stdout, "\n%s help TOPIC prints a page of the manual.\n%s", shell.Program("server"), docs.Index())
		return code
	}
	if page := docs.Find(topics[0]); page != nil && len(topics) == 1 {
		fmt.Fprint(stdout, page.Terminal())
		return 0
	}
	fmt.Fprintf(stderr, "server: no help topic %q; \"server help\" lists them\n", strings.Join(topics, " "))
	return exitUsage
}

// isForShell reports whether an argument requests shell completions or man
// pages. redis-server has no options with these names.
func isForShell(argument string) bool {
	return slices.Contains([]string{"completion", "man", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}, argument)
}

// describe returns a cobra.Command that describes the command line. It is used
// only to generate completions and the man page; node.Main parses the arguments.
// The man page takes the options from --help, since cobra would write them as
// --port="", which the server does not accept.
func describe(argument string) *cobra.Command {
	root := &cobra.Command{
		Use:   shell.Program("server") + " [FILE] [--OPTION VALUE ...]",
		Short: "Run one node of the built-in server",
		Long: `One node of slotbench's built-in server, with redis-server's options. FILE is a
configuration file like redis.conf (-: standard input); options take precedence. Like Redis, it saves snapshots unless it gets --save ''. It prints "ready addr=HOST:PORT pid=N" when it accepts
connections.`,
		DisableFlagsInUseLine: true,
		SilenceUsage:          true,
		Run:                   func(*cobra.Command, []string) {},
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetErrPrefix("server:")
	cli.AddMan(root, fmt.Errorf)
	if argument == "man" {
		const oneProcessor = 1 // defaults that depend on the processors of this machine would be wrong elsewhere
		root.Long += "\n\n" + server.ParameterHelp(server.ProgramConfig(oneProcessor))
		return root
	}
	server.VisitParameters(func(name, help string) { root.Flags().String(name, "", help) })
	cli.Complete(root, "control", server.ControlAuto, server.ControlGossip, server.ControlPushed, server.ControlRaft)
	root.Flags().Bool("version", false, "print the version")
	return root
}
